// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.SalvageResult;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogSalvage;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a faulty log usable before its replica leads, when no other replica can fill it (P19). It
 * removes the damaged records once an operator has accepted their loss, or creates an empty log if
 * the replica was elected without one. The metadata thread decides, and {@link #run} is one of its
 * {@link MetadataDiskTasks}.
 */
final class LeaderSalvage {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderSalvage.class);

    private final int brokerId;
    private final ReplicaLogs logs;

    LeaderSalvage(int brokerId, ReplicaLogs logs) {
        this.brokerId = brokerId;
        this.logs = logs;
    }

    /**
     * Returns whether an operator has accepted the replica's damage, or it was elected without a
     * log. True once in an epoch, so later damage needs a new decision.
     */
    boolean isDue(LocalReplica replica) {
        PartitionEntry entry = replica.entry();
        return entry.isLedBy(brokerId)
                && (entry.isInSalvageEpoch() || (entry.recovering() && isMissing(replica)))
                && replica.health()
                        .salvage()
                        .filter(last -> last.leaderEpoch() == entry.leaderEpoch())
                        .isEmpty();
    }

    private static boolean isMissing(LocalReplica replica) {
        return replica.health().fault() == ReplicaFault.LOST && replica.log().isEmpty();
    }

    /**
     * Removes the damage from the log, or creates a missing one. Reports the fault again if that
     * fails.
     */
    void run(LocalReplica replica, int leaderEpoch, LogConfig config) {
        try {
            replica.health()
                    .salvaged(
                            new SalvageResult(
                                    leaderEpoch, salvage(replica, config), Optional.empty()));
        } catch (IOException | RuntimeException e) {
            LOG.error("{}: could not make the log writable", replica.partition(), e);
            replica.health().report(isMissing(replica) ? ReplicaFault.LOST : ReplicaFault.CORRUPT);
            replica.health()
                    .salvaged(
                            new SalvageResult(
                                    leaderEpoch,
                                    List.of(),
                                    Optional.of(String.valueOf(e.getMessage()))));
        }
    }

    /**
     * Prepares an unfinished copy that an unclean election has chosen. New records get the offsets
     * up to its tombstone horizon, so that must fall to the log end (P22).
     */
    void endCopy(PartitionLog log) {
        try {
            log.limitTombstoneHorizon();
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not prepare the log to lead; trying again: {}",
                    log.partition(),
                    e.getMessage());
        }
    }

    private List<LogSalvage.Loss> salvage(LocalReplica replica, LogConfig config)
            throws IOException {
        TopicPartition partition = replica.partition();
        if (isMissing(replica)) {
            replica.begunAnew(
                    logs.openEmptied(partition, replica.entry().leaderEpoch(), config, replica));
            LOG.warn(
                    "{}: created an empty log, because the replica was elected without one",
                    partition);
            return List.of();
        }
        if (replica.log().isEmpty()) {
            throw new IOException(
                    replica.unavailable().orElse("its log is not open")
                            + ". To continue without its records, stop the node, move the log's directory"
                            + " out of data.dir, start it, and run 'taffrail cluster elect --unclean'");
        }
        List<LogSalvage.Loss> losses;
        try {
            losses = LogSalvage.run(logs.files(), replica.log().get());
            losses.forEach(loss ->
                    LOG.warn(
                            "{}: removed the damaged offsets [{}, {}), as an operator asked. Their bytes are in {}",
                            partition,
                            loss.fromOffset(),
                            loss.endOffset(),
                            loss.file()));
        } finally {
            reopen(replica, config);
        }
        List<DamagedRange> left = replica.log().orElseThrow().damage();
        if (!left.isEmpty()) {
            throw new IOException("the log is still damaged, so check the disk: " + left.get(0));
        }
        return losses;
    }

    private void reopen(LocalReplica replica, LogConfig config) throws IOException {
        replica.begunAnew(logs.open(replica.partition(), config, replica, OptionalLong.empty()));
    }
}
