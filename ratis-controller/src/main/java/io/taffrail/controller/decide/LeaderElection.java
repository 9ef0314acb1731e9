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
 * Election of a partition's leader (P7). It is a pure function of the metadata, so all controllers
 * elect the same replica. It takes the first of these that exists:
 *
 * <ol>
 *   <li>a member of the ISR. While the ISR is not empty, no other replica is elected
 *   <li>a member of the ELR
 *   <li>if the ELR has no member that is not suspect, the suspect with the most records, once all
 *       suspects are available (P17). If all have lost durable bytes, only if the topic's settings
 *       allow it
 *   <li>the last leader, if the topic's settings allow it
 *   <li>any available replica, if the topic's settings allow it
 * </ol>
 *
 * <p>The first two are clean: every member has all committed records (I5), except as I10 allows, so
 * the election need not compare logs. The others may lose records, and their {@link Winner} says
 * why.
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

    /**
     * Order of suspects' logs, best last. The epoch counts first: a log that ends at 90 in epoch 5
     * beats one that ends at 120 in epoch 4. A clean election gave the leader of epoch 5 all
     * committed records, so those that only the longer log has were never committed.
     */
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
     * Elects a leader, or returns empty if the partition has to wait. The caller passes the
     * partition without its leader, who competes like any other member.
     *
     * @param favoured brokers that are preferred to equally fit ones, in this order: those that the
     *     command wants to lead, then the present leader
     */
    Optional<Winner> elect(List<Integer> favoured) {
        if (!partition.isr().isEmpty()) {
            return fittest(partition.isr(), favoured)
                    .map(id -> new Winner(id, true, Optional.empty()));
        }
        Optional<Integer> fromElr = fittest(partition.elr(), favoured);
        if (fromElr.isPresent()) {
            return Optional.of(new Winner(fromElr.get(), false, Optional.empty()));
        }
        Optional<Winner> suspect = bestSuspect();
        if (suspect.isPresent()) {
            return suspect;
        }
        Optional<Winner> last = lastLeader();
        return last.isPresent() ? last : anyAvailable(favoured);
    }

    /**
     * Returns the best member that may lead. Fitness counts first, then {@code favoured}, then the
     * order of the assignment. So a present leader stays unless it is less fit than another member,
     * or the command favours an equally fit one.
     */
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
        // One suspect with only a torn tail is enough to go on without an operator: it has all that
        // it acknowledged, and the best suspect has no less.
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

    /**
     * Elects the last known leader, if the topic allows that and the replica still has its log on
     * the same disk (P2).
     */
    private Optional<Winner> lastLeader() {
        if (!rules.lastLeaderRecovers()
                || !partition.elr().isEmpty()
                || partition.lastKnown().isEmpty()) {
            return Optional.empty();
        }
        ReplicaEntry last = partition.lastKnown().getFirst();
        Optional<ReplicaEntry> assigned = partition.replicaOn(last.brokerId());
        if (assigned.isEmpty()) {
            return Optional.empty();
        }
        ReplicaEntry replica = assigned.get();
        boolean hasItsLog =
                replica.directoryId().equals(last.directoryId())
                        && replica.fault() != ReplicaFault.LOST;
        return hasItsLog && eligibility.serves(replica)
                ? Optional.of(unclean(replica))
                : Optional.empty();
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
        Comparator<ReplicaEntry> order = // false comes before true
                Comparator.comparing((ReplicaEntry replica) -> replica.fault() == ReplicaFault.LOST)
                        .thenComparingInt(replica -> rank(replica, favoured))
                        .thenComparing(replica -> partition.adding().contains(replica.brokerId()));
        return partition.replicas().stream()
                .filter(eligibility::serves)
                .min(order)
                .map(LeaderElection::unclean);
    }

    private static Winner unclean(ReplicaEntry replica) {
        return Winner.unclean(replica.brokerId());
    }
}
