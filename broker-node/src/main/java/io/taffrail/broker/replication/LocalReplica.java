// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.tier.PartitionTier;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.tier.TierId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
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
    private final UpkeepQueues.Member upkeep;
    private final Optional<TierId> restoredAs;
    private final CheckpointPace checkpointPace = new CheckpointPace();
    private volatile PartitionLog log; // null until it is open, or if it cannot be opened
    private volatile LeaderReplica leader; // null while another broker leads
    private volatile FollowerReplica follower; // null unless another broker leads
    private volatile String unavailable; // null unless the log failed
    private volatile PartitionEntry entry;
    private volatile Optional<PartitionTier> tier = Optional.empty();
    private volatile ReplicaFault fault = ReplicaFault.NONE;
    private volatile boolean reported;
    private volatile boolean keepsFiles;
    private volatile Optional<SalvageResult> salvage = Optional.empty();
    private volatile CompletableFuture<Void> quiet = CompletableFuture.completedFuture(null);

    LocalReplica(
            TopicPartition partition,
            PartitionEntry entry,
            Optional<TierId> restoredAs,
            ReplicaFaults faults,
            FlushObserver flushes,
            UpkeepQueues queues) {
        this.partition = partition;
        this.entry = entry;
        this.restoredAs = restoredAs;
        this.faults = faults;
        this.flushes = flushes;
        this.upkeep = queues.join(this);
    }

    UpkeepQueues.Member upkeep() {
        return upkeep;
    }

    CheckpointPace checkpointPace() {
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
        entry = newer;
    }

    Optional<PartitionLog> log() {
        return Optional.ofNullable(log);
    }

    /** Returns the tier, or empty if the topic is not tiered. */
    Optional<PartitionTier> tier() {
        return tier;
    }

    void tier(Optional<PartitionTier> changed) {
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
        switch (opened.recoveryReport().outcome()) {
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

    /** Marks the replica as offline, because its log cannot be opened. */
    void failed(String why) {
        unavailable = why;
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
        upkeep.changed();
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
        PartitionLog following = log;
        if (following == null || !following.damage().isEmpty()) {
            return; // long enough, but still damaged: repair will truncate it
        }
        ReplicaFault recorded =
                entry.replicaOn(brokerId).map(ReplicaEntry::fault).orElse(ReplicaFault.NONE);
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
        PartitionLog opened = log;
        faults.reported(
                new ReplicaFaults.Report(
                        partition,
                        entry.leaderEpoch(),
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

    // Events of the log

    @Override
    public void used(PartitionLog from) {
        upkeep.used();
    }

    @Override
    public void changed(PartitionLog from) {
        upkeep.changed();
        tier.ifPresent(PartitionTier::onLogChanged);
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
        report(ReplicaFault.CORRUPT);
    }
}
