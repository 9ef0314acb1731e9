// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.logstore.recovery.NewerFormatException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the logs of this broker's replicas, and reports the faults that it finds, such as a lost or
 * damaged log. Safe for several threads, each with its own replica.
 */
final class ReplicaLogOpener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLogOpener.class);

    private final ReplicaEnvironment environment;
    private final ReplicaLogs logs;
    private final LogConfigTranslator settings;

    ReplicaLogOpener(
            ReplicaEnvironment environment, ReplicaLogs logs, LogConfigTranslator settings) {
        this.environment = environment;
        this.logs = logs;
        this.settings = settings;
    }

    /**
     * Opens the log of a replica, or marks it as failed. Blocks. Returns false if no file
     * descriptor was left, so that the caller has to try again.
     */
    boolean open(LocalReplica replica, MetadataImage image) {
        TopicPartition partition = replica.partition();
        try {
            ReplicaEntry placed = replica.entry().replicaOn(environment.brokerId()).orElseThrow();
            if (replica.restoredAs().isPresent()) {
                logs.deleteIfFromBefore(replica.restoredAs().get(), partition, placed);
            }
            if (logs.isLost(partition, replica.entry(), placed)) {
                LOG.error(
                        "{}: the log is lost, because its directory is missing or empty",
                        partition);
                replica.failed(
                        "its directory is missing or empty: the disk was replaced or emptied");
                replica.health().report(ReplicaFault.LOST);
                return true;
            }
            LogConfig config = settings.of(partition, image);
            PartitionEntry entry = replica.entry();
            if (!logs.clearFormerLog(partition, entry, placed, beginsEmpty(entry, config))) {
                LOG.info(
                        "{}: the log of an earlier assignment stays closed until there is a leader",
                        partition);
                return true;
            }
            PartitionLog log = logs.open(partition, config, replica);
            if (logs.mayOverstateHorizon(placed)) {
                limitHorizon(log);
            }
            replica.opened(log);
            switch (log.recoveryReport().outcome()) {
                case CLEAN -> LOG.debug("opened {}", log.recoveryReport());
                case CUT -> LOG.info("opened {}", log.recoveryReport());
                default -> LOG.error("opened {}", log.recoveryReport());
            }
        } catch (TooManyOpenFilesException e) {
            if (replica.awaitsOpening()) { // a single refusal is no reason for an election
                replica.health().handOver(environment.brokerId(), image);
            }
            replica.failed("this broker has no file descriptor left for its log");
            return false;
        } catch (IOException | RuntimeException | Error e) {
            failed(replica, image, e);
        }
        return true;
    }

    /**
     * Returns whether a move adds this replica to a table, and no one relies on its log yet (P22).
     */
    private boolean beginsEmpty(PartitionEntry entry, LogConfig config) {
        int self = environment.brokerId();
        return config.compact()
                && entry.adding().contains(self)
                && !entry.isr().contains(self)
                && !entry.elr().contains(self);
    }

    /** Keeps an unfinished copy from continuing (P22). */
    private static void limitHorizon(PartitionLog log) throws IOException {
        try {
            log.limitTombstoneHorizon();
        } catch (IOException e) {
            log.abandon();
            throw e;
        }
    }

    /**
     * Marks a replica whose log cannot be opened. Asks for a repair only if the files are the
     * cause. A lack of memory, for example, does not mean that they are damaged.
     */
    private void failed(LocalReplica replica, MetadataImage image, Throwable cause) {
        String why = "its log cannot be opened: " + cause.getMessage();
        boolean isNew = !replica.unavailable().equals(Optional.of(why));
        if (isNew && cause instanceof DiskFullException) {
            LOG.warn("{} waits for room on its disk, because {}", replica.partition(), why);
        } else if (isNew) {
            LOG.error("cannot open the log of {}", replica.partition(), cause);
        }
        replica.failed(why);
        if (cause instanceof NewerFormatException) {
            replica.health().keepFiles();
        }
        if (cause instanceof NewerFormatException || cause instanceof DamagedFileException) {
            replica.health().report(ReplicaFault.CORRUPT);
        } else {
            replica.health().handOver(environment.brokerId(), image);
        }
    }
}
