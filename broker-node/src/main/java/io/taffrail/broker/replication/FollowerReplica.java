// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.replication.api.ReplicaListeners;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.replication.api.RoleFence;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.decide.FollowerState;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.logstore.FollowerAppendResult;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RestartPoint;
import io.taffrail.logstore.TruncationReason;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replica of this broker that follows a leader, in one leader epoch, until {@link #end}. {@link
 * FollowerState} decides, and this class changes the log accordingly.
 *
 * <p>It begins with {@link #open}, which names the log's end and last epoch. The leader compares
 * them with its own log, and gives one of three answers (P12):
 *
 * <ul>
 *   <li>{@link #accepted}: the logs agree. Entries and high watermarks follow.
 *   <li>{@link #diverged}: this replica truncates its log, and opens again.
 *   <li>{@link #restart}: this replica deletes its log, and opens again.
 * </ul>
 *
 * <p>It does not obey the last two blindly. If it would lose committed records, and neither an
 * unclean election nor a fault of its own explains that, it keeps them and reports that it
 * contradicts the leader (I6).
 *
 * <p>Every change of the log holds the replica's lock and passes its fence. After {@link #end}
 * returned, no append or truncation of this epoch begins. The metadata thread never takes the lock,
 * because a write that hangs would stop it.
 */
final class FollowerReplica implements ReplicationTarget {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerReplica.class);

    private final ReplicaEnvironment environment;
    private final PartitionLog log;
    private final int leaderId;
    private final int leaderEpoch;
    private final LongSupplier subscriptions;
    private final Runnable onCaughtUp;
    private final ReplicaListeners listeners = new ReplicaListeners();

    private final FollowerReads reads;
    private final FollowerTombstoneHorizon horizon;
    private final FollowerRestore restoration;
    private final RoleFence fence = new RoleFence();
    private final Object lock = new Object();
    private final FollowerState state; // guarded by lock

    /**
     * Whether this replica has had all that its leader knew to be committed. Once it is true, it
     * stays true for the epoch. Set under the lock.
     */
    private volatile boolean caughtUp;

    /**
     * Whether a contradiction was logged, so that retries do not repeat it. Guarded by the lock.
     */
    private boolean contradicted;

    /** Start of the last run, if that had a damaged entry (P19). Guarded by the lock. */
    private OptionalLong badEntryOffset = OptionalLong.empty();

    /**
     * End of the part that this log shares with a damaged leader that has lost its last records
     * (P19). Empty in all other cases. While it is present, this replica acknowledges nothing above
     * it, appends nothing, and serves no reader. Set under the lock.
     *
     * <p>For example, the leader's log now ends at 80, and this one at 100. Truncating as usual
     * would delete what may be the last copy of 80 to 99. So this replica offers a log that ends at
     * 80, joins the ISR, and replaces the damaged leader with all 100 records. It truncates only if
     * the leader sends an entry at 80.
     */
    private volatile Optional<OffsetAndEpoch> offered = Optional.empty();

    /** Newest metadata of the partition, always of {@link #leaderEpoch}. */
    private volatile PartitionEntry entry;

    /**
     * Copy of the state's subscription number, so that an acknowledgement need not wait for an
     * append that holds the lock. Whenever the lock is free, the two are equal.
     */
    private volatile long subscription = -1;

    /**
     * Last high watermark from the leader. Until the first, it is so high that no log reaches it.
     */
    private volatile long leaderHighWatermark = Long.MAX_VALUE;

    /** Whether a subscription was requested in this epoch. */
    private volatile boolean requested;

    /**
     * @param subscriptions source of numbers that rise over all replicas of this process
     * @param onCaughtUp called when this replica first has everything that its leader knows to be
     *     committed, and at each change of metadata after that
     */
    FollowerReplica(
            ReplicaEnvironment environment,
            PartitionLog log,
            PartitionEntry entry,
            int partitionCount,
            Supplier<Optional<ReplicaTier>> tier,
            LongSupplier subscriptions,
            Runnable onCaughtUp) {
        this.environment = environment;
        this.log = log;
        this.entry = entry;
        this.leaderId = entry.leader().orElseThrow();
        this.leaderEpoch = entry.leaderEpoch();
        this.subscriptions = subscriptions;
        this.onCaughtUp = onCaughtUp;
        this.horizon = new FollowerTombstoneHorizon(log, environment.blocking());
        this.restoration = new FollowerRestore(log, fence, lock);
        this.reads =
                new FollowerReads(environment, log, entry, partitionCount, tier, listeners::tell);
        this.state = environment.rules().follower(environment.brokerId(), leaderEpoch);
    }

    @Override
    public TopicPartition partition() {
        return log.partition();
    }

    @Override
    public int leaderId() {
        return leaderId;
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public boolean isOver() {
        return fence.isClosed();
    }

    @Override
    public boolean isInSync() {
        return entry.isr().contains(environment.brokerId())
                || log.logEndOffset() >= leaderHighWatermark;
    }

    /** Returns whether a move has added this replica, and it is not in the ISR yet. */
    boolean isUnfinishedMove() {
        return entry.adding().contains(environment.brokerId())
                && !entry.isr().contains(environment.brokerId());
    }

    /**
     * Returns the offset below which the leader may have dropped tombstones, and this replica may
     * do so too (P22).
     */
    long tombstoneHorizon() {
        return horizon.leaders();
    }

    /** Returns whether this replica has had everything that its leader knew to be committed. */
    boolean hasCaughtUp() {
        return caughtUp;
    }

    /** Returns this replica as readers see it. */
    ReadableReplica reads() {
        return reads;
    }

    /** Applies a newer state of the same epoch. */
    void onMetadataChanged(PartitionEntry changed, int partitionCount) {
        entry = changed;
        reads.onMetadataChanged(changed, partitionCount);
        listeners.tell();
        if (caughtUp) {
            onCaughtUp.run(); // withdraws a fault report that arrived late
        }
    }

    /** Ends the epoch, without waiting for a change in progress. */
    void end() {
        fence.close();
        reads.end();
        listeners.tell();
    }

    /** Returns a future that completes when the epoch and its last change of the log have ended. */
    CompletableFuture<Void> whenQuiet() {
        return fence.whenQuiet();
    }

    /** Runs a change of the log under the lock. Returns empty if the epoch is over. */
    private <T> Optional<T> change(Supplier<T> step) {
        if (!fence.enter()) {
            return Optional.empty();
        }
        try {
            synchronized (lock) {
                return Optional.of(step.get());
            }
        } finally {
            fence.exit();
        }
    }

    // Opening

    @Override
    public CompletableFuture<FollowerOpenRequest> open() {
        // A damaged leader may be unable to send again what this replica gives up (P19).
        if (!requested && horizon.mayMissMarker() && !entry.hasDamagedLeader()) {
            return CompletableFuture.supplyAsync(
                            () -> change(this::leaveOpenTransactions), environment.blocking())
                    .thenCompose(next -> request());
        }
        return mayRestore()
                ? CompletableFuture.runAsync(this::restore, environment.blocking())
                        .thenCompose(restored -> request())
                : request();
    }

    private Next leaveOpenTransactions() {
        try {
            horizon.leaveOpenTransactions(
                    state.mayDrop(entry) && !isInRepair() && log.damage().isEmpty());
            return Next.OPEN;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isInRepair() {
        return entry.hasFault(environment.brokerId(), ReplicaFault.CORRUPT)
                || !log.kept().isEmpty();
    }

    /** Returns whether a repair has kept entries that the leader may be unable to send (P19). */
    private boolean mayRestore() {
        return restoration.isPossible() && entry.hasDamagedLeader() && offered.isEmpty();
    }

    private void restore() {
        synchronized (lock) {
            pause(); // the leader has not compared the log that results
        }
        restoration.run();
    }

    private CompletableFuture<FollowerOpenRequest> request() {
        requested = true;
        FollowerOpenRequest open;
        synchronized (lock) {
            state.opening(subscriptions.getAsLong());
            subscription = state.subscription();
            long endOffset = log.logEndOffset();
            OptionalInt lastEpoch = lastEpoch();
            if (offered.isPresent()) {
                endOffset = offered.get().offset();
                lastEpoch = OptionalInt.of(offered.get().leaderEpoch());
            }
            open =
                    new FollowerOpenRequest(
                            environment.brokerId(),
                            environment.brokerEpoch().getAsLong(),
                            state.subscription(),
                            environment.directoryId(),
                            leaderEpoch,
                            endOffset,
                            lastEpoch,
                            log.tombstoneHorizon(),
                            entry.replicaOn(environment.brokerId()).orElseThrow().placedIndex());
        }
        // The leader counts the end in this request as acknowledged, so it must be durable first.
        return log.whenDurable(open.logEndOffset()).thenApply(durable -> open);
    }

    /**
     * Returns the epoch of the last entry. Empty if all entries were deleted: there is nothing to
     * compare or truncate, although the log remembers the epoch until its process ends.
     */
    private OptionalInt lastEpoch() {
        return log.logStartOffset() < log.logEndOffset() ? log.latestEpoch() : OptionalInt.empty();
    }

    @Override
    public Next accepted(long subscription) {
        synchronized (lock) {
            if (state.onAccepted(subscription)) {
                LOG.debug(
                        "{} follows broker {} in epoch {} from offset {}",
                        partition(),
                        leaderId,
                        leaderEpoch,
                        log.logEndOffset());
            }
            return Next.FOLLOW;
        }
    }

    @Override
    public Next diverged(long subscription, OptionalInt leadersEpoch, long endOffset) {
        return change(() -> resolveDivergence(subscription, leadersEpoch, endOffset))
                .orElse(Next.FOLLOW);
    }

    private Next resolveDivergence(long subscription, OptionalInt leadersEpoch, long endOffset) {
        if (!state.isCurrent(subscription)) {
            return Next.FOLLOW;
        }
        Optional<OffsetAndEpoch> own =
                leadersEpoch.isPresent()
                        ? log.endOfEpoch(leadersEpoch.getAsInt())
                        : Optional.empty();
        long offset = state.truncationOffset(endOffset, own, log.logStartOffset());
        if (offset == endOffset
                && own.isPresent()
                && own.get().leaderEpoch() == leadersEpoch.getAsInt()
                && mayHaveLostEnd(offset)) {
            offered = Optional.of(new OffsetAndEpoch(offset, leadersEpoch.getAsInt()));
            return Next.OPEN;
        }
        return truncate(offset);
    }

    /** Returns whether the entries from {@code offset} on may be those that the leader has lost. */
    private boolean mayHaveLostEnd(long offset) {
        return entry.endOfShortenedLeader().isPresent()
                && offered.isEmpty()
                && offset < log.logEndOffset()
                && log.damage().isEmpty()
                && (offset >= log.highWatermark()
                        || state.mayTruncateCommitted(entry, log.latestEpoch()));
    }

    /**
     * Truncates the log, unless that would remove committed records without a reason that I6
     * accepts.
     */
    private Next truncate(long offset) {
        offered = Optional.empty();
        if (offset < log.highWatermark() && !state.mayTruncateCommitted(entry, log.latestEpoch())) {
            contradict(offset);
            return pause();
        }
        boolean outOfIsrAndElr = state.mayTruncateDamage(entry, log.latestEpoch());
        try {
            long before = log.logEndOffset();
            long end =
                    log.truncateTo(
                            offset,
                            outOfIsrAndElr
                                    ? TruncationReason.OUT_OF_ISR_AND_ELR
                                    : TruncationReason.DIVERGENCE);
            restoration.onDiverged(end);
            log.limitTombstoneHorizon(); // the offsets from here on get other records (P22)
            LOG.info(
                    "{}: truncated the log from offset {} to {}, where it diverged from the leader"
                            + " of epoch {}",
                    partition(),
                    before,
                    end,
                    leaderEpoch);
            return Next.OPEN;
        } catch (IOException e) {
            LOG.warn("{}: could not truncate the log to offset {}", partition(), offset, e);
            return pause();
        }
    }

    /**
     * Reports that the leader lacks committed records (I6): to the controllers, and through their
     * metadata to the leader. Until that is settled this replica keeps its records.
     */
    private void contradict(long offset) {
        if (!contradicted) {
            contradicted = true;
            LOG.error(
                    "{}: the leader, broker {}, lacks committed records from offset {} on. This"
                            + " broker has committed records up to offset {} and keeps them. The"
                            + " leader's disk was probably set back to an earlier state",
                    partition(),
                    leaderId,
                    offset,
                    log.highWatermark());
        }
        ReplicaFault recorded =
                entry.replicaOn(environment.brokerId())
                        .map(ReplicaEntry::fault)
                        .orElse(ReplicaFault.NONE);
        if (recorded == ReplicaFault.NONE && log.damage().isEmpty()) {
            environment
                    .faults()
                    .reported(
                            new ReplicaFaults.Report(
                                    partition(),
                                    leaderEpoch,
                                    ReplicaFault.CONTRADICTS,
                                    log.latestEpoch(),
                                    log.logEndOffset()));
        }
    }

    @Override
    public Next restart(long subscription, RestartPoint from) {
        return change(() -> beginAgain(subscription, from)).orElse(Next.FOLLOW);
    }

    private Next beginAgain(long subscription, RestartPoint from) {
        if (!state.isCurrent(subscription)) {
            return Next.FOLLOW;
        }
        offered = Optional.empty();
        if (lacksCommittedRecords(from)) {
            contradict(from.offset());
            return pause();
        }
        if (!state.mayDrop(entry) && !losesNothingCommitted(from) && !isInStore(from)) {
            LOG.warn(
                    "{}: this replica has to delete its log and copy the leader's. Waiting"
                            + " until the controller has removed it from the ISR and the ELR",
                    partition());
            return pause();
        }
        try {
            if (isInRepair()) {
                log.kept()
                        .restartAt(
                                from,
                                leaderEpoch,
                                entry.hasDamagedLeader() || entry.loss().isPresent());
                restoration.onRestarted();
            } else {
                log.restartAt(from);
            }
            LOG.info(
                    "{}: deleted the log to copy the leader's from offset {}",
                    partition(),
                    from.offset());
            return Next.OPEN;
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "{}: could not delete the log and begin again at offset {}",
                    partition(),
                    from.offset(),
                    e);
            return pause();
        }
    }

    /**
     * Returns whether the leader lacks records that are committed here (I6). That is not so if it
     * deleted them itself, because then its log start or its tombstone horizon is above this log's
     * end.
     */
    private boolean lacksCommittedRecords(RestartPoint from) {
        return !isOvertaken(from)
                && lastEpoch().isPresent()
                && from.offset() < log.highWatermark()
                && !state.mayTruncateCommitted(entry, log.latestEpoch());
    }

    /**
     * Returns whether a replica in the ISR or ELR may begin again at {@code from}. All records that
     * it knows to be committed lie below that offset, where the leader has deleted them.
     */
    private boolean losesNothingCommitted(RestartPoint from) {
        return !isOvertaken(from) && from.offset() >= log.highWatermark() && log.damage().isEmpty();
    }

    /**
     * Returns whether the store has all offsets of this log and those up to {@code from}. Even a
     * member of the ISR or ELR then loses nothing if it begins again there (S8).
     */
    private boolean isInStore(RestartPoint from) {
        if (log.logEndOffset() >= from.offset()) {
            return false;
        }
        Optional<ReplicaTier> tier = reads.tier();
        return tier.isPresent() && from.offset() <= tier.get().state().uploadedEndOffset();
    }

    /**
     * Returns whether this log ends below the point of the restart or below a tombstone horizon, so
     * that it cannot be continued (P16, P22).
     */
    private boolean isOvertaken(RestartPoint from) {
        long horizons = Math.max(from.tombstoneHorizon(), log.tombstoneHorizon());
        return log.logEndOffset() < Math.max(from.offset(), horizons);
    }

    private Next pause() {
        state.paused();
        subscription = state.subscription();
        return Next.PAUSE;
    }

    // Following

    @Override
    public Next append(Run run, ByteBuffer entries) {
        return change(() -> write(run, entries)).orElse(Next.FOLLOW);
    }

    private Next write(Run run, ByteBuffer entries) {
        badEntryOffset = OptionalLong.empty();
        if (!state.takesRun(run.subscription(), run.leaderEpoch())) {
            return Next.FOLLOW;
        }
        if (offered.isPresent()) {
            // The leader has an entry after the offered end, so the two logs diverge there.
            return truncate(offered.get().offset());
        }
        if (isUnfinishedMove() && !log.hasRoomForMove(entries.remaining())) {
            return pause(); // a move must not make this broker refuse the writes of other logs
        }
        FollowerAppendResult result;
        try {
            result = log.appendAsFollower(entries, run.fromOffset(), run.epochBefore());
        } catch (IOException e) {
            LOG.debug("{}: could not append entries", partition(), e);
            return pause();
        }
        if (!(result instanceof FollowerAppendResult.Appended appended)) {
            return refused(run, result);
        }
        if (appended.logEndOffset() >= entry.endOfShortenedLeader().orElse(Long.MAX_VALUE)
                && mayRestore()) {
            // An acknowledgement could make this replica the leader before it has restored the
            // entries that its repair has kept (P19).
            pause();
            return Next.OPEN;
        }
        makeDurable(appended.logEndOffset());
        return Next.FOLLOW;
    }

    private Next refused(Run run, FollowerAppendResult result) {
        if (result instanceof FollowerAppendResult.Diverged) {
            return Next.OPEN;
        }
        if (result instanceof FollowerAppendResult.BadEntry bad) {
            badEntryOffset = OptionalLong.of(run.fromOffset());
            LOG.warn(
                    "{}: broker {} sent a damaged entry at or after offset {}: {}",
                    partition(),
                    leaderId,
                    run.fromOffset(),
                    bad.check());
        } else if (result instanceof FollowerAppendResult.NewerFormat) {
            LOG.error(
                    "{}: broker {} sends entries in a newer format than this broker reads. Upgrade"
                            + " this broker",
                    partition(),
                    leaderId);
        } else if (result instanceof FollowerAppendResult.DiskFull full) {
            environment.faults().directoryFull(partition(), full.message());
        }
        return pause();
    }

    /** Requests an fsync if one is needed. The log's listener calls {@link #onDurable} after it. */
    private void makeDurable(long endOffset) {
        if (endOffset <= log.durableEndOffset()) {
            onDurable();
            return;
        }
        var _ = log.whenDurable(endOffset); // the log reports the result to its listener
    }

    @Override
    public OptionalLong badEntryOffset() {
        synchronized (lock) {
            return badEntryOffset;
        }
    }

    @Override
    public void marks(long subscription, LeaderOffsets marks) {
        long formerStart = log.logStartOffset();
        boolean firstTime = change(() -> takeMarks(subscription, marks)).orElse(false);
        if (change(() -> serve(subscription, marks)).orElse(false)
                || log.logStartOffset() != formerStart) {
            reads.wakeReaders();
        }
        if (firstTime) {
            onCaughtUp.run();
        }
    }

    /** Passes the leader's high watermark on to readers. Returns whether they see a change. */
    private boolean serve(long subscription, LeaderOffsets marks) {
        if (!state.isCurrent(subscription) || !state.isFollowing() || offered.isPresent()) {
            return false;
        }
        OptionalLong end = state.servedEnd(marks.highWatermark(), log.logEndOffset());
        // After an accepted loss, this log may lack a transaction marker that the leader remembers.
        // Its stable offset is then lower, and readers would wait here for longer than there.
        boolean waitsLonger = log.visibility(end.orElse(0)).endOffset() < marks.stableOffset();
        return reads.serveBelow(waitsLonger ? OptionalLong.empty() : end, subscription);
    }

    @Override
    public void unsubscribed(long subscription) {
        reads.onUnsubscribed(subscription);
    }

    @Override
    public long takeServedBytes() {
        return reads.traffic().takeServedBytes();
    }

    /**
     * Adopts the leader's high watermark, tombstone horizon and log start, which are called its
     * marks. Returns whether they show for the first time that this replica has caught up.
     */
    private boolean takeMarks(long subscription, LeaderOffsets marks) {
        if (!state.isCurrent(subscription) || !state.isFollowing()) {
            return false;
        }
        if (Math.max(marks.highWatermark().orElse(0), marks.logStartOffset())
                > offeredEndOffset()) {
            return false; // they cover entries of the leader that this log does not have
        }
        marks.highWatermark().ifPresent(this::highWatermark);
        horizon.onLeaders(marks.tombstoneHorizon());
        advanceLogStart(marks.logStartOffset());
        // A new leader below the min ISR knows no high watermark until this replica has joined
        // the ISR. Then this replica counts as caught up, and the leader checks whether it may
        // join (I8).
        boolean hasAll = log.durableEndOffset() >= marks.highWatermark().orElse(0);
        if (caughtUp || !hasAll) {
            return false;
        }
        caughtUp = true;
        return true;
    }

    private long offeredEndOffset() {
        Optional<OffsetAndEpoch> end = offered;
        return end.isPresent() ? end.get().offset() : Long.MAX_VALUE;
    }

    private void highWatermark(long offset) {
        leaderHighWatermark = offset;
        log.advanceHighWatermark(offset);
    }

    /**
     * Moves the log start up to the leader's, but deletes nothing that is not committed (P16).
     * Everything below the leader's log start was committed, so the high watermark rises first. The
     * leader may not know a high watermark before this replica has joined, and to join the replica
     * needs the log start.
     */
    private void advanceLogStart(long leaders) {
        log.advanceHighWatermark(Math.min(leaders, log.durableEndOffset()));
        long start = Math.min(leaders, log.highWatermark());
        if (start <= log.logStartOffset()) {
            return;
        }
        try {
            log.advanceLogStart(start);
        } catch (IOException e) {
            LOG.warn("{}: could not move the log start to offset {}", partition(), start, e);
        }
    }

    /** Called when more of the log is durable. */
    void onDurable() {
        listeners.tell();
    }

    @Override
    public AcknowledgedState acknowledgedState() {
        // Read this first. If the log is truncated after that, the leader ignores the
        // acknowledgement, because it belongs to an old subscription.
        long number = subscription;
        return new AcknowledgedState(
                number,
                Math.min(log.durableEndOffset(), offeredEndOffset()),
                log.logStartOffset(),
                log.compactedEndOffset(),
                reads.hadReader());
    }

    @Override
    public ListenerRegistration subscribe(Runnable action) {
        return listeners.subscribe(action);
    }
}
