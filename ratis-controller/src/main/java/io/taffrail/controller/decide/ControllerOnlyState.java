// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.SuspectLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import java.util.List;
import java.util.Optional;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;

/**
 * Holds the replicated state that only the controllers keep, in addition to the metadata that
 * brokers follow. An example is the next producer id.
 *
 * @param lastTimeMs latest time in any command so far, so that time in the log never goes back
 * @param nextProducerId first producer id that is not allocated, starting from 1
 * @param defaults the cluster's default topic settings. They are stored here because elections
 *     depend on them, and configurations may differ between controllers
 * @param servedEpochs by directory: last broker epoch under which the broker was unfenced. The
 *     directory stored it before, so a lower epoch in the directory means an old copy of the disk
 *     (P2). Epochs of later registrations are not used, because the broker may have crashed before
 *     it stored them
 * @param slow directories where an operation hangs (P10)
 * @param lost directories that an operator declared lost, until the broker registers again, with or
 *     without them (P2)
 * @param suspects log ends of suspect members of partitions without a leader, until a leader is
 *     elected (P17)
 * @param formerOrders brokers that moving partitions had before their move, the preferred leader
 *     first. A cancellation restores this order (P11)
 */
public record ControllerOnlyState(
        long lastTimeMs,
        long nextProducerId,
        TopicDefaults defaults,
        PMap<DirectoryId, Long> servedEpochs,
        PSet<DirectoryId> slow,
        PSet<DirectoryId> lost,
        PMap<ReplicaKey, SuspectLog> suspects,
        PMap<PartitionKey, List<Integer>> formerOrders) {
    /** State before the first command. */
    public static final ControllerOnlyState EMPTY =
            new ControllerOnlyState(
                    0,
                    1,
                    TopicDefaults.BUILT_IN,
                    HashTreePMap.empty(),
                    HashTreePSet.empty(),
                    HashTreePSet.empty(),
                    HashTreePMap.empty(),
                    HashTreePMap.empty());

    /** Key of a partition. */
    public record PartitionKey(TopicId topicId, int partition) {
        static PartitionKey of(PartitionEntry entry) {
            return new PartitionKey(entry.topicId(), entry.partition());
        }
    }

    /** Key of a replica. */
    public record ReplicaKey(TopicId topicId, int partition, int brokerId) {}

    ControllerOnlyState atLeast(long timeMs) {
        return timeMs <= lastTimeMs
                ? this
                : new ControllerOnlyState(
                        timeMs,
                        nextProducerId,
                        defaults,
                        servedEpochs,
                        slow,
                        lost,
                        suspects,
                        formerOrders);
    }

    ControllerOnlyState withNextProducerId(long next) {
        return new ControllerOnlyState(
                lastTimeMs, next, defaults, servedEpochs, slow, lost, suspects, formerOrders);
    }

    ControllerOnlyState withDefaults(TopicDefaults adopted) {
        return new ControllerOnlyState(
                lastTimeMs,
                nextProducerId,
                adopted,
                servedEpochs,
                slow,
                lost,
                suspects,
                formerOrders);
    }

    ControllerOnlyState withServed(DirectoryId directory, long brokerEpoch) {
        return withServed(servedEpochs.plus(directory, brokerEpoch));
    }

    ControllerOnlyState withoutServed(DirectoryId directory) {
        return withServed(servedEpochs.minus(directory));
    }

    private ControllerOnlyState withServed(PMap<DirectoryId, Long> served) {
        return new ControllerOnlyState(
                lastTimeMs, nextProducerId, defaults, served, slow, lost, suspects, formerOrders);
    }

    ControllerOnlyState withSlow(DirectoryId directory, boolean slowNow) {
        PSet<DirectoryId> changed = slowNow ? slow.plus(directory) : slow.minus(directory);
        return new ControllerOnlyState(
                lastTimeMs,
                nextProducerId,
                defaults,
                servedEpochs,
                changed,
                lost,
                suspects,
                formerOrders);
    }

    ControllerOnlyState withLost(DirectoryId directory, boolean lostNow) {
        PSet<DirectoryId> changed = lostNow ? lost.plus(directory) : lost.minus(directory);
        return new ControllerOnlyState(
                lastTimeMs,
                nextProducerId,
                defaults,
                servedEpochs,
                slow,
                changed,
                suspects,
                formerOrders);
    }

    Optional<SuspectLog> suspect(PartitionEntry partition, int brokerId) {
        return Optional.ofNullable(suspects.get(key(partition, brokerId)));
    }

    ControllerOnlyState withSuspect(PartitionEntry partition, int brokerId, SuspectLog log) {
        return withSuspects(suspects.plus(key(partition, brokerId), log));
    }

    ControllerOnlyState withoutSuspect(PartitionEntry partition, int brokerId) {
        return withSuspects(suspects.minus(key(partition, brokerId)));
    }

    ControllerOnlyState withoutSuspects(PartitionEntry partition) {
        PMap<ReplicaKey, SuspectLog> left = suspects;
        for (ReplicaEntry replica : partition.replicas()) {
            left = left.minus(key(partition, replica.brokerId()));
        }
        return withSuspects(left);
    }

    ControllerOnlyState withoutTopic(TopicImage topic) {
        ControllerOnlyState left = this;
        for (PartitionEntry partition : topic.partitions()) {
            left = left.withoutSuspects(partition).withoutFormerOrder(partition);
        }
        return left;
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private ControllerOnlyState withSuspects(PMap<ReplicaKey, SuspectLog> changed) {
        return changed == suspects
                ? this
                : new ControllerOnlyState(
                        lastTimeMs,
                        nextProducerId,
                        defaults,
                        servedEpochs,
                        slow,
                        lost,
                        changed,
                        formerOrders);
    }

    private static ReplicaKey key(PartitionEntry partition, int brokerId) {
        return new ReplicaKey(partition.topicId(), partition.partition(), brokerId);
    }

    /** Returns an empty list for a move that began at a feature level without this record. */
    List<Integer> formerOrder(PartitionEntry partition) {
        return formerOrders.getOrDefault(PartitionKey.of(partition), List.of());
    }

    ControllerOnlyState withFormerOrder(PartitionEntry before) {
        return withFormerOrders(formerOrders.plus(PartitionKey.of(before), before.target()));
    }

    ControllerOnlyState withoutFormerOrder(PartitionEntry partition) {
        return withFormerOrders(formerOrders.minus(PartitionKey.of(partition)));
    }

    private ControllerOnlyState withFormerOrders(PMap<PartitionKey, List<Integer>> changed) {
        return new ControllerOnlyState(
                lastTimeMs, nextProducerId, defaults, servedEpochs, slow, lost, suspects, changed);
    }
}
