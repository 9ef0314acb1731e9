// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.backups.restore.LogRestoreScheduler;
import io.taffrail.broker.backups.take.BackupEnvironment;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.StorageConfig;
import io.taffrail.broker.replication.LogScrubber;
import io.taffrail.broker.replication.PartitionFinder;
import io.taffrail.broker.replication.ReplicaCompaction;
import io.taffrail.broker.replication.ReplicaLogs;
import io.taffrail.broker.replication.ReplicaMaintenance;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.replication.ScrubRound;
import io.taffrail.broker.replication.api.CommitHold;
import io.taffrail.broker.replication.api.FlushObserver;
import io.taffrail.broker.replication.api.ReplicaBackups;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.hold.ClusterOutageTracker;
import io.taffrail.broker.replication.hold.HeldBackPartitions;
import io.taffrail.broker.replication.hold.RetentionHoldInquiries;
import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.broker.replication.lifecycle.FaultReporter;
import io.taffrail.broker.replication.lifecycle.IsrProposalSender;
import io.taffrail.broker.replication.stream.CatchUpThrottle;
import io.taffrail.broker.replication.stream.FetcherEnvironment;
import io.taffrail.broker.replication.stream.FetcherLimits;
import io.taffrail.broker.replication.stream.FollowerIdentity;
import io.taffrail.broker.replication.stream.LeaderChannels;
import io.taffrail.broker.replication.stream.ReplicaFetchers;
import io.taffrail.broker.replication.tier.BrokerTiers;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.RetentionClockFile;
import io.taffrail.broker.state.metadata.ControllerClient;
import io.taffrail.broker.transport.stream.BatchingExecutor;
import io.taffrail.broker.transport.stream.DeferredWakeups;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.idempotency.KeyBudget;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.tier.store.ObjectStore;
import java.io.IOException;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Builds and holds the replicas of a broker together with the components that work for them, such
 * as the journal, the fetchers, compaction and tiered storage.
 *
 * @param reserve free space that appends leave on the disk
 * @param producers limit of the producers that the logs remember
 * @param keys limit of their idempotency keys
 * @param journal makes small appends durable, once it has been started
 * @param faults reports faults of replicas to the controller
 * @param throttle limits the rate of replicas that catch up
 * @param fetchers fetch entries from leaders
 * @param finder finds the partitions that this broker leads, for services
 * @param upkeep runs retention and checkpoints, and expires requests
 * @param compaction compacts the logs
 * @param scrubber verifies the logs in the background
 * @param retentionClock clock for everything that expires after days
 * @param clockFile carries that clock to the next start
 * @param store object store, as it is configured
 * @param tiers copies the segments of tiered topics there, and reads them back
 * @param hold stops the commits of all leaders for a recovery point
 * @param filler fetches the records of restored partitions
 * @param holds asks what queues and groups still need
 */
record ReplicaComponents(
        DiskReserve reserve,
        ProducerLimit producers,
        KeyBudget keys,
        Journal journal,
        FaultReporter faults,
        CatchUpThrottle throttle,
        ReplicaFetchers fetchers,
        ReplicaSupervisor replicas,
        PartitionFinder finder,
        ReplicaMaintenance upkeep,
        ReplicaCompaction compaction,
        LogScrubber scrubber,
        RetentionClock retentionClock,
        RetentionClockFile clockFile,
        ObjectStore store,
        BrokerTiers tiers,
        BackupEnvironment backups,
        CommitHold hold,
        LogRestoreScheduler filler,
        RetentionHoldInquiries holds) {
    /** The journal takes at most one of so many parts of the disk. */
    private static final int DISK_PARTS = 16;

    /**
     * Creates the components. They open no log yet.
     *
     * @param brokerEpoch returns the epoch of this broker's registration
     * @param flushes receives the duration of each fsync
     */
    static ReplicaComponents in(
            BrokerContext setting,
            ClusterLinks links,
            LongSupplier brokerEpoch,
            FlushObserver flushes) {
        NodeConfig config = setting.config();
        DiskReserve reserve =
                new DiskReserve(
                        setting.environment().files(),
                        setting.directory().path(),
                        setting.clock(),
                        config.storage().reserveBytes());
        ProducerLimit producers =
                new ProducerLimit(config.limits().maxProducers(), /* abortsOnDisk= */ true);
        Journal journal =
                new Journal(
                        setting.environment().files(),
                        setting.directory().path(),
                        setting.directory().logsDirectory(),
                        setting.clock(),
                        BatchingExecutor.afterBatch(setting.threads().flushers()),
                        flushes::flushed);
        FaultReporter faults =
                new FaultReporter(
                        setting.brokerId(),
                        links.controllers(),
                        setting.threads().timer(),
                        setting.clock());
        CatchUpThrottle throttle = new CatchUpThrottle(setting.clock(), CatchUpThrottle.UNLIMITED);
        ReplicaFetchers fetchers = fetchers(setting, links, brokerEpoch, throttle);
        RetentionClock retentionClock = links.clock().retention();
        KeyBudget keys = new KeyBudget(config.limits().maxIdempotencyKeys(), retentionClock::nowMs);
        RetentionClockFile clockFile =
                new RetentionClockFile(
                        setting.environment().files(), setting.directory().path(), links.clock());
        ObjectStore store = store(setting);
        RetentionHoldInquiries holds =
                new RetentionHoldInquiries(
                        links.cluster(),
                        new HeldBackPartitions(
                                setting.brokerId(),
                                links.cluster(),
                                reserve::isShort,
                                setting.clock()),
                        new ClusterOutageTracker(retentionClock, setting.clock()),
                        setting.threads().timer());
        TierEnvironment node = tierEnvironment(setting, links, retentionClock, holds);
        BrokerTiers tiers = new BrokerTiers(node, store);
        BackupEnvironment backups =
                new BackupEnvironment(
                        node,
                        tiers,
                        config.tier().backups(),
                        setting.environment().backups(),
                        config.limits().memory().backupBytes(),
                        setting.environment().machine()::newId);
        CommitHold hold = new CommitHold();
        LogRestoreScheduler filler = new LogRestoreScheduler(backups);
        ReplicaSupervisor replicas =
                new ReplicaSupervisor(
                        new ReplicaEnvironment(
                                setting.brokerId(),
                                setting.directory().directoryId(),
                                brokerEpoch,
                                setting.environment().rules(),
                                config.replication().lag(),
                                setting.clock(),
                                setting.threads().appenders(),
                                setting.threads().blocking(),
                                faults,
                                new IsrProposalSender(
                                        setting.brokerId(), brokerEpoch, links.controllers()),
                                fetchers,
                                flushes,
                                config.limits().memory(),
                                tiers::open,
                                new ReplicaBackups(hold, filler),
                                holds),
                        new ReplicaLogs(
                                setting.environment().files(),
                                links.clock().forAppends(),
                                // An fsync that began at once would miss the batch's later appends.
                                DeferredWakeups.to(setting.threads().flushers()),
                                reserve,
                                producers,
                                keys,
                                Optional.of(journal),
                                setting.directory(),
                                config.limits().memory()),
                        config.topics().defaults());

        return new ReplicaComponents(
                reserve,
                producers,
                keys,
                journal,
                faults,
                throttle,
                fetchers,
                replicas,
                new PartitionFinder(
                        setting.brokerId(), links.cluster(), replicas, config.limits().memory()),
                upkeep(setting, replicas, retentionClock, clockFile),
                new ReplicaCompaction(
                        replicas,
                        retentionClock,
                        config.storage().compactionInterval(),
                        setting.threads().compaction()),
                new LogScrubber(
                        new ScrubRound(
                                replicas::openLogs,
                                setting.environment().files(),
                                setting.directory().path()),
                        replicas::hasStarted,
                        config.storage().scrubInterval(),
                        setting.clock(),
                        setting.threads().timer(),
                        setting.threads().blocking()),
                retentionClock,
                clockFile,
                store,
                tiers,
                backups,
                hold,
                filler,
                holds);
    }

    /**
     * Opens the store. A directory spares the reserve, because it may be on the disk of the logs.
     */
    private static ObjectStore store(BrokerContext setting) {
        ObjectStore store = setting.environment().stores().apply(setting.config().tier().store());
        return store.sparing(setting.config().storage().reserveBytes());
    }

    private static TierEnvironment tierEnvironment(
            BrokerContext setting,
            ClusterLinks links,
            RetentionClock retentionClock,
            RetentionHolds holds) {
        NodeConfig config = setting.config();
        NodeExecutors threads = setting.threads();
        return new TierEnvironment(
                setting.brokerId(),
                links.cluster(),
                new ControllerClient(
                        links.controllers(), links.cluster(), setting.clock(), threads.timer()),
                config.topics().defaults(),
                setting.environment().tiers(),
                config.storage().retentionInterval(),
                config.tier().sweepInterval(),
                config.tier().cacheBytes(),
                config.limits().memory().maxBackupIndexBytes(),
                threads.uploaders(),
                threads.downloaders(),
                threads.blocking(),
                threads.timer(),
                links.clock().forAppends(), // for the times of points and manifests (P16)
                retentionClock,
                holds);
    }

    private static ReplicaFetchers fetchers(
            BrokerContext setting,
            ClusterLinks links,
            LongSupplier brokerEpoch,
            CatchUpThrottle throttle) {
        NodeExecutors threads = setting.threads();
        return new ReplicaFetchers(
                new FetcherEnvironment(
                        new FollowerIdentity(
                                setting.brokerId(), links.cluster()::clusterId, brokerEpoch),
                        LeaderChannels.of(links.cluster(), links.peers()),
                        throttle,
                        links.received(),
                        threads.fetchers(),
                        threads.appenders(),
                        threads.blocking(),
                        threads.timer(),
                        setting.clock(),
                        new Random(
                                setting.environment().machine().newId().getLeastSignificantBits())),
                FetcherLimits.DEFAULT);
    }

    private static ReplicaMaintenance upkeep(
            BrokerContext setting,
            ReplicaSupervisor replicas,
            RetentionClock retentionClock,
            RetentionClockFile clockFile) {
        StorageConfig storage = setting.config().storage();
        ReplicaMaintenance upkeep =
                new ReplicaMaintenance(
                        replicas,
                        retentionClock,
                        new ReplicaMaintenance.Intervals(
                                storage.retentionInterval(), storage.checkpointInterval()),
                        setting.threads().timer(),
                        setting.threads().notes(),
                        setting.threads().upkeep());
        upkeep.everyMinute(clockFile::save);
        return upkeep;
    }

    /**
     * Stores the feature level of an image, and then starts the journal, which replays it (P25).
     * Must precede the opening of any log, because the directory may still have an older format
     * version than the files that the logs write. Blocks.
     */
    void reachLevelOf(MetadataImage image, BrokerContext setting) throws IOException {
        DataDirectory directory = setting.directory();
        directory.storeFeatureLevel(image.featureLevel());
        if (!journal.isStarted()) {
            long diskBytes = setting.environment().files().totalBytes(directory.path());
            journal.start(
                    Math.min(setting.config().storage().journalBytes(), diskBytes / DISK_PARTS));
        }
    }

    /** Counts the time since this node last ran as downtime. Call it before the broker may lead. */
    void resumeRetentionClock() {
        clockFile.resume(() ->
                replicas.openLogs().stream()
                        .flatMapToLong(log -> log.lastAppendMs().stream())
                        .max());
        upkeep.beginToExpireKeys();
    }

    /**
     * Notes which partitions nobody can read (P16). Without one of their coordinators, groups and
     * queues may be unable to read any.
     *
     * @param isServing whether the controllers answer, and count this broker as alive
     */
    void lookForOutages(MetadataImage image, boolean isServing) {
        Set<TopicPartition> unreadable = replicas.unreadable();
        boolean lacksCoordinator =
                unreadable.stream().anyMatch(each -> each.topic().equals(TopicEntry.GROUPS))
                        || image.topic(TopicEntry.GROUPS).stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .anyMatch(each -> each.leader().isEmpty() || each.isUnderMinIsr());
        holds.outages()
                .look(
                        isServing && !lacksCoordinator ? unreadable : replicas.partitions(),
                        each -> replicas.log(each.topicId(), each.partition()).isPresent());
    }

    /** Sets the throttle to the limit in the metadata, or to {@code configured} if it has none. */
    void throttleAs(MetadataImage image, long configured) {
        long limit = image.moveThrottleInEffect().orElse(configured);
        throttle.setBytesPerSecond(limit == 0 ? CatchUpThrottle.UNLIMITED : limit);
    }
}
