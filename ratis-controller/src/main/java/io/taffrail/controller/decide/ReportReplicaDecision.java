// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.ReportReplica;
import io.taffrail.controller.decide.MetadataCommand.SuspectLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicImage;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decision on a replica's report that it is faulty (P4, P17, P19), that it contradicts its leader
 * (I6), or that it is sound again.
 */
final class ReportReplicaDecision {
    private final DecisionBuilder draft;
    private final ReportReplica report;

    private ReportReplicaDecision(DecisionBuilder draft, ReportReplica report) {
        this.draft = draft;
        this.report = report;
    }

    static CommandResult decide(DecisionBuilder draft, ReportReplica report) {
        Optional<LogFailure> stale = draft.staleBroker(report.brokerId(), report.brokerEpoch());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        return new ReportReplicaDecision(draft, readable(draft, report)).decide();
    }

    /** Returns the report as controllers of the cluster's lowest feature level read it. */
    private static ReportReplica readable(DecisionBuilder draft, ReportReplica report) {
        boolean isUnknown =
                report.fault() == ReplicaFault.CONTRADICTS
                        && !draft.supports(FeatureLevel.CONTRADICTIONS);
        SuspectLog log = report.log();
        return report.with(
                isUnknown ? ReplicaFault.CORRUPT : report.fault(),
                draft.supports(FeatureLevel.LOSSES)
                        ? log
                        : new SuspectLog(log.lastEpoch(), log.logEndOffset()));
    }

    private CommandResult decide() {
        Optional<PartitionEntry> found =
                draft.image()
                        .partition(report.topicId(), report.partition())
                        .filter(partition -> partition.replicaOn(report.brokerId()).isPresent());
        if (found.isEmpty()) {
            return draft.refuse(
                    LogFailure.of(
                            LogError.UNKNOWN_TOPIC,
                            "broker " + report.brokerId() + " has no replica of this partition"));
        }
        PartitionEntry partition = found.get();
        if (report.leaderEpoch() != partition.leaderEpoch() && !countsInAnyEpoch()) {
            return draft.refuse(
                    DecisionBuilder.staleEpoch(
                            "leader epoch", report.leaderEpoch(), partition.leaderEpoch()));
        }
        record(partition);
        return draft.accept(new CommandReply.Reported(!isMember(current(), report.brokerId())));
    }

    /**
     * Returns whether a broker that is starting reports lost bytes. After a refusal it would be
     * unfenced, and could be elected as if it had all records.
     */
    private boolean countsInAnyEpoch() {
        return report.log().shortened()
                && draft.image().broker(report.brokerId()).orElseThrow().fenced();
    }

    private void record(PartitionEntry partition) {
        switch (report.fault()) {
            case NONE -> whole(partition);
            case LOST -> change(partition, true);
            case CORRUPT -> corrupt(partition);
            case SUSPECT -> {
                if (partition.isLedBy(report.brokerId()) && partition.isContradicted()) {
                    yieldTo(heir(partition), partition);
                } else {
                    suspect(partition);
                }
            }
            case CONTRADICTS -> contradicts(partition);
        }
    }

    /**
     * Marks the replica as damaged. If the last member lacks the end of its log, a follower can
     * copy all the rest and take over. Only the mark shows the loss then.
     */
    private void corrupt(PartitionEntry partition) {
        boolean last = othersWithClaim(partition).isEmpty();
        boolean shortened = isShortened(partition);
        change(partition, !last);
        if (last && shortened && isMember(partition, report.brokerId())) {
            PossibleLoss loss =
                    new PossibleLoss(
                            PossibleLoss.Cause.SHORT_LOG,
                            OptionalLong.of(report.log().logEndOffset()));
            draft.change(topic().topic(), current(), change -> change.mayHaveLost(loss));
        }
    }

    /** Also considers the replica's earlier report, because a broker forgets it at a restart. */
    private boolean isShortened(PartitionEntry partition) {
        return report.log().shortened()
                || draft.ledger()
                        .suspect(partition, report.brokerId())
                        .filter(SuspectLog::shortened)
                        .isPresent();
    }

    private void whole(PartitionEntry partition) {
        TopicImage topic = topic();
        boolean proven = draft.rules(topic.topic()).flushOnCommit();
        draft.change(
                topic.topic(),
                partition,
                change -> {
                    change.fault(report.brokerId(), ReplicaFault.NONE);
                    change.flushProven(report.brokerId(), proven);
                });
    }

    /**
     * Marks the replica as contradicting its leader (I6). It stays in ISR and ELR, because nothing
     * is wrong with it. The leader reads the report in the metadata, and yields unless it has
     * committed records of its own meanwhile.
     */
    private void contradicts(PartitionEntry partition) {
        if (partition.leader().isPresent() && !partition.isLedBy(report.brokerId())) {
            change(partition, false);
        }
    }

    /**
     * Returns the replica that contradicts the leader and can lead. Prefers members of ISR or ELR,
     * which have every committed record, to replicas that may have fewer.
     */
    private Optional<Integer> heir(PartitionEntry partition) {
        ReplicaEligibility eligibility =
                new ReplicaEligibility(draft.image(), draft.ledger().slow());
        return partition.replicas().stream()
                .filter(replica -> replica.fault() == ReplicaFault.CONTRADICTS)
                .filter(eligibility::serves)
                .map(ReplicaEntry::brokerId)
                .min(Comparator.comparing(id -> !isMember(partition, id))); // else assignment order
    }

    /**
     * Hands leadership to {@code heir}. If no heir is alive, the leader stays, because an old copy
     * is better than none.
     */
    private void yieldTo(Optional<Integer> heir, PartitionEntry partition) {
        heir.ifPresent(id ->
                draft.change(
                        topic().topic(),
                        partition,
                        change -> change.replaceOutdatedLeader(report.brokerId(), id)));
    }

    /**
     * Marks the replica as suspect. It loses its place in ISR and ELR only if another member is not
     * suspect (P17).
     */
    private void suspect(PartitionEntry partition) {
        boolean member = isMember(partition, report.brokerId());
        boolean shortened = isShortened(partition);
        if (member
                || (shortened
                        && draft.ledger().suspect(partition, report.brokerId()).isPresent())) {
            SuspectLog log =
                    new SuspectLog(
                            report.log().lastEpoch(), report.log().logEndOffset(), shortened);
            draft.ledger(draft.ledger().withSuspect(partition, report.brokerId(), log));
        }
        boolean soundOnesAreLeft =
                othersWithClaim(partition).stream()
                        .map(id -> partition.replicaOn(id).orElseThrow())
                        .anyMatch(replica -> replica.fault() != ReplicaFault.SUSPECT);
        if (soundOnesAreLeft || !member) {
            change(partition, true);
            return;
        }
        draft.change(
                topic().topic(),
                partition,
                change -> {
                    change.leaveIsr(report.brokerId());
                    change.fault(report.brokerId(), report.fault());
                });
    }

    private void change(PartitionEntry partition, boolean drop) {
        draft.change(
                topic().topic(),
                partition,
                change -> {
                    change.fault(report.brokerId(), report.fault());
                    if (drop) {
                        change.leaveIsrAndElr(report.brokerId());
                    }
                });
    }

    private Set<Integer> othersWithClaim(PartitionEntry partition) {
        Set<Integer> others = new TreeSet<>(partition.isr());
        others.addAll(partition.elr());
        others.remove(report.brokerId());
        return others;
    }

    private static boolean isMember(PartitionEntry partition, int brokerId) {
        return partition.isr().contains(brokerId) || partition.elr().contains(brokerId);
    }

    private TopicImage topic() {
        return draft.image().topic(report.topicId()).orElseThrow();
    }

    private PartitionEntry current() {
        return topic().partition(report.partition()).orElseThrow();
    }
}
