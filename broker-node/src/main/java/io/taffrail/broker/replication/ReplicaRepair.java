// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.KeptEntries;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair of faulty replicas. A log is truncated where its damage begins, and the leader fills it
 * again. The replica keeps the removed entries meanwhile ({@link KeptEntries}). The repair waits
 * until the metadata contains the fault and the replica is in neither ISR nor ELR (P19). The
 * metadata thread decides, and {@link #run} is one of its {@link MetadataDiskTasks}.
 */
final class ReplicaRepair {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepair.class);

    private final int brokerId;
    private final ReplicaLogs logs;

    ReplicaRepair(int brokerId, ReplicaLogs logs) {
        this.brokerId = brokerId;
        this.logs = logs;
    }

    /**
     * Returns whether damaged bytes may be deleted now. Repeats the fault report if it was not
     * recorded.
     */
    boolean isDue(LocalReplica replica) {
        ReplicaFault fault = replica.health().fault();
        if (fault == ReplicaFault.NONE) {
            return false;
        }
        if (isUnreported(replica)) {
            replica.health().reportAgain();
        }
        return recorded(replica.entry()) == fault && isPossible(replica);
    }

    /**
     * Returns whether the metadata lacks a report or a withdrawal that is still true. Any thread.
     */
    boolean isUnreported(LocalReplica replica) {
        ReplicaFault fault = replica.health().fault();
        PartitionEntry entry = replica.entry();
        if (recorded(entry) == fault) {
            return false;
        }
        if (fault == ReplicaFault.NONE) {
            return replica.follower().filter(FollowerReplica::hasCaughtUp).isPresent();
        }
        // Only a follower repeats a suspicion: since its election, a leader's log is the valid one.
        boolean follows = entry.leader().isPresent() && !entry.isLedBy(brokerId);
        return fault == ReplicaFault.CORRUPT || follows || replica.health().isMissingUnreported();
    }

    private ReplicaFault recorded(PartitionEntry entry) {
        return entry.replicaOn(brokerId).map(ReplicaEntry::fault).orElse(ReplicaFault.NONE);
    }

    /**
     * Returns whether the replica needs a repair, and no other replica relies on it. Any thread.
     */
    boolean isPossible(LocalReplica replica) {
        PartitionEntry entry = replica.entry();
        return replica.health().needsRepair()
                && entry.leader().isPresent()
                && !entry.isr().contains(brokerId)
                && !entry.elr().contains(brokerId);
    }

    /** Returns whether the replica has nothing to report, open, repair or release. Any thread. */
    boolean isOver(LocalReplica replica) {
        return !replica.health().hasLostBytes()
                && !isUnreported(replica)
                && !replica.awaitsOpening()
                && replica.log().map(log -> log.kept().isEmpty()).orElse(true);
    }

    /** Truncates the log where its damage begins, or replaces it by an empty one. */
    void run(LocalReplica replica, LogConfig config) {
        TopicPartition partition = replica.partition();
        PartitionEntry entry = replica.entry();
        try {
            Optional<PartitionLog> log = replica.log();
            if (log.isPresent()) {
                if (log.get()
                        .kept()
                        .truncateAtDamage(entry.leaderEpoch(), entry.hasDamagedLeader())) {
                    LOG.warn(
                            "{}: truncated the log to offset {}, where its damage began. The leader will fill"
                                    + " it again",
                            partition,
                            log.get().logEndOffset());
                    return;
                }
                replica.discardLog("its damaged log is being replaced");
            }
            replica.begunAnew(logs.openEmptied(partition, entry.leaderEpoch(), config, replica));
            LOG.warn("{}: created an empty log, which the leader will fill", partition);
        } catch (IOException e) {
            LOG.error("{}: could not repair the log; trying again later", partition, e);
        }
    }

    /** Releases the kept entries that the replica no longer needs. Any thread. Blocks. */
    void releaseKept(LocalReplica replica) {
        Optional<KeptEntries> kept = replica.log().map(PartitionLog::kept);
        if (kept.isEmpty() || kept.get().isEmpty()) {
            return;
        }
        PartitionEntry entry = replica.entry();
        boolean isWhole =
                entry.isr().contains(brokerId) && replica.health().fault() == ReplicaFault.NONE;
        try {
            kept.get()
                    .release(
                            isWhole,
                            entry.loss().isPresent() ? Integer.MAX_VALUE : entry.uncleanEpoch());
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not delete the entries that a repair has kept; trying again later",
                    replica.partition(),
                    e);
        }
    }
}
