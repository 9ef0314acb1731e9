// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.storage.DataDirectoryException;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.TooManyOpenFilesException;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicas of this broker. Opens their logs, assigns their roles and sets them aside as the
 * metadata says. Changed by the metadata thread only, which may block; any thread may look replicas
 * up.
 */
public final class Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(Replicas.class);

    private final ReplicaEnvironment environment;
    private final ReplicaLogs logs;
    private final LogSettings settings;
    private final LogOpening opening;
    private final Placement placement;
    private final ReplicaRoles roles;
    private final ReplicaRepair repair;
    private final FlushProof flushProof;
    private final ReplicaMap replicas = new ReplicaMap();
    private final ReplicaCounts counts;

    // Used by the metadata thread only

    private final Set<LocalReplica> unopened = new HashSet<>(); // no file descriptor was left
    private boolean unrecorded; // until the data directory says which metadata is applied

    public Replicas(ReplicaEnvironment environment, ReplicaLogs logs, TopicDefaults defaults) {
        this.environment = environment;
        this.logs = logs;
        this.settings = new LogSettings(defaults);
        this.opening = new LogOpening(environment, logs, settings);
        this.placement = new Placement(environment);
        this.roles = new ReplicaRoles(environment);
        this.repair = new ReplicaRepair(environment.brokerId(), logs);
        this.flushProof = new FlushProof(environment);
        this.counts = new ReplicaCounts(environment.brokerId(), replicas);
    }

    // Lookup

    /**
     * Returns all replicas. Their order has no meaning, but it is the same for the same replicas.
     */
    Collection<LocalReplica> all() {
        return replicas.all();
    }

    /** Returns this broker's leadership of a partition, if it has one. */
    Optional<LeaderReplica> leader(TopicId topicId, int partition) {
        return replica(topicId, partition).flatMap(LocalReplica::leader);
    }

    Optional<LocalReplica> replica(TopicId topicId, int partition) {
        return replicas.find(topicId, partition);
    }

    /** Returns the log of a replica, if the replica is here and its log is open. */
    public Optional<PartitionLog> log(TopicId topicId, int partition) {
        return replica(topicId, partition).flatMap(LocalReplica::log);
    }

    /** Returns numbers about the replicas. */
    public ReplicaCounts counts() {
        return counts;
    }

    // Metadata

    /** Applies a complete image. Sets aside the replicas that it does not name. */
    public void applyImage(MetadataImage image) throws IOException {
        roles.image(image);
        List<PartitionEntry> mine = placement.of(image);
        for (LocalReplica replica : List.copyOf(all())) {
            if (!placement.isHere(replica.partition(), image)) {
                setAside(replica, image);
            }
        }
        logs.setAsideOthers(Placement.directoryNames(mine, image));
        apply(mine, image);
        brokersChanged();
    }

    /**
     * Notifies leaders of changed registrations, and of brokers that died or came back. They check
     * again which replicas may be in sync.
     */
    private void brokersChanged() {
        all().forEach(replica -> replica.leader().ifPresent(LeaderReplica::onBrokersChanged));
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

    private void deleteTopic(TopicId topicId) throws IOException {
        for (LocalReplica replica : replicas.ofTopic(topicId)) {
            delete(replica);
        }
    }

    private void collect(TopicImage topic, List<PartitionEntry> mine, MetadataImage image)
            throws IOException {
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
        List<LocalReplica> missing = new ArrayList<>();
        for (PartitionEntry partition : mine) {
            Optional<LocalReplica> known = replicas.find(partition);
            if (known.isEmpty()) {
                missing.add(begin(partition, image));
            } else if (known.get().log().isEmpty() && !known.get().reported()) {
                missing.add(known.get()); // opening it failed before, and may work now
            }
        }
        List<LocalReplica> refused = opening.open(missing, image);
        if (!refused.isEmpty() && unopened.isEmpty()) {
            LOG.warn(
                    "could not open {} logs, because this process has no file descriptors left."
                            + " Trying again until it has some. If this continues, raise its limit"
                            + " of open files",
                    refused.size());
        }
        missing.forEach(unopened::remove);
        unopened.addAll(refused);
        for (PartitionEntry partition : mine) {
            takeRole(replicas.find(partition).orElseThrow(), partition, image);
        }
        unrecorded |= !missing.isEmpty();
        if (unrecorded && unopened.isEmpty()) {
            record(image);
        }
    }

    /**
     * Records that the image is applied. That must wait until each of its logs has a directory,
     * because a log without one would count as lost after a restart (P4).
     */
    private void record(MetadataImage image) throws DataDirectoryException {
        unrecorded = false;
        try {
            logs.applied(image.version());
        } catch (DataDirectoryException e) {
            if (!(e.getCause() instanceof TooManyOpenFilesException)) {
                throw e;
            }
            unrecorded = true;
        }
    }

    /**
     * Returns whether all of the last image is applied. If not, there were too few file
     * descriptors, and {@link #complete} must be called after a while.
     */
    public boolean isComplete() {
        return !unrecorded;
    }

    /** Opens the logs for which there was no file descriptor, as far as there are some now. */
    public void complete() throws IOException {
        MetadataImage image = roles.image();
        List<PartitionEntry> remaining = new ArrayList<>();
        for (LocalReplica replica : unopened) {
            TopicPartition partition = replica.partition();
            image.partition(partition.topicId(), partition.partition()).ifPresent(remaining::add);
        }
        apply(remaining, image);
    }

    private LocalReplica begin(PartitionEntry partition, MetadataImage image) {
        LocalReplica replica =
                new LocalReplica(
                        Placement.named(partition, image),
                        partition,
                        environment.faults(),
                        environment.flushes());
        replicas.add(replica);
        return replica;
    }

    private void takeRole(LocalReplica replica, PartitionEntry partition, MetadataImage image) {
        replica.entry(partition);
        LogConfig config = settings.of(replica.partition(), image);
        if (repair.isDue(replica)) {
            // Subscriptions and acknowledgements of the old log are void, so the replica needs a
            // new role (P12).
            replica.resign(roles.movedTo(replica.partition(), partition));
            repair.run(replica, config);
        }
        Optional<PartitionLog> log = replica.log();
        if (log.isEmpty()) {
            return;
        }
        if (!config.equals(log.get().config())) {
            log.get().reconfigure(config);
        }
        flushProof.give(replica, log.get());
        roles.take(replica, log.get(), image.topic(partition.topicId()).orElseThrow());
    }

    /**
     * Sets aside a replica that the metadata no longer places here. Newer metadata may place it
     * here again (P4).
     */
    private void setAside(LocalReplica replica, MetadataImage image) throws IOException {
        TopicPartition partition = replica.partition();
        Optional<PartitionEntry> entry =
                image.partition(partition.topicId(), partition.partition());
        letGo(replica, roles.movedTo(partition, entry.orElse(replica.entry())));
        logs.setAside(partition);
        LOG.info("{}: set the log aside, because the metadata no longer places it here", partition);
    }

    /** Deletes the replica of a deleted topic. The topic's id is never used again. */
    private void delete(LocalReplica replica) throws IOException {
        TopicPartition partition = replica.partition();
        letGo(replica, LogFailure.of(LogError.UNKNOWN_TOPIC, partition.topic() + " was deleted"));
        environment
                .blocking()
                .execute(
                        () -> {
                            try {
                                logs.delete(partition);
                                LOG.info("deleted the log of {}", partition);
                            } catch (IOException e) {
                                LOG.warn("could not delete the log of {}", partition, e);
                            }
                        });
    }

    private void letGo(LocalReplica replica, LogFailure why) throws IOException {
        replica.resign(why);
        replicas.remove(replica);
        unopened.remove(replica);
        if (replica.log().isPresent()) {
            replica.log().get().abandon();
        }
    }

    // Stopping

    /**
     * Marks this broker as stopping. Clients get that as the reason when a leadership ends from now
     * on.
     */
    public void beginHandOver() {
        roles.beginHandOver();
    }

    /** Ends the role of every replica. Nothing is appended after that. */
    public void resignAll(LogFailure why) {
        all().forEach(replica -> replica.resign(why));
    }

    /**
     * Closes every log, in parallel. Returns the log ends by directory name, for the clean mark, or
     * empty if a log could not be closed in order (P3).
     */
    public Optional<Map<String, Long>> close() {
        return LogClosing.close(openLogs(), environment.blocking());
    }

    /** Releases the files of every log without writing to them. */
    public void abandon() {
        LogClosing.abandon(openLogs());
    }

    private List<PartitionLog> openLogs() {
        return all().stream().flatMap(replica -> replica.log().stream()).toList();
    }

    /** Calls {@link ReplicaRoles#tickBusyLeaders}. */
    void tickBusyLeaders() {
        roles.tickBusyLeaders();
    }
}
