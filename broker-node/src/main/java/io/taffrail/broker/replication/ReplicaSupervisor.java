// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.api.SalvageResult;
import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.broker.replication.tier.TierLeaderAdmission;
import io.taffrail.broker.replication.tier.TierLeadership;
import io.taffrail.broker.state.directory.DataDirectoryException;
import io.taffrail.broker.state.directory.StrayDeletionRule;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.ResourceExhaustedException;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TopicTier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the replicas on this broker in line with the cluster's metadata. It opens their logs, makes
 * each a leader or a follower, and sets aside the logs that are no longer assigned here. Only the
 * metadata thread changes it, and leaves the disk work to {@link MetadataDiskTasks}. Any thread may
 * look replicas up.
 */
public final class ReplicaSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaSupervisor.class);

    /** Name of the step that stores the version of the metadata. No log has this name. */
    private static final String RECORD = "/record";

    private final ReplicaEnvironment environment;
    private final ReplicaLogs logs;
    private final LogConfigTranslator settings;
    private final ReplicaLogOpener opening;
    private final LocalAssignments placement;
    private final ReplicaRoles roles;
    private final ReplicaRepair repair;
    private final LeaderSalvage salvage;
    private final FlushPolicySwitch flushProof;
    private final ReplicaTiering tiering;
    private final ReplicaRestores fills;
    private final ReplicaMap replicas = new ReplicaMap();
    private final MaintenanceQueues queues = new MaintenanceQueues();
    private final ReplicaCounts counts;

    // Also changed by steps on the disk
    private final Set<LocalReplica> unopened = ConcurrentHashMap.newKeySet();
    private final Map<String, CompletableFuture<?>> deleting = new ConcurrentHashMap<>(); // by name
    private volatile boolean unrecorded; // until the data directory says which metadata is applied

    // Filled by the upkeep, and by tiers whose leader need no longer wait
    private final Set<LocalReplica> due = ConcurrentHashMap.newKeySet();

    // Used by the metadata thread only
    private final MetadataDiskTasks steps;
    private final Set<LocalReplica> unsettled = new LinkedHashSet<>(); // their role is still due

    private boolean lacksDescriptors;
    private volatile boolean started; // the first image is applied

    public ReplicaSupervisor(
            ReplicaEnvironment environment, ReplicaLogs logs, TopicDefaults defaults) {
        this.environment = environment;
        this.logs = logs;
        this.steps = new MetadataDiskTasks(environment.blocking());
        this.settings = new LogConfigTranslator(defaults);
        this.opening = new ReplicaLogOpener(environment, logs, settings);
        this.placement = new LocalAssignments(environment);
        this.roles = new ReplicaRoles(environment);
        this.repair = new ReplicaRepair(environment.brokerId(), logs);
        this.salvage = new LeaderSalvage(environment.brokerId(), logs);
        this.flushProof = new FlushPolicySwitch(environment);
        this.tiering = new ReplicaTiering(environment, logs);
        this.fills = new ReplicaRestores(environment.backups().filler(), due::add);
        this.counts = new ReplicaCounts(environment.brokerId(), replicas, queues.sizes);
    }

    // Lookup

    /**
     * Returns all replicas. Their order has no meaning, but it is the same for the same replicas.
     */
    Collection<LocalReplica> all() {
        return replicas.all();
    }

    /** Returns this broker's leadership of a partition, if it has one. */
    public Optional<LeaderReplica> leader(TopicId topicId, int partition) {
        return replica(topicId, partition).flatMap(LocalReplica::leader);
    }

    Optional<LocalReplica> replica(TopicId topicId, int partition) {
        return replicas.find(topicId, partition);
    }

    /** Returns the newest leader epoch that the replica on this broker was given. */
    public Optional<Integer> leaderEpoch(TopicId topicId, int partition) {
        return replica(topicId, partition).map(replica -> replica.entry().leaderEpoch());
    }

    /** Returns the log of a replica, if the replica is here and its log is open. */
    public Optional<PartitionLog> log(TopicId topicId, int partition) {
        return replica(topicId, partition).flatMap(LocalReplica::log);
    }

    /** Returns the last attempt of this process to remove the damage from a leader's log. */
    public Optional<SalvageResult> lastSalvage(TopicId topicId, int partition) {
        return replica(topicId, partition).flatMap(replica -> replica.health().salvage());
    }

    /** Returns numbers about the replicas. */
    public ReplicaCounts counts() {
        return counts;
    }

    /** Returns the rule that says which strays may be deleted now. */
    public StrayDeletionRule strayRule(boolean lacksRoom) {
        return new StrayDeletionRule(
                roles.image(),
                environment.brokerId(),
                environment.brokerEpoch().getAsLong(),
                lacksRoom);
    }

    MaintenanceQueues queues() {
        return queues;
    }

    RetentionHolds holds() {
        return environment.holds();
    }

    ReplicaLogs logs() {
        return logs;
    }

    // Metadata

    /** Applies a complete image. Sets aside the replicas that it does not name. */
    public void applyImage(MetadataImage image) throws IOException {
        roles.image(image);
        List<PartitionEntry> mine = placement.of(image);
        for (LocalReplica replica : List.copyOf(all())) {
            if (ReplicaTiering.isFromBeforeRestore(replica, image)) {
                delete(replica);
            } else if (!placement.isHere(replica.partition(), image)) {
                setAside(replica, image);
            }
        }
        Set<String> kept = new HashSet<>(LocalAssignments.directoryNames(mine, image));
        kept.addAll(steps.names()); // their own steps set them aside
        steps.runOnDirectory(() -> logs.setAsideOthers(kept));
        apply(mine, image);
        brokersChanged();
        started = true;
    }

    /**
     * Notifies leaders of changed registrations, and of brokers that died or came back. They check
     * again which replicas may be in sync.
     */
    private void brokersChanged() {
        all().forEach(replica -> replica.leader().ifPresent(LeaderReplica::onBrokersChanged));
        // A leader without a log may have got a broker to hand over to.
        all().stream()
                .filter(LocalReplica::awaitsOpening)
                .filter(replica -> replica.entry().isLedBy(environment.brokerId()))
                .forEach(due::add);
    }

    /** Applies the changes that led from the last image to {@code image}. */
    public void applyChanges(MetadataImage image, List<MetadataChange> changes) throws IOException {
        roles.image(image);
        Set<TopicId> touched = new LinkedHashSet<>();
        for (MetadataChange change : changes) {
            if (change instanceof MetadataChange.PartitionChanged changed) {
                touched.add(changed.partition().topicId());
            } else if (change instanceof MetadataChange.TopicChanged changed) {
                touched.add(changed.topic().topicId());
            } else if (change instanceof MetadataChange.TopicDeleted deleted) {
                deleteTopic(deleted.topicId());
            } else if (change instanceof MetadataChange.TierChanged changed) {
                if (changed.change() instanceof TierChange.TopicPlaced placed) {
                    touched.add(placed.tier().topicId());
                } else if (changed.change() instanceof TierChange.StateChanged state) {
                    replica(state.topicId(), state.partition())
                            .ifPresent(replica -> tiering.follow(replica, image));
                } else if (changed.change() instanceof TierChange.BackupChanged backup
                        && backup.change() instanceof BackupChange.Filling filling) {
                    replica(filling.topicId(), filling.partition()).ifPresent(due::add);
                }
            }
        }
        List<PartitionEntry> mine = new ArrayList<>();
        for (TopicId topicId : touched) {
            Optional<TopicImage> topic = image.topic(topicId); // empty if deleted in the same delta
            if (topic.isPresent()) {
                collect(topic.get(), mine, image);
            }
        }
        apply(mine, image);
        if (changes.stream().anyMatch(MetadataChange.BrokerChanged.class::isInstance)) {
            brokersChanged();
        }
    }

    private void deleteTopic(TopicId topicId) {
        for (LocalReplica replica : replicas.ofTopic(topicId)) {
            delete(replica);
        }
    }

    private void collect(TopicImage topic, List<PartitionEntry> mine, MetadataImage image) {
        for (PartitionEntry partition : topic.partitions()) {
            if (placement.isHere(partition)) {
                mine.add(partition);
            } else {
                Optional<LocalReplica> former = replicas.find(partition);
                if (former.isPresent()) {
                    setAside(former.get(), image);
                }
            }
        }
    }

    private void apply(List<PartitionEntry> mine, MetadataImage image) throws IOException {
        List<LocalReplica> changed = new ArrayList<>();
        for (PartitionEntry partition : mine) {
            replicas.find(partition)
                    .filter(former -> placement.isAddedAgain(former.entry(), partition))
                    .ifPresent(former -> setAside(former, image));
            Optional<LocalReplica> known = replicas.find(partition);
            LocalReplica replica = known.orElseGet(() -> begin(partition, image));
            replica.entry(partition);
            tiering.follow(replica, image);
            // If opening failed before, it may work now.
            if (known.isEmpty()
                    || (isIdle(replica)
                            && replica.log().isEmpty()
                            && !replica.health().reported())) {
                open(replica, image);
            }
            changed.add(replica);
        }
        unsettled.addAll(changed);
        awaitSteps();
        warnOfDescriptors();
        settle(changed.stream().filter(this::isIdle).toList(), image);
        if (unrecorded && unopened.isEmpty() && !steps.isBusy(RECORD)) {
            unrecorded = false;
            steps.run(RECORD, () -> record(image));
            awaitSteps();
        }
    }

    /** Waits without a limit for the first image, because the broker serves nothing before. */
    private void awaitSteps() throws IOException {
        if (!started) {
            steps.awaitAll();
        }
        steps.await();
    }

    private static String nameOf(LocalReplica replica) {
        return replica.partition().directoryName();
    }

    private boolean isIdle(LocalReplica replica) {
        return !steps.isBusy(nameOf(replica));
    }

    private void open(LocalReplica replica, MetadataImage image) {
        unrecorded = true;
        unopened.add(replica);
        Optional.ofNullable(deleting.get(nameOf(replica)))
                .ifPresent(old -> steps.include(nameOf(replica), old));
        steps.run(
                nameOf(replica),
                () -> {
                    if (opening.open(replica, image)) {
                        unopened.remove(replica);
                    }
                });
    }

    private void warnOfDescriptors() {
        long refused =
                unopened.stream().filter(each -> isIdle(each) && unopened.contains(each)).count();
        if (refused > 0 && !lacksDescriptors) {
            LOG.warn(
                    "could not open {} logs, because this process has no file descriptors left."
                            + " Trying again until it has some. If this continues, raise its limit"
                            + " of open files",
                    refused);
        }
        lacksDescriptors = refused > 0;
    }

    /** Repairs replicas and gives them their roles, unless the disk takes too long for that. */
    private void settle(List<LocalReplica> idle, MetadataImage image) throws IOException {
        for (LocalReplica replica : idle) {
            repairIfDue(replica, image);
            takeRole(replica, image);
        }
        awaitSteps();
        for (LocalReplica replica : idle) {
            if (unsettled.contains(replica)) {
                takeRole(replica, image);
            }
        }
    }

    /**
     * Records that the image is applied. That must wait until each of its logs has a directory,
     * because a log without one would count as lost after a restart (P4).
     */
    private void record(MetadataImage image) throws DataDirectoryException {
        try {
            logs.applied(image.version());
        } catch (DataDirectoryException e) {
            if (!(e.getCause() instanceof ResourceExhaustedException)) {
                throw e;
            }
            unrecorded = true;
        }
    }

    /**
     * Returns whether all of the last image is applied. If not, there were too few file
     * descriptors, the disk is slow or a repair is due, and {@link #complete} must be called after
     * a while.
     */
    public boolean isComplete() {
        return !unrecorded && unsettled.isEmpty() && due.isEmpty() && steps.names().isEmpty();
    }

    /** Applies the rest of the last image, as far as that is possible now. */
    public void complete() throws IOException {
        MetadataImage image = roles.image();
        List<LocalReplica> woken = List.copyOf(due);
        due.removeAll(woken);
        all().stream().filter(Set.copyOf(woken)::contains).forEach(unsettled::add);
        List<PartitionEntry> remaining = new ArrayList<>();
        for (LocalReplica replica : unsettled) {
            TopicPartition partition = replica.partition();
            image.partition(partition.topicId(), partition.partition()).ifPresent(remaining::add);
        }
        apply(remaining, image);
    }

    /**
     * Continues the repairs, which no change of the metadata may remind of: one has failed, a
     * faulty replica has found more damage, the controller has refused a report, or a log could not
     * be opened. Also releases kept entries. Any thread. Blocks.
     */
    void tendRepairs() {
        queues.repairs.pass(this::tendRepair);
    }

    private long tendRepair(LocalReplica replica) {
        if (repair.isPossible(replica) || repair.isUnreported(replica) || replica.awaitsOpening()) {
            due.add(replica);
        }
        repair.releaseKept(replica);
        return repair.isOver(replica) ? MaintenanceQueue.WHEN_WOKEN : MaintenanceQueue.AGAIN;
    }

    private LocalReplica begin(PartitionEntry partition, MetadataImage image) {
        LocalReplica replica =
                new LocalReplica(
                        LocalAssignments.named(partition, image),
                        partition,
                        image.tiers().of(partition.topicId()).flatMap(TopicTier::restoredAs),
                        environment.faults(),
                        environment.flushes(),
                        queues);
        replicas.add(replica);
        return replica;
    }

    private void repairIfDue(LocalReplica replica, MetadataImage image) {
        boolean salvages = salvage.isDue(replica);
        if (salvages || repair.isDue(replica)) {
            // Subscriptions and acknowledgements of the old log are void, so the replica needs a
            // new role (P12).
            resign(replica, roles.movedTo(replica.partition(), replica.entry()));
            LogConfig config = settings.of(replica.partition(), image);
            int epoch = replica.entry().leaderEpoch();
            steps.run(
                    nameOf(replica),
                    salvages
                            ? () -> salvage.run(replica, epoch, config)
                            : () -> repair.run(replica, config));
        }
    }

    /** Ends the role of a replica. Later steps wait for its last change of the log. */
    private void resign(LocalReplica replica, LogFailure why) {
        replica.resign(why);
        steps.include(nameOf(replica), replica.whenQuiet());
    }

    private void takeRole(LocalReplica replica, MetadataImage image) {
        if (!isIdle(replica) || unopened.contains(replica)) {
            return;
        }
        Optional<PartitionLog> log = replica.log();
        if (log.isEmpty()) {
            unsettled.remove(replica);
            return;
        }
        LogConfig config = settings.of(replica.partition(), image);
        if (!config.equals(log.get().config())) {
            log.get().reconfigure(config);
            unrecorded = true; // a recovery must notice if its controller has missed this (P24)
        }
        Optional<MetadataDiskTasks.Step> marking = tiering.marking(replica, image);
        if (marking.isPresent()) {
            steps.run(nameOf(replica), marking.get());
            return;
        }
        if (awaitsRestore(replica, log.get(), image)) {
            return;
        }
        if (leadsUnfinishedCopy(replica, log.get())) {
            resign(replica, roles.movedTo(replica.partition(), replica.entry()));
            steps.run(nameOf(replica), () -> salvage.endCopy(log.get()));
            return;
        }
        Optional<TierLeadership> tiered =
                replica.tier()
                        .filter(any -> replica.entry().isLedBy(environment.brokerId()))
                        .map(tier -> tier.leadWith(log.get(), () -> due.add(replica)));
        if (tiered.isPresent() && !mayLead(replica, log.get(), tiered.get())) {
            return;
        }
        if (roles.take(
                replica, log.get(), image.topic(replica.partition().topicId()).orElseThrow())) {
            tiered.ifPresent(leadership -> replica.leader().ifPresent(leadership::lead));
            flushProof.give(replica, log.get());
            unsettled.remove(replica);
        } else {
            steps.include(nameOf(replica), replica.whenQuiet());
        }
    }

    /**
     * Returns whether a replica lacks records of a recovery point. If so, lets it fetch them (B13).
     */
    private boolean awaitsRestore(LocalReplica replica, PartitionLog log, MetadataImage image) {
        if (!fills.isRunning(replica, log, image)) {
            Optional<PendingRestoreRange> lack =
                    ReplicaRestores.lackOf(log, image)
                            .filter(any -> replica.unavailable().isEmpty());
            if (lack.isEmpty()) {
                return false;
            }
            resign(replica, roles.movedTo(replica.partition(), replica.entry()));
            if (!isIdle(replica)) {
                return true; // its last role still changes the log
            }
            fills.start(replica, log, lack.get());
        }
        unsettled.remove(replica); // so that this broker is ready meanwhile
        return true;
    }

    private boolean leadsUnfinishedCopy(LocalReplica replica, PartitionLog log) {
        return replica.entry().isLedBy(environment.brokerId())
                && replica.unavailable().isEmpty()
                && log.damage().isEmpty()
                && log.logEndOffset() < log.tombstoneHorizon();
    }

    /** Returns whether a replica's log continues the store. If not, prepares it for that (S8). */
    private boolean mayLead(LocalReplica replica, PartitionLog log, TierLeadership leadership) {
        if (replica.leader()
                .filter(role -> role.leaderEpoch() == replica.entry().leaderEpoch())
                .isPresent()) {
            return true;
        }
        resign(replica, roles.movedTo(replica.partition(), replica.entry()));
        if (!isIdle(replica)) {
            return false; // its last role still changes the log
        }
        TierLeaderAdmission admission = leadership.admission();
        if (admission instanceof TierLeaderAdmission.AfterRestart restart) {
            steps.run(nameOf(replica), () -> ReplicaTiering.restart(log, restart.point()));
        } else if (admission instanceof TierLeaderAdmission.Waiting) {
            unsettled.remove(replica); // so that an outage of the store leaves this broker ready
        }
        return admission instanceof TierLeaderAdmission.Granted;
    }

    /**
     * Sets aside a replica that the metadata no longer places here. Newer metadata may place it
     * here again (P4).
     */
    private void setAside(LocalReplica replica, MetadataImage image) {
        TopicPartition partition = replica.partition();
        Optional<PartitionEntry> entry =
                image.partition(partition.topicId(), partition.partition());
        letGo(replica, roles.movedTo(partition, entry.orElse(replica.entry())));
        steps.run(
                nameOf(replica),
                () -> {
                    if (replica.log().isPresent()) {
                        release(replica.log().get());
                    }
                    logs.setAside(partition);
                    LOG.info(
                            "{}: set the log aside, because the metadata no longer places it here",
                            partition);
                });
    }

    /** Deletes the replica of a deleted topic. Only a restore uses the topic's id again (S14). */
    private void delete(LocalReplica replica) {
        TopicPartition partition = replica.partition();
        letGo(replica, LogFailure.of(LogError.UNKNOWN_TOPIC, partition.topic() + " was deleted"));
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        String name = nameOf(replica);
        deleting.put(name, deleted);
        var _ = deleted.thenRun(() -> deleting.remove(name, deleted));
        steps.run(
                nameOf(replica),
                () -> {
                    try {
                        if (replica.log().isPresent()) {
                            replica.log().get().discard();
                        }
                    } finally {
                        environment.blocking().execute(() -> deleteFiles(partition, deleted));
                    }
                });
    }

    private void deleteFiles(TopicPartition partition, CompletableFuture<Void> ended) {
        try {
            logs.delete(partition);
            LOG.info("deleted the log of {}", partition);
        } catch (IOException e) {
            LOG.warn("could not delete the log of {}", partition, e);
        } finally {
            ended.complete(null);
        }
    }

    private void letGo(LocalReplica replica, LogFailure why) {
        resign(replica, why);
        replicas.remove(replica);
        replica.upkeep().leave();
        counts.forget(replica);
        tiering.forget(replica);
        fills.forget(replica);
        due.remove(replica);
        unopened.remove(replica);
        unsettled.remove(replica);
    }

    /** Closes a log that may return. Forces it first, because the journal will drop its records. */
    private static void release(PartitionLog log) throws IOException {
        try {
            log.flushIfJournaled();
        } catch (IOException e) {
            LOG.debug("{}: cannot force the log, so the journal keeps it", log.partition(), e);
        }
        log.abandon();
    }

    // Stopping

    /**
     * Marks this broker as stopping. Clients get that as the reason when a leadership ends from now
     * on.
     */
    public void beginHandOver() {
        roles.beginHandOver();
    }

    /** Ends the role of every replica. No append begins after that. */
    public void resignAll(LogFailure why) {
        all().forEach(replica -> replica.resign(why));
    }

    /**
     * Closes every log, in parallel. Returns the log ends by directory name, for the clean mark, or
     * empty if a log could not be closed in order. A log that was never opened is only as clean as
     * the last stop left it (P3).
     */
    public Optional<Map<String, Long>> close() {
        steps.awaitAll();
        if (!started && all().isEmpty()) {
            return logs.cleanEndOffsets();
        }
        List<PartitionLog> open = openLogs();
        boolean allWereOpened = started && open.size() == all().size();
        return LogCloser.close(open, environment.blocking())
                .filter(ends -> allWereOpened || logs.cleanEndOffsets().isPresent());
    }

    /** Releases the files of every log without writing to them. */
    public void abandon() {
        LogCloser.abandon(openLogs());
    }

    /** Returns whether the logs of the first image have been opened. */
    public boolean hasStarted() {
        return started;
    }

    public List<PartitionLog> openLogs() {
        return all().stream().flatMap(replica -> replica.log().stream()).toList();
    }

    public Set<TopicPartition> partitions() {
        return all().stream().map(LocalReplica::partition).collect(Collectors.toSet());
    }

    /**
     * Returns the partitions without a leader, or whose leader here has no high watermark (P13).
     */
    public Set<TopicPartition> unreadable() {
        return all().stream()
                .filter(replica ->
                        replica.leader()
                                .map(leader -> leader.highWatermark().isEmpty())
                                .orElseGet(() -> replica.entry().leader().isEmpty()))
                .map(LocalReplica::partition)
                .collect(Collectors.toSet());
    }

    /** Returns the topic of a replica, or empty if it has just been deleted. */
    Optional<TopicEntry> topicOf(LocalReplica replica) {
        return roles.image().topic(replica.partition().topicId()).map(TopicImage::topic);
    }

    /** Calls {@link ReplicaRoles#tickBusyLeaders}. */
    void tickBusyLeaders() {
        roles.tickBusyLeaders();
    }

    /** Calls {@link ReplicaRoles#leadersInTransactions}. */
    public List<PartitionLeader> leadersInTransactions() {
        return roles.leadersInTransactions();
    }
}
