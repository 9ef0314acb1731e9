// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.controller.decide.ReplicaEligibility.Fitness;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/** Partitions whose preferred leader is in sync and able to lead, but does not lead (P7). */
public final class MisplacedLeaders {
    private MisplacedLeaders() {}

    /**
     * Returns such partitions by preferred leader. Skips partitions that are being moved.
     *
     * @param settled returns whether a broker has been alive long enough to get leaderships back
     * @param atMost maximum number of partitions
     */
    public static SortedMap<Integer, List<PartitionSelector>> find(
            ControllerState state, IntPredicate settled, int atMost) {
        SortedMap<Integer, List<PartitionSelector>> byLeader = new TreeMap<>();
        ReplicaEligibility eligibility =
                new ReplicaEligibility(state.image(), state.ledger().slow());
        int found = 0;
        for (TopicImage topic : DecisionBuilder.topics(state.image())) {
            for (PartitionEntry partition : topic.partitions()) {
                Optional<ReplicaEntry> heir =
                        heir(partition, eligibility)
                                .filter(replica -> settled.test(replica.brokerId()))
                                .filter(replica -> !partition.moving());
                if (heir.isPresent() && found < atMost) {
                    found++;
                    byLeader.computeIfAbsent(heir.get().brokerId(), id -> new ArrayList<>())
                            .add(MoveDecision.selector(topic, partition));
                }
            }
        }
        return byLeader;
    }

    /** Returns the partitions that an election would give another leader. */
    static List<PartitionSelector> selectors(DecisionBuilder draft, int atMost) {
        ReplicaEligibility eligibility =
                new ReplicaEligibility(draft.image(), draft.ledger().slow());
        List<PartitionSelector> misplaced = new ArrayList<>();
        for (TopicImage topic : draft.topics()) {
            for (PartitionEntry partition : topic.partitions()) {
                if (misplaced.size() < atMost && wantsElection(partition, eligibility)) {
                    misplaced.add(MoveDecision.selector(topic, partition));
                }
            }
        }
        return misplaced;
    }

    private static boolean wantsElection(PartitionEntry partition, ReplicaEligibility eligibility) {
        return partition.replicas().stream()
                .filter(replica -> partition.isr().contains(replica.brokerId()))
                .filter(replica -> eligibility.fitness(replica) == Fitness.FIT)
                .findFirst()
                .filter(first -> !partition.isLedBy(first.brokerId()))
                .isPresent();
    }

    private static Optional<ReplicaEntry> heir(
            PartitionEntry partition, ReplicaEligibility eligibility) {
        ReplicaEntry preferred = partition.replicas().get(0);
        boolean ledByAnother =
                partition.leader().isPresent() && !partition.isLedBy(preferred.brokerId());
        return ledByAnother
                        && partition.isr().contains(preferred.brokerId())
                        && eligibility.fitness(preferred) == Fitness.FIT
                ? Optional.of(preferred)
                : Optional.empty();
    }
}
