// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.TruncationReason;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.SegmentFile;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.segment.FileRange;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair of faulty replicas. The damaged part of a log is deleted, and the leader fills it again.
 * The repair waits until the metadata contains the fault and the replica is in neither ISR nor ELR
 * (P19). The metadata thread decides, and {@link #run} is one of its {@link DiskSteps}.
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
        ReplicaFault fault = replica.fault();
        PartitionEntry entry = replica.entry();
        if (fault == ReplicaFault.NONE || replica.keepsFiles() || entry.leader().isEmpty()) {
            return false;
        }
        boolean recorded =
                entry.replicaOn(brokerId).map(ReplicaEntry::fault).orElse(fault) == fault;
        boolean counts = entry.isr().contains(brokerId) || entry.elr().contains(brokerId);
        if (!recorded && (fault == ReplicaFault.CORRUPT || !entry.isLedBy(brokerId))) {
            // A leader that was suspect does not repeat that: since its election, its log is the
            // valid one.
            replica.reportAgain();
        }
        return recorded && !counts && fault != ReplicaFault.SUSPECT && isBroken(replica);
    }

    private static boolean isBroken(LocalReplica replica) {
        return replica.log().isEmpty() || !replica.log().get().damage().isEmpty();
    }

    /** Truncates the log where its damage begins, or replaces it by an empty one. */
    void run(LocalReplica replica, LogConfig config) {
        TopicPartition partition = replica.partition();
        try {
            Optional<PartitionLog> log = replica.log();
            if (log.isPresent() && canBeCut(log.get())) {
                if (replica.entry().hasDamagedLeader()) {
                    keepTail(log.get());
                }
                cut(log.get());
                return;
            }
            if (log.isPresent()) {
                log.get().discard();
            }
            // Do not set it aside: a stray could come back later and be taken for the complete log.
            logs.delete(partition);
            replica.begunAnew(logs.open(partition, config, replica));
            LOG.warn("{}: created an empty log, which the leader will fill", partition);
        } catch (IOException e) {
            LOG.error("{}: could not repair the log, because of a disk error", partition, e);
        }
    }

    /**
     * Returns whether the log can be truncated where its damage begins. It cannot if the damage is
     * below the log start, in deleted records whose bytes are still there.
     */
    private static boolean canBeCut(PartitionLog log) throws IOException {
        long intact = beginOfDamage(log);
        return intact >= log.logStartOffset() && log.endIfTruncated(intact) >= log.logStartOffset();
    }

    private static long beginOfDamage(PartitionLog log) {
        long intact = log.logEndOffset();
        for (DamagedRange damage : log.damage()) {
            intact = Math.min(intact, damage.fromOffset());
        }
        return intact;
    }

    /**
     * Copies the segments that the repair truncates, because they may have the last intact copy of
     * records that are damaged at the leader. Takes at most half of the free space.
     */
    private void keepTail(PartitionLog log) throws IOException {
        FileSystem files = logs.files();
        long intact = beginOfDamage(log);
        List<SegmentFile> tail = new ArrayList<>();
        for (SegmentFile segment :
                new LogFiles(files, log.directory(), log.partition()).segments()) {
            if (segment.baseOffset() <= intact) {
                tail.clear();
            }
            tail.add(segment);
        }
        if (tail.stream().mapToLong(SegmentFile::bytes).sum()
                > files.usableBytes(log.directory()) / 2) {
            throw new IOException(
                    "no room to keep the records that the damaged leader may lack. Free some space, or run 'taffrail cluster accept-loss'");
        }
        for (SegmentFile segment : tail) {
            Path copy =
                    log.directory().resolve(segment.name() + "." + segment.bytes() + ".removed");
            new FileRange(files, segment.path(), 0, segment.bytes()).saveAs(copy);
            LOG.warn(
                    "{}: the leader is damaged too, so a copy is kept in {}",
                    log.partition(),
                    copy);
        }
    }

    private static void cut(PartitionLog log) throws IOException {
        long end = log.truncateTo(beginOfDamage(log), TruncationReason.OUT_OF_ISR_AND_ELR);
        LOG.warn(
                "{}: truncated the log to offset {}, where its damage began. The leader will fill"
                        + " it again",
                log.partition(),
                end);
    }
}
