// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.SuspectLog;
import io.taffrail.controller.decide.ReplicaEligibility.Fitness;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.PossibleLoss.Cause;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Election of a partition's leader (P7). Elects the first of these that exists:
 *
 * <ol>
 *   <li>the present leader, if it is valid
 *   <li>the first ISR member in assignment order
 *   <li>if the ISR is empty, the first ELR member in assignment order
 *   <li>if the ELR has no member that is not suspect, the suspect with the most records, once all
 *       suspects are available (P17). If all have lost durable bytes, only if the topic's settings
 *       allow it
 *   <li>the last leader, if the topic's settings allow it
 *   <li>any available replica, if the topic's settings allow it
 * </ol>
 */
final class LeaderElection {
    /**
     * Result of an election.
     *
     * @param fromIsr true if the ISR stays as it is; otherwise the leader becomes its only member
     * @param loss empty if the leader holds every committed record
     */
    record Winner(int brokerId, boolean fromIsr, Optional<PossibleLoss> loss) {
        static Winner unclean(int brokerId) {
            return new Winner(
                    brokerId, false, Optional.of(new PossibleLoss(Cause.UNCLEAN_ELECTION)));
        }
    }

    private static final Comparator<SuspectLog> BY_EPOCH_THEN_END =
            Comparator.comparingInt((SuspectLog log) -> log.lastEpoch().orElse(-1))
                    .thenComparingLong(SuspectLog::logEndOffset);

    private final PartitionEntry partition;
    private final TopicElectionSettings rules;
    private final ReplicaEligibility eligibility;
    private final ControllerOnlyState ledger;

    LeaderElection(
            PartitionEntry partition,
            TopicElectionSettings rules,
            ReplicaEligibility eligibility,
            ControllerOnlyState ledger) {
        this.partition = partition;
        this.rules = rules;
        this.eligibility = eligibility;
        this.ledger = ledger;
    }

    /**
     * Elects a leader for the partition, which has none.
     *
     * @param favoured brokers that are preferred to equally fit ones, in this order: heirs, then
     *     the previous leader
     */
    Optional<Winner> elect(List<Integer> favoured) {
        Optional<Winner> winner =
                fittest(partition.isr(), favoured)
                        .map(id -> new Winner(id, true, Optional.empty()));
        if (winner.isPresent() || !partition.isr().isEmpty()) {
            return winner;
        }
        return fittest(partition.elr(), favoured)
                .map(id -> new Winner(id, false, Optional.empty()))
                .or(this::bestSuspect)
                .or(this::lastLeader)
                .or(() -> anyAvailable(favoured));
    }

    private Optional<Integer> fittest(Collection<Integer> members, List<Integer> favoured) {
        Comparator<ReplicaEntry> order =
                Comparator.comparing(eligibility::fitness)
                        .thenComparingInt(replica -> rank(replica, favoured));
        return partition.replicas().stream()
                .filter(replica -> members.contains(replica.brokerId()))
                .filter(replica -> eligibility.fitness(replica) != Fitness.UNFIT)
                .min(order) // the first in assignment order among equals
                .map(ReplicaEntry::brokerId);
    }

    private static int rank(ReplicaEntry replica, List<Integer> favoured) {
        int at = favoured.indexOf(replica.brokerId());
        return at < 0 ? favoured.size() : at;
    }

    /**
     * Elects the suspect with the most records, once all suspects are available. Each of them may
     * be the only replica with some committed record (P17). The ELR is empty if the suspects left
     * it to a sound member, which then lost its log.
     */
    private Optional<Winner> bestSuspect() {
        boolean outliveElr = eligibility.image().featureLevel() >= FeatureLevel.LAST_SUSPECTS;
        if ((partition.elr().isEmpty() && !outliveElr)
                || !partition.elr().stream().allMatch(this::isSuspect)) {
            return Optional.empty();
        }
        List<ReplicaEntry> suspects = new ArrayList<>();
        for (ReplicaEntry replica : partition.replicas()) {
            boolean lostSince = outliveElr && replica.fault() == ReplicaFault.LOST;
            if (ledger.suspect(partition, replica.brokerId()).isPresent() && !lostSince) {
                suspects.add(replica);
            }
        }
        if (suspects.isEmpty() || !suspects.stream().allMatch(eligibility::serves)) {
            return Optional.empty();
        }
        // A member with only a torn tail has what it acknowledged, and the best one has no less.
        boolean shortened = suspects.stream().map(this::logOf).allMatch(SuspectLog::shortened);
        if (shortened && !rules.lastLeaderRecovers() && !rules.uncleanElection()) {
            return Optional.empty();
        }
        ReplicaEntry best = suspects.get(0);
        for (ReplicaEntry replica : suspects) {
            if (BY_EPOCH_THEN_END.compare(logOf(replica), logOf(best)) > 0) {
                best = replica;
            }
        }
        PossibleLoss loss =
                new PossibleLoss(
                        shortened ? Cause.SHORT_LOG : Cause.TORN_TAIL,
                        OptionalLong.of(logOf(best).logEndOffset()));
        return Optional.of(new Winner(best.brokerId(), false, Optional.of(loss)));
    }

    private boolean isSuspect(int brokerId) {
        return partition.replicaOn(brokerId).orElseThrow().fault() == ReplicaFault.SUSPECT;
    }

    private SuspectLog logOf(ReplicaEntry replica) {
        return ledger.suspect(partition, replica.brokerId()).orElseThrow();
    }

    private Optional<Winner> lastLeader() {
        if (!rules.lastLeaderRecovers() || !partition.elr().isEmpty()) {
            return Optional.empty();
        }
        return partition.lastKnown().stream()
                .limit(1)
                .flatMap(last ->
                        partition
                                .replicaOn(last.brokerId())
                                .filter(now -> now.directoryId().equals(last.directoryId()))
                                .stream())
                .filter(replica -> replica.fault() != ReplicaFault.LOST)
                .filter(eligibility::serves)
                .map(LeaderElection::unclean)
                .findFirst();
    }

    /**
     * Elects any available replica, if the topic allows unclean elections. Prefers replicas that
     * still have their log, then favoured replicas, then replicas that were not just added by a
     * move.
     */
    private Optional<Winner> anyAvailable(List<Integer> favoured) {
        if (!rules.uncleanElection()) {
            return Optional.empty();
        }
        return partition.replicas().stream()
                .filter(eligibility::serves)
                .min(
                        Comparator.comparing((ReplicaEntry replica) ->
                                        replica.fault() == ReplicaFault.LOST)
                                .thenComparingInt(replica -> rank(replica, favoured))
                                .thenComparing(
                                        replica -> partition.adding().contains(replica.brokerId())))
                .map(LeaderElection::unclean);
    }

    private static Winner unclean(ReplicaEntry replica) {
        return Winner.unclean(replica.brokerId());
    }
}
