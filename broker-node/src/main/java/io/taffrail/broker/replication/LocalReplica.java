// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.FlushObserver;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.tier.TierId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replica on this broker: its log, and its present role as leader or follower, if it has one. The
 * metadata thread assigns roles. The log calls the methods of {@link LogListener} on any thread,
 * and a failure of the log ends the role.
 */
final class LocalReplica implements LogListener {
    private static final Logger LOG = LoggerFactory.getLogger(LocalReplica.class);

    private final TopicPartition partition;
    private final ReplicaFaults faults;
    private final FlushObserver flushes;
    private final MaintenanceQueues.Member upkeep;
    private final Optional<TierId> restoredAs;
    private final ReplicaHealth health;
    private final LogCheckpointSchedule checkpointPace = new LogCheckpointSchedule();
    private final AtomicBoolean gainedReplica = new AtomicBoolean();
    private volatile PartitionLog log; // null until it is open, or if it cannot be opened
    private volatile LeaderReplica leader; // null while another broker leads
    private volatile FollowerReplica follower; // null unless another broker leads
    private volatile String unavailable; // null unless the log failed
    private volatile PartitionEntry entry;
    private volatile boolean areGroupsChecked;
    private volatile Optional<ReplicaTier> tier = Optional.empty();
    private volatile CompletableFuture<Void> quiet = CompletableFuture.completedFuture(null);

    LocalReplica(
            TopicPartition partition,
            PartitionEntry entry,
            Optional<TierId> restoredAs,
            ReplicaFaults faults,
            FlushObserver flushes,
            MaintenanceQueues queues) {
        this.partition = partition;
        this.entry = entry;
        this.restoredAs = restoredAs;
        this.faults = faults;
        this.flushes = flushes;
        this.upkeep = queues.join(this);
        this.health = new ReplicaHealth(partition, this::entry, this::log, faults, upkeep::changed);
    }

    ReplicaHealth health() {
        return health;
    }

    MaintenanceQueues.Member upkeep() {
        return upkeep;
    }

    LogCheckpointSchedule checkpointPace() {
        return checkpointPace;
    }

    TopicPartition partition() {
        return partition;
    }

    /** Returns the partition state that this replica was last given. */
    PartitionEntry entry() {
        return entry;
    }

    void entry(PartitionEntry newer) {
        if (newer.replicas().stream()
                .anyMatch(each -> entry.replicaOn(each.brokerId()).isEmpty())) {
            gainedReplica.set(true);
            upkeep.changed();
        }
        entry = newer;
    }

    boolean hasGainedReplica() {
        return gainedReplica.get();
    }

    /** Returns whether the partition has got a replica since the last call. */
    boolean takeGainedReplica() {
        return gainedReplica.getAndSet(false);
    }

    /**
     * Returns whether the coordinators have compared all groups with the tombstone horizon (H4).
     */
    boolean areGroupsChecked() {
        return areGroupsChecked;
    }

    void onGroupsChecked() {
        areGroupsChecked = true;
    }

    Optional<PartitionLog> log() {
        return Optional.ofNullable(log);
    }

    /** Returns the tier, or empty if the topic is not tiered. */
    Optional<ReplicaTier> tier() {
        return tier;
    }

    void tier(Optional<ReplicaTier> changed) {
        tier = changed;
        upkeep.changed();
    }

    /** Returns the restore that the topic had come from when this replica began (S14). */
    Optional<TierId> restoredAs() {
        return restoredAs;
    }

    Optional<LeaderReplica> leader() {
        return Optional.ofNullable(leader);
    }

    Optional<FollowerReplica> follower() {
        return Optional.ofNullable(follower);
    }

    /**
     * Returns the reason why the log cannot be used, or empty if it is open or being opened. In the
     * second case the replica will get its role soon.
     */
    Optional<String> unavailable() {
        return Optional.ofNullable(unavailable);
    }

    /** Closes the log for good, so that its files can be replaced. */
    void discardLog(String why) throws IOException {
        PartitionLog closing = log;
        unavailable = why;
        log = null;
        upkeep.changed();
        closing.discard();
    }

    /** Sets the log that replaces a lost or damaged one. */
    void begunAnew(PartitionLog replacement) {
        log = replacement;
        upkeep.changed();
        unavailable = null;
    }

    /**
     * Sets the recovered log. Reports what recovery found, before the broker counts as recovered.
     */
    void opened(PartitionLog opened) {
        log = opened;
        upkeep.changed();
        unavailable = null;
        health.opened(opened.recoveryReport().outcome());
    }

    /** Marks the replica as offline, because its log cannot be opened. */
    void failed(String why) {
        unavailable = why;
        upkeep.changed();
    }

    /**
     * Returns whether the log could not be opened for a reason that may pass, such as a full disk.
     */
    boolean awaitsOpening() {
        return log == null && unavailable != null && !health.reported();
    }

    void lead(LeaderReplica newLeader) {
        leader = newLeader;
        upkeep.changed();
        if (log.recoveryReport().lostItsEnd()) {
            log.suspicionReported(); // its log defines the partition now
        }
    }

    void follow(FollowerReplica newFollower) {
        follower = newFollower;
    }

    /** Returns a future that completes when the role that ended last no longer changes the log. */
    CompletableFuture<Void> whenQuiet() {
        return quiet;
    }

    /** Ends the role that this replica has, if it has one. Does not wait for the disk. */
    void resign(LogFailure why) {
        LeaderReplica ending = leader;
        if (ending != null) {
            quiet = ending.whenQuiet();
            leader = null;
            ending.end(why);
        }
        FollowerReplica following = follower;
        if (following != null) {
            quiet = following.whenQuiet();
            follower = null;
            following.end();
        }
    }

    // Events of the log

    @Override
    public void used(PartitionLog from) {
        upkeep.used();
    }

    @Override
    public void changed(PartitionLog from) {
        upkeep.changed();
        tier.ifPresent(ReplicaTier::onLogChanged);
    }

    @Override
    public void durableEndAdvanced(PartitionLog from, long durableEndOffset) {
        LeaderReplica leading = leader;
        if (leading != null) {
            leading.onDurable(durableEndOffset);
        }
        FollowerReplica following = follower;
        if (following != null) {
            following.onDurable();
        }
    }

    @Override
    public void forced(PartitionLog from, Duration duration) {
        flushes.flushed(duration);
    }

    @Override
    public void ioFailed(PartitionLog from, IOException cause) {
        unavailable = "its log failed: " + cause.getMessage();
        resign(LogFailure.of(LogError.LEADER_UNKNOWN, partition + ": " + unavailable));
        faults.directoryFailed(partition, cause);
    }

    @Override
    public void ioSlow(PartitionLog from, Duration duration) {
        faults.directorySlow(partition, duration);
    }

    @Override
    public void damageFound(PartitionLog from, DamagedRange damage) {
        LOG.warn(
                "{}: cannot serve offsets {} to {}: {}",
                partition,
                damage.fromOffset(),
                damage.endOffset() - 1,
                damage.where());
        health.report(ReplicaFault.CORRUPT);
    }
}
