// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** Fault of one replica, and its reports to the controller (P17, P19). */
final class ReplicaHealth {
    private final TopicPartition partition;
    private final Supplier<PartitionEntry> entry;
    private final Supplier<Optional<PartitionLog>> log;
    private final ReplicaFaults faults;
    private final Runnable onFault;
    private volatile ReplicaFault fault = ReplicaFault.NONE;
    private volatile boolean reported;
    private volatile boolean keepsFiles;
    private volatile Optional<SalvageResult> salvage = Optional.empty();

    /**
     * Creates the health of a replica without a fault.
     *
     * @param entry returns the partition state that the replica was last given
     * @param log returns the replica's log, if it is open
     * @param onFault called when the replica has got a fault; must not block
     */
    ReplicaHealth(
            TopicPartition partition,
            Supplier<PartitionEntry> entry,
            Supplier<Optional<PartitionLog>> log,
            ReplicaFaults faults,
            Runnable onFault) {
        this.partition = partition;
        this.entry = entry;
        this.log = log;
        this.faults = faults;
        this.onFault = onFault;
    }

    /** Returns whether the log is damaged or not open. */
    boolean isBroken() {
        return log.get().map(opened -> !opened.damage().isEmpty()).orElse(true);
    }

    /** Reports what the recovery of the log has found. */
    void opened(RecoveryReport.Outcome outcome) {
        switch (outcome) {
            case SUSPECT -> report(ReplicaFault.SUSPECT);
            case LOST, CORRUPT -> report(ReplicaFault.CORRUPT);
            default -> {}
        }
    }

    /**
     * Stores the result of {@link LeaderSalvage}. The election has already cleared the fault in the
     * metadata.
     */
    void salvaged(SalvageResult result) {
        if (result.failure().isEmpty()) {
            fault = ReplicaFault.NONE;
        }
        salvage = Optional.of(result);
    }

    Optional<SalvageResult> salvage() {
        return salvage;
    }

    /**
     * Returns whether a fault of this replica was reported. If its log could not be opened, that is
     * not tried again before a restart.
     */
    boolean reported() {
        return reported;
    }

    /** Returns the fault that was reported last, or {@code NONE} if it was withdrawn. */
    ReplicaFault fault() {
        return fault;
    }

    /**
     * Forbids repair to delete the files: they are not damaged, but newer than this version reads.
     */
    void keepFiles() {
        keepsFiles = true;
    }

    boolean keepsFiles() {
        return keepsFiles;
    }

    void report(ReplicaFault found) {
        reported = true;
        fault = found;
        onFault.run();
        send(found);
    }

    /** Repeats the report, because the controller has not recorded the fault, or refused it. */
    void reportAgain() {
        send(fault);
    }

    /**
     * Withdraws every fault report, also those of an earlier process. Called when this replica
     * follows and has everything that its leader knows to be committed (P19).
     */
    void caughtUp(int brokerId) {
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
    void flushProven() {
        if (fault == ReplicaFault.NONE) { // otherwise damage was found meanwhile
            send(ReplicaFault.NONE);
        }
    }

    private void send(ReplicaFault said) {
        PartitionLog opened = log.get().orElse(null);
        faults.reported(
                new ReplicaFaults.Report(
                        partition,
                        entry.get().leaderEpoch(),
                        said,
                        opened == null ? OptionalInt.empty() : opened.latestEpoch(),
                        opened == null ? 0 : opened.logEndOffset(),
                        opened != null && said != ReplicaFault.NONE && isShortened(opened)),
                () -> {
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
