// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.replication.api.SalvageResult;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/**
 * Fault of one replica, and its reports to the controller (P17, P19). Thread-safe.
 *
 * <p>One lock covers the check of the log, the change of the fault and its report, so the reports
 * leave in the order of the changes. A log lists damage before it tells its listener, and tells it
 * only once. So a withdrawal either sees the damage, or ends before that is reported.
 *
 * <p>The log may hold its own lock when it tells its listener. Code under this lock therefore takes
 * no lock of the log, and never waits for the disk.
 */
final class ReplicaHealth {
    private final TopicPartition partition;
    private final Supplier<PartitionEntry> entry;
    private final Supplier<Optional<PartitionLog>> log;
    private final ReplicaFaults faults;
    private final Runnable onReport;

    /** Leader epoch of the last report of a missing log that the controller has accepted. */
    private volatile int missingEpoch = -1;

    // Guarded by this
    private ReplicaFault fault = ReplicaFault.NONE;
    private boolean reported;
    private boolean keepsFiles;
    private Optional<SalvageResult> salvage = Optional.empty();

    /**
     * Creates the health of a replica without a fault.
     *
     * @param entry returns the partition state that the replica was last given
     * @param log returns the replica's log, if it is open
     * @param onReport called with each report, which the controller may refuse; must not block
     */
    ReplicaHealth(
            TopicPartition partition,
            Supplier<PartitionEntry> entry,
            Supplier<Optional<PartitionLog>> log,
            ReplicaFaults faults,
            Runnable onReport) {
        this.partition = partition;
        this.entry = entry;
        this.log = log;
        this.faults = faults;
        this.onReport = onReport;
    }

    /** Returns whether the log is damaged or not open. Takes no lock. */
    boolean isBroken() {
        return log.get().map(opened -> !opened.damage().isEmpty()).orElse(true);
    }

    /** Reports what the recovery of the log has found. */
    synchronized void opened(RecoveryReport.Outcome outcome) {
        switch (outcome) {
            case SUSPECT -> reportSuspicion();
            case LOST, CORRUPT -> report(ReplicaFault.CORRUPT);
            default -> {}
        }
    }

    private void reportSuspicion() {
        boolean damagedSinceOpening = fault == ReplicaFault.CORRUPT;
        report(ReplicaFault.SUSPECT);
        if (damagedSinceOpening) {
            report(ReplicaFault.CORRUPT); // only this fault leads to a repair
        }
    }

    /**
     * Stores the result of {@link LeaderSalvage}. The election has already cleared the fault in the
     * metadata. Damage that was found since the salvage remains a fault.
     */
    synchronized void salvaged(SalvageResult result) {
        if (result.failure().isEmpty() && !isBroken()) {
            fault = ReplicaFault.NONE;
        }
        salvage = Optional.of(result);
    }

    synchronized Optional<SalvageResult> salvage() {
        return salvage;
    }

    /**
     * Returns whether a fault of this replica was reported. If its log could not be opened, that is
     * not tried again before a restart.
     */
    synchronized boolean reported() {
        return reported;
    }

    /** Returns the fault that was reported last, or {@code NONE} if it was withdrawn. */
    synchronized ReplicaFault fault() {
        return fault;
    }

    /**
     * Returns whether the log is missing, and no report of that was accepted in this leader epoch.
     */
    synchronized boolean isMissingUnreported() {
        return fault == ReplicaFault.LOST
                && log.get().isEmpty()
                && missingEpoch != entry.get().leaderEpoch();
    }

    /** Returns whether the fault is one that only a repair ends. */
    synchronized boolean hasLostBytes() {
        return fault == ReplicaFault.CORRUPT || fault == ReplicaFault.LOST;
    }

    /** Returns whether the log has lost bytes, is still broken, and may be changed by a repair. */
    synchronized boolean needsRepair() {
        return hasLostBytes() && !keepsFiles && isBroken();
    }

    /**
     * Forbids repair to delete the files: they are not damaged, but newer than this version reads.
     */
    synchronized void keepFiles() {
        keepsFiles = true;
    }

    synchronized boolean keepsFiles() {
        return keepsFiles;
    }

    synchronized void report(ReplicaFault found) {
        reported = true;
        fault = found;
        send(found);
    }

    /**
     * Makes the controller elect another member of ISR or ELR, if this replica should lead and
     * cannot open its log (P19). The fault is only in the metadata: no repair touches the files,
     * the opening is repeated, and {@link #caughtUp} withdraws it.
     */
    synchronized void handOver(int brokerId, MetadataImage image) {
        PartitionEntry now = entry.get();
        if (now.isLedBy(brokerId) && !now.hasDamagedLeader() && hasHeir(now, image)) {
            send(ReplicaFault.CORRUPT);
        }
    }

    /**
     * The report costs the leader its own claim, so a member that cannot lead now does not count.
     */
    private static boolean hasHeir(PartitionEntry partition, MetadataImage image) {
        return partition.isr().size() > 1
                || partition.replicas().stream()
                        .filter(replica -> partition.elr().contains(replica.brokerId()))
                        .anyMatch(replica -> canLead(replica, image));
    }

    private static boolean canLead(ReplicaEntry replica, MetadataImage image) {
        return !replica.fault().mayLackRecords()
                && image.broker(replica.brokerId())
                        .filter(broker -> broker.active() && broker.online(replica.directoryId()))
                        .isPresent();
    }

    /** Repeats the report, because the controller has not recorded the fault, or refused it. */
    synchronized void reportAgain() {
        send(fault);
    }

    /**
     * Withdraws every fault report, also those of an earlier process. Called when this replica
     * follows and has everything that its leader knows to be committed (P19).
     */
    synchronized void caughtUp(int brokerId) {
        if (isBroken()) {
            return; // long enough, but still damaged: repair will truncate it
        }
        ReplicaFault recorded =
                entry.get().replicaOn(brokerId).map(ReplicaEntry::fault).orElse(ReplicaFault.NONE);
        if (fault != ReplicaFault.NONE || recorded != ReplicaFault.NONE) {
            fault = ReplicaFault.NONE;
            send(ReplicaFault.NONE);
        }
    }

    /** Reports that the whole log is on disk (P21). */
    synchronized void flushProven() {
        if (fault == ReplicaFault.NONE) { // otherwise damage was found meanwhile
            send(ReplicaFault.NONE);
        }
    }

    private void send(ReplicaFault said) {
        onReport.run();
        PartitionLog opened = log.get().orElse(null);
        int reportedEpoch = entry.get().leaderEpoch();
        faults.reported(
                new ReplicaFaults.Report(
                        partition,
                        reportedEpoch,
                        said,
                        opened == null ? OptionalInt.empty() : opened.latestEpoch(),
                        opened == null ? 0 : opened.logEndOffset(),
                        opened != null && said != ReplicaFault.NONE && isShortened(opened)),
                () -> {
                    if (said == ReplicaFault.LOST) {
                        missingEpoch = reportedEpoch;
                    }
                    if (opened != null && endsSuspicion(said, opened)) {
                        opened.suspicionReported();
                    }
                });
    }

    /**
     * Returns whether a log may forget its suspicion once the controller has this report. A lost
     * end stays marked until the replica is whole or leads, so that commands on its files show the
     * loss.
     */
    private static boolean endsSuspicion(ReplicaFault said, PartitionLog log) {
        return said == ReplicaFault.NONE
                || (said == ReplicaFault.SUSPECT && !log.recoveryReport().lostItsEnd());
    }

    /**
     * Returns whether durable bytes are missing from the log's end, and it has not continued since.
     */
    private static boolean isShortened(PartitionLog log) {
        long end = log.logEndOffset();
        return (log.recoveryReport().lostItsEnd() && end == log.recoveryReport().logEndOffset())
                || log.damage().stream().anyMatch(range -> range.endOffset() > end);
    }
}
