// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.placement.ReplicaLocation;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Adds new partitions to a decision, with their replicas and first leaders. It places the replicas
 * itself, or validates and uses the assignments that a client has requested.
 */
final class NewPartitionAssignments {
    /**
     * Maximum number of partitions in one command. The response names each of them and must fit
     * into one message.
     */
    static final int MAX_PARTITIONS = 10_000;

    private final DecisionBuilder draft;
    private final ReplicaPlacer placer;

    NewPartitionAssignments(DecisionBuilder draft) {
        this.draft = draft;
        this.placer = new ReplicaPlacer(draft.image());
    }

    /** Adds the mistakes in assignments that a client requested to {@code problems}. */
    void check(List<List<Integer>> assignments, int replicationFactor, RequestProblems problems) {
        for (int i = 0; i < assignments.size(); i++) {
            String field = "assignments[" + i + "]";
            List<Integer> brokers = assignments.get(i);
            problems.addUnless(
                    brokers.size() == replicationFactor,
                    field,
                    field + " names " + brokers.size() + " brokers, not " + replicationFactor);
            problems.addUnless(
                    new HashSet<>(brokers).size() == brokers.size(),
                    field,
                    field + " names a broker twice: " + brokers);
            for (int brokerId : brokers) {
                problems.addUnless(
                        placer.canHold(brokerId),
                        field,
                        "broker "
                                + brokerId
                                + " cannot hold a replica: it is not registered or has no working"
                                + " disk");
                boolean leaves =
                        draft.image()
                                .broker(brokerId)
                                .filter(BrokerEntry::decommissioning)
                                .isPresent();
                problems.addUnless(
                        !leaves || !draft.supports(FeatureLevel.TOPIC_SPREAD),
                        field,
                        "broker "
                                + brokerId
                                + " cannot take a replica: it is being decommissioned");
            }
        }
    }

    /**
     * Returns a refusal if there are too few brokers for this many replicas. A factor above the
     * number of registered brokers is a mistake in the request. A factor above the number of
     * available brokers is a temporary problem.
     */
    Optional<LogFailure> shortage(int replicationFactor) {
        int registered = draft.image().brokers().size();
        if (replicationFactor > Math.max(1, registered)) {
            return Optional.of(
                    LogFailure.of(
                                    LogError.INVALID_CONFIG,
                                    "replication factor is "
                                            + replicationFactor
                                            + ", but the number of brokers is "
                                            + registered)
                            .inField("replication_factor"));
        }
        if (draft.supports(FeatureLevel.ABSENT_REPLICAS)
                ? !placer.canPlace(replicationFactor)
                : replicationFactor > placer.takers()) {
            return Optional.of(
                    LogFailure.of(
                                    LogError.NOT_ENOUGH_REPLICAS,
                                    String.format(
                                            "%d brokers can take replicas at present, but %d are"
                                                    + " needed",
                                            placer.takers(), replicationFactor))
                            .with("in_sync", placer.takers())
                            .with("required", replicationFactor));
        }
        return Optional.empty();
    }

    /** Adds partitions on the brokers with the least load. */
    void place(TopicEntry topic, int from, int to) {
        place(topic, from, Collections.nCopies(to - from, 0));
    }

    private void place(TopicEntry topic, int from, List<Integer> firstEpochs) {
        List<List<ReplicaLocation>> places =
                placer.place(topic.topicId(), firstEpochs.size(), topic.replicationFactor());
        for (int i = 0; i < places.size(); i++) {
            add(topic, from + i, places.get(i), firstEpochs.get(i));
        }
    }

    /** Adds partitions on the given brokers. */
    void placeOn(TopicEntry topic, int from, List<List<Integer>> assignments) {
        for (int i = 0; i < assignments.size(); i++) {
            add(topic, from + i, placer.placeOn(assignments.get(i)), 0);
        }
    }

    /**
     * Adds partitions that may lack committed records of the epochs before their first ones (S14).
     */
    void placeRestored(TopicEntry topic, List<Integer> firstEpochs) {
        place(topic, 0, firstEpochs);
    }

    private void add(TopicEntry topic, int number, List<ReplicaLocation> places, int firstEpoch) {
        TopicElectionSettings rules = draft.rules(topic);
        ReplicaEligibility eligibility =
                new ReplicaEligibility(draft.image(), draft.ledger().slow());
        List<ReplicaEntry> replicas = places.stream().map(place -> created(place, rules)).toList();
        List<Integer> isr =
                replicas.stream().filter(eligibility::serves).map(ReplicaEntry::brokerId).toList();
        PartitionEntry leaderless =
                partition(topic, number, replicas, OptionalInt.empty(), firstEpoch, isr, rules);
        OptionalInt leader =
                new LeaderElection(leaderless, rules, eligibility, draft.ledger())
                        .elect(List.of())
                        .map(winner -> OptionalInt.of(winner.brokerId()))
                        .orElse(OptionalInt.empty());
        draft.add(
                new MetadataChange.PartitionChanged(
                        partition(topic, number, replicas, leader, firstEpoch, isr, rules)));
    }

    /**
     * Returns an empty replica. Under {@code flush=commit} it counts as flushed, because an empty
     * log has no records that are not on disk.
     */
    private ReplicaEntry created(ReplicaLocation place, TopicElectionSettings rules) {
        return new ReplicaEntry(
                place.brokerId(),
                place.directoryId(),
                rules.flushOnCommit(),
                ReplicaFault.NONE,
                draft.at().index());
    }

    private static PartitionEntry partition(
            TopicEntry topic,
            int number,
            List<ReplicaEntry> replicas,
            OptionalInt leader,
            int firstEpoch,
            List<Integer> isr,
            TopicElectionSettings rules) {
        return new PartitionEntry(
                topic.topicId(),
                number,
                replicas,
                leader,
                firstEpoch,
                0,
                isr,
                List.of(),
                List.of(),
                rules.effectiveMinIsr(replicas.size()),
                false,
                List.of(),
                List.of(),
                firstEpoch,
                Optional.empty(),
                0);
    }

    /**
     * Returns a refusal if no broker of an assignment is alive, because a partition must start with
     * an ISR.
     */
    Optional<LogFailure> nobodyHome(List<List<Integer>> assignments) {
        return assignments.stream()
                .filter(brokers ->
                        brokers.stream()
                                .noneMatch(id ->
                                        draft.image()
                                                .broker(id)
                                                .filter(broker -> broker.active())
                                                .isPresent()))
                .findFirst()
                .map(brokers ->
                        LogFailure.of(
                                        LogError.NOT_ENOUGH_REPLICAS,
                                        "none of the brokers " + brokers + " is alive")
                                .with("in_sync", 0)
                                .with("required", 1));
    }
}
