// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.TopicId;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Reconstructs the topic of a tier that has lost all its manifests, and with them the topic's name,
 * settings and id (S14). The checksums of the entries cover that id, so a random new one would make
 * them invalid. The topic therefore gets another id that gives the same checksums.
 */
public final class TierWithoutManifests {
    private static final int REPLICAS = 3;
    private static final Map<String, String> CONFIGS =
            Map.of(
                    TopicSetting.REMOTE_STORAGE_ENABLE.key(),
                    "true",
                    TopicSetting.RETENTION_MS.key(),
                    "-1",
                    TopicSetting.RETENTION_BYTES.key(),
                    "-1");

    private record Part(StoredTopic.Partition stored, Optional<TopicId> topicId) {}

    private TierWithoutManifests() {}

    /** Completes with the topic under this name, or empty if the tier has no intact record. */
    public static CompletableFuture<Optional<StoredTopic>> describe(
            TierCatalog bucket, TierId tierId, String name) {
        return ParallelStoreRequests.call(
                        tierId,
                        id -> bucket.partitionsWith(ObjectKey.Kind.DATA, id),
                        bucket.threads())
                .thenApply(found ->
                        IntStream.rangeClosed(0, found.stream().reduce(-1, Math::max))
                                .boxed()
                                .toList())
                .thenCompose(all ->
                        ParallelStoreRequests.map(
                                all,
                                each -> survey(new PartitionObjects(bucket.store(), each), tierId),
                                bucket.threads()))
                .thenApply(parts -> topic(name, tierId, parts));
    }

    private static Optional<StoredTopic> topic(String name, TierId tierId, List<Part> parts) {
        return parts.stream()
                .flatMap(part -> part.topicId.stream())
                .findFirst()
                .map(id ->
                        new StoredTopic(
                                name,
                                TopicTier.fresh(id, tierId),
                                "",
                                REPLICAS,
                                new TreeMap<>(CONFIGS),
                                parts.stream().map(Part::stored).toList()));
    }

    private static Part survey(PartitionObjects objects, TierId tierId) throws StoreException {
        PartitionSurvey.Result survey = PartitionSurvey.run(objects, List.of(tierId));
        StoredTopic.Partition stored = StoredTopic.Partition.of(survey);
        for (TierNode node : survey.intact().getNodesList()) {
            if (!node.getPage() && node.getExtent().getBytes() > 0) {
                ByteBuffer entries =
                        objects.section(node, objects.footer(node).getChunks(0).getSection());
                return new Part(
                        stored,
                        Optional.of(
                                EquivalentId.ofEntry(
                                        entries, objects.partition(), tierId.value())));
            }
        }
        return new Part(stored, Optional.empty());
    }
}
