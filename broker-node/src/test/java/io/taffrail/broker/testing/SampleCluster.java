// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataChange.BrokerChanged;
import io.taffrail.model.cluster.MetadataChange.PartitionChanged;
import io.taffrail.model.cluster.MetadataChange.TopicChanged;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/** Metadata images of small clusters. The id of a topic depends only on its name. */
public final class SampleCluster {
    private SampleCluster() {}

    public static MetadataImage withBrokers(int... brokerIds) {
        MetadataImage image =
                MetadataImage.EMPTY
                        .apply(new MetadataChange.FeatureLevelChanged(FeatureLevel.MAX))
                        .at(new MetadataVersion(1, 1));
        for (int brokerId : brokerIds) {
            image = image.apply(new BrokerChanged(broker(brokerId)));
        }
        return image;
    }

    /**
     * Returns the image with one more topic, at the next version. The first replica leads all
     * partitions.
     */
    public static MetadataImage withTopic(
            MetadataImage image, String name, int partitions, Integer... replicas) {
        MetadataImage more = image.apply(new TopicChanged(topic(name, replicas.length, Map.of())));
        for (int i = 0; i < partitions; i++) {
            more = more.apply(new PartitionChanged(partition(topicId(name), i, replicas)));
        }
        return next(more);
    }

    public static MetadataImage after(MetadataImage image, MetadataChange... changes) {
        MetadataImage changed = image;
        for (MetadataChange change : changes) {
            changed = changed.apply(change);
        }
        return next(changed);
    }

    public static MetadataImage next(MetadataImage image) {
        MetadataVersion version = image.version();
        return image.at(new MetadataVersion(version.term(), version.index() + 1));
    }

    public static TopicId topicId(String name) {
        return TopicId.parse(new UUID(1, name.hashCode()).toString());
    }

    public static DirectoryId directoryId(int brokerId) {
        return new DirectoryId(new UUID(2, brokerId));
    }

    public static TopicEntry topic(
            String name, int replicationFactor, Map<String, String> configs) {
        return new TopicEntry(
                topicId(name),
                name,
                new TreeMap<>(configs),
                PartitionerType.MURMUR2,
                replicationFactor);
    }

    public static BrokerEntry broker(int id) {
        return new BrokerEntry(
                id,
                100L + id,
                new UUID(3, id),
                List.of(new Endpoint(Endpoint.Kind.API, new HostPort("10.0.0." + id, 9650))),
                Optional.of("rack-" + id),
                List.of(new BrokerEntry.Directory(directoryId(id), false)),
                1,
                FeatureLevel.MAX + id - 1,
                "test",
                1_700_000_000_123L,
                false,
                false,
                false,
                false);
    }

    public static PartitionEntry partition(TopicId topicId, int partition, Integer... replicas) {
        return partition(topicId, partition, 0, OptionalInt.of(replicas[0]), replicas);
    }

    public static PartitionEntry partition(
            TopicId topicId, int partition, int epoch, OptionalInt leader, Integer... replicas) {
        return new PartitionEntry(
                topicId,
                partition,
                List.of(replicas).stream().map(id -> replica(id, ReplicaFault.NONE)).toList(),
                leader,
                epoch,
                epoch,
                List.of(replicas),
                List.of(),
                List.of(),
                replicas.length / 2 + 1,
                false,
                List.of(),
                List.of());
    }

    public static ReplicaEntry replica(int brokerId, ReplicaFault fault) {
        return new ReplicaEntry(brokerId, directoryId(brokerId), true, fault, 0);
    }
}
