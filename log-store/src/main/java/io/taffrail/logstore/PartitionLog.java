// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.idempotency.LogKeys;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.logstore.recovery.ProducerRecovery;
import io.taffrail.logstore.recovery.RecoveredLog;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentSummary;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogDowntime;
import io.taffrail.model.LogPosition;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.BatchCodec;
import io.taffrail.model.batch.BatchValidator;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.MirrorSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Log of one partition on one replica's disk, and the entry point to this module.
 *
 * <p><b>Offsets.</b> An append is written at once, and becomes durable and committed later. A busy
 * log with {@code flush=commit} may look like this:
 *
 * <pre>
 * 100  log start       first offset that can be read; it may lie inside a segment
 * 140  recovery point  the file "checkpoint" says that the segments are forced below this
 * 170  forced end      the last round of fsync forced the segments below this
 * 180  high watermark  records below this are committed, and consumers may read them
 * 190  durable end     records 170 to 189 are not forced, but their copies in the journal are
 * 200  log end         records 190 to 199 may be only in the page cache
 * </pre>
 *
 * <p>After a power failure, the segments still have the records below 170, and the replay of the
 * journal writes 170 to 189 back. Recovery then scans the segments that end above 140. Records from
 * 190 on may be gone, which is safe because this replica has not acknowledged them.
 *
 * <p><b>Invariants.</b> Log start ≤ high watermark ≤ log end, and log start ≤ forced end ≤ durable
 * end ≤ log end. The high watermark and the durable end have no fixed order, because replication
 * moves one and this disk moves the other. {@link #checkInvariants} checks this, and names the
 * exceptions.
 *
 * <p><b>Threads.</b> Thread-safe. Changes take one lock. They hold it during an fsync only if the
 * method's comment says that it blocks. Reads take no lock. Threads that call this class must not
 * be interrupted, because that would close files under other threads ({@link
 * io.taffrail.logstore.files.NioFileSystem}).
 *
 * <p><b>Errors.</b> Expected errors are return values. After an I/O error the log reports it to the
 * {@link LogListener}, and every later change throws {@link LogFailedException}, because a failed
 * write or fsync must never be retried (P18). Reads still work. A log that was found damaged when
 * it was opened rejects changes too, until it is truncated or restarted. A full disk or a lack of
 * file descriptors is not such an I/O error: the call returns it, or throws a {@link
 * io.taffrail.logstore.files.ResourceExhaustedException}, and may be repeated.
 */
public final class PartitionLog implements AutoCloseable {
    private final LogEnvironment environment;
    private final FencedFiles fence;
    private final DescriptorWaitingFiles files;
    private final SegmentContext context;
    private volatile LogConfig config;
    private volatile BatchValidator validator;
    private final RecoveryReport recoveryReport;
    private final LogReader reader;
    private final LogTimeSearch timeSearch;
    private final LogScrubbing scrubbing;
    private final OpenLogSlices slices;
    private final LogDowntime downtime;
    private final LogDurability durability;
    private final Optional<LogTail> tail;

    /** Held while the settings change, so that two callers cannot leave a mix of theirs. */
    private final Object reconfiguring = new Object();

    /**
     * Holds the lock for all changes to the fields below. Their classes say what may be read
     * without it.
     */
    private final LogGuard guard;

    /** What the log claims about itself in its small files, such as the recovery point. */
    private final DurableLogState claims;

    private final LogSegments segments;

    /**
     * First offset of each leader epoch.
     *
     * <p>Invariant: between changes, no epoch begins above the log end. If the active segment has
     * entries, the latest epoch is that of the last one.
     */
    private final LeaderEpochs epochs;

    private final LogWriter writer;
    private final AbortIndex aborts;
    private final KeptEntries kept;
    private final LogCheckpoints checkpoints;
    private final LogChanges changes;
    private final LogStart start;
    private final LogTruncation truncation;
    private final CompactableLog compactable;
    private final CompactionNeed compactionNeed = new CompactionNeed(this);
    private final AtomicReference<LogPin> pin = new AtomicReference<>(); // null if there is none

    /**
     * Whether the controller knows of a suspicion of lost records whose file must still be deleted.
     */
    private volatile boolean suspicionReported;

    /**
     * Opens the log in {@code directory} and recovers it, or creates an empty log there.
     *
     * @param cleanEndOffset log end in the mark of the last clean shutdown, if there is a valid one
     *     (P3)
     * @throws io.taffrail.logstore.recovery.NewerFormatException if it holds entries in a newer
     *     format
     * @throws IOException if the directory belongs to another partition, needs the replay of a
     *     journal, or cannot be read or written
     */
    public static PartitionLog open(
            LogEnvironment environment,
            Path directory,
            TopicPartition partition,
            LogConfig config,
            OptionalLong cleanEndOffset)
            throws IOException {
        RecoveredDirectory opened =
                RecoveredDirectory.open(environment, directory, partition, config, cleanEndOffset);
        PartitionLog log = new PartitionLog(environment, config, opened);
        log.aborts.update();
        if (opened.log().checkpoint().dependsOnJournal()) {
            log.durability.continueInJournal();
        }
        return log;
    }

    private PartitionLog(LogEnvironment environment, LogConfig config, RecoveredDirectory opened) {
        RecoveredLog recovered = opened.log();
        this.environment = environment;
        this.fence = opened.fence();
        this.files = opened.files();
        this.context = opened.context();
        this.config = config;
        this.validator = new BatchValidator(config.batchLimits());
        this.recoveryReport = recovered.report();
        this.claims =
                new DurableLogState(
                        context,
                        recovered.checkpoint(),
                        recovered.fsyncedEnd(),
                        recovered.epochs(),
                        recovered.report().logEndOffset(),
                        environment.clock().wallMs());
        this.segments = new LogSegments(context, recovered.segments(), opened.keys());
        this.epochs = recovered.epochs();
        this.tail = environment.tail().map(buffer -> new LogTail(buffer, claims::highWatermark));
        this.durability =
                new LogDurability(this, environment, segments, claims, new DurabilityOwner());
        this.writer =
                new LogWriter(
                        environment,
                        config,
                        context.directory(),
                        context.partition().topic().equals(TopicEntry.GROUPS),
                        segments,
                        epochs,
                        recovered.producers(),
                        tail,
                        durability::copyToJournal);
        this.aborts = new AbortIndex(this, writer);
        this.kept = new KeptEntries(this, opened.names());
        this.downtime = downtimeBefore(environment.clock().wallMs(), recovered.segments());
        this.slices = new OpenLogSlices(environment.clock(), this::findsDamage, this::reportUse);
        this.reader = new LogReader(this, context, slices);
        this.timeSearch = new LogTimeSearch(this, context, reader);
        this.scrubbing = new LogScrubbing(this, reader);
        this.guard =
                new LogGuard(
                        context.directory(),
                        files,
                        durability.rounds(),
                        recovered.report().damage(),
                        environment.clock(),
                        new ChangeOutcome());
        this.checkpoints =
                new LogCheckpoints(guard, files, durability.rounds(), segments, claims, tail);
        this.changes = new LogChanges(this, guard, segments, durability, aborts);
        this.start =
                new LogStart(
                        this, files, guard, changes, segments, claims, epochs, writer, durability);
        this.truncation =
                new LogTruncation(
                        this,
                        files,
                        environment.reserve(),
                        guard,
                        segments,
                        claims,
                        epochs,
                        writer,
                        durability,
                        aborts,
                        tail);
        this.compactable =
                new CompactableLog(
                        this,
                        guard,
                        changes,
                        segments,
                        writer,
                        claims,
                        epochs,
                        durability.rounds());
    }

    // State

    public TopicPartition partition() {
        return context.partition();
    }

    public Path directory() {
        return context.directory();
    }

    public LogConfig config() {
        return config;
    }

    /**
     * Applies changed settings from the next call on. Existing files stay as they were written.
     *
     * @throws IllegalArgumentException if {@code timestamp} or the index interval differs from the
     *     settings that the log was opened with
     */
    public void reconfigure(LogConfig changed) {
        if (changed.timestampType() != context.timestampType()
                || changed.indexIntervalBytes() != context.indexIntervalBytes()) {
            throw new IllegalArgumentException(
                    "cannot change timestamp or index interval, because the indexes of "
                            + partition()
                            + " depend on them: "
                            + changed);
        }
        synchronized (reconfiguring) { // not the lock, which a write that hangs may hold
            config = changed;
            validator = new BatchValidator(changed.batchLimits());
            writer.reconfigure(changed);
            keys().reconfigure(changed.idempotencyWindow());
        }
        reportChange();
    }

    /** Returns what recovery found when the log was opened. */
    public RecoveryReport recoveryReport() {
        return recoveryReport;
    }

    /**
     * Called when the controller knows that this log was suspect. Until then, each opening reports
     * it again (P17). Does not block: {@link #noteHighWatermark} or {@link #close} stores it.
     */
    public void suspicionReported() {
        suspicionReported = true;
        reportChange();
    }

    private void clearReportedSuspicion() throws IOException {
        if (suspicionReported) {
            LossSuspicion.clear(files, directory());
            suspicionReported = false;
        }
    }

    /** Returns the first offset that can be read. */
    public long logStartOffset() {
        return claims.logStartOffset();
    }

    /** Returns the offset that the next record will get. */
    public long logEndOffset() {
        return segments.endOffset();
    }

    /**
     * Returns the offset below which this replica may acknowledge all records. With {@code
     * flush=commit} they were forced, in their segments or in the journal. With {@code flush=os}
     * this is the log end.
     */
    public long durableEndOffset() {
        return durability.endOffset();
    }

    /**
     * Returns the high watermark: all records below it are committed. It comes from {@link
     * #advanceHighWatermark} or, after opening, from the disk.
     */
    public long highWatermark() {
        return claims.highWatermark();
    }

    /**
     * Returns the tombstone horizon. Any tombstone below it may have been dropped from this log
     * (P22).
     */
    public long tombstoneHorizon() {
        return claims.tombstoneHorizon();
    }

    /**
     * Returns a time before which all records below {@code offset} were sent, or empty if this log
     * has not deleted them all (P16).
     */
    public OptionalLong deletedBeforeMs(long offset) {
        return offset <= logStartOffset()
                ? OptionalLong.of(claims.deletedBeforeMs())
                : OptionalLong.empty();
    }

    /**
     * Returns the ranges that cannot be served. They were found when the log was opened, or later.
     */
    public List<DamagedRange> damage() {
        return guard.damage();
    }

    /** Returns the entries that repairs have taken out of this log. */
    public KeptEntries kept() {
        return kept;
    }

    /** Returns the size of all entries. */
    public long sizeBytes() {
        return segments.current().stream().mapToLong(segment -> segment.summary().logBytes()).sum();
    }

    /**
     * Returns the approximate size of the entries from {@code offset} on. Assumes that all records
     * in a segment have the same size.
     */
    public long sizeBytesFrom(long offset) {
        long bytes = 0;
        for (Segment segment : segments.current()) {
            long records = Math.max(1, segment.endOffset() - segment.baseOffset());
            long above = segment.endOffset() - Math.max(offset, segment.baseOffset());
            double share = (double) Math.max(0, above) / records;
            bytes += Math.round(segment.summary().logBytes() * share);
        }
        return bytes;
    }

    public int segmentCount() {
        return segments.current().size();
    }

    /**
     * Returns the newest leader epoch of this log, even if its entries were deleted by retention.
     * Empty if nothing was ever appended.
     */
    public OptionalInt latestEpoch() {
        return epochs.latest();
    }

    /** Returns the leader epoch of the entry that holds {@code offset}. */
    public OptionalInt epochOf(long offset) {
        return epochs.epochOf(offset);
    }

    /**
     * Returns the largest leader epoch of this log that is at or below {@code epoch}, and the
     * offset where it ended (KIP-279).
     */
    public Optional<OffsetAndEpoch> endOfEpoch(int epoch) {
        return epochs.endOf(epoch, logEndOffset());
    }

    /** Returns a copy of the first offset of each leader epoch. */
    public NavigableMap<Integer, Long> epochStarts() {
        return epochs.startOffsets();
    }

    /**
     * Checks that the offsets, segments and leader epochs of this log agree with each other.
     * Simulations call it after every step. It uses only memory and changes nothing. Any thread may
     * call it at any time, also after closing.
     *
     * <p>It checks nothing while a change holds the lock. It checks less in a log that has failed,
     * because the change may have stopped halfway, and in one that was opened with damage and is
     * not repaired yet, because that may end below its log start.
     *
     * @throws io.taffrail.model.BrokenInvariantException if they do not agree, which is a bug
     */
    public void checkInvariants() {
        if (!guard.tryLockBetweenChanges()) {
            return;
        }
        try {
            segments.checkInvariants();
            claims.checkInvariants();
            if (guard.isIntact()) {
                segments.checkCoverage(logStartOffset());
                claims.checkAgainst(logEndOffset(), durability.rounds());
                durability.checkInvariants();
                checkEpochs();
            }
        } finally {
            guard.unlock();
        }
    }

    private void checkEpochs() {
        OptionalInt latest = latestEpoch();
        check(
                latest.equals(epochOf(logEndOffset())),
                "leader epoch %d begins above the log end %d",
                latest.orElse(-1),
                logEndOffset());
        SegmentSummary active = segments.active().summary();
        check(
                active.entries() == 0 || latest.equals(OptionalInt.of(active.lastEpoch())),
                "latest leader epoch %d != epoch of the last entry %d",
                latest.orElse(-1),
                active.lastEpoch());
    }

    // Appending

    /**
     * Appends batches from a producer. Checks them, gives them offsets, epoch and time, and writes
     * them with one write. Returns one result for each batch, in order, up to the first rejected
     * batch. Later batches are not examined. Does not wait until the records are durable.
     *
     * @param expectedBaseOffset offset that the first batch must get, otherwise it is rejected;
     *     duplicates are recognised before this check (P23)
     */
    public List<AppendResult> appendAsLeader(
            List<ProducedBatch> batches, int leaderEpoch, OptionalLong expectedBaseOffset)
            throws IOException {
        return checkAsLeader(batches, leaderEpoch, expectedBaseOffset, Integer.MAX_VALUE).write();
    }

    /** Batches from a producer that are checked, but not yet in the log. */
    public interface CheckedAppend {
        /** Appends the batches. Call this once, on any thread. */
        List<AppendResult> write() throws IOException;
    }

    /**
     * Does the part of {@link #appendAsLeader(List, int, OptionalLong)} that needs neither the lock
     * nor the disk, and returns the rest.
     *
     * @param maxDecompressedBytes limit for the records of a batch, in addition to that of the
     *     settings
     */
    public CheckedAppend checkAsLeader(
            List<ProducedBatch> batches,
            int leaderEpoch,
            OptionalLong expectedBaseOffset,
            int maxDecompressedBytes) {
        return checkAsLeader(
                batches, leaderEpoch, Optional.empty(), expectedBaseOffset, maxDecompressedBytes);
    }

    /**
     * Does the same for a leader whose topic may be a mirror. A mirror takes only batches with a
     * {@link ProducedBatch#origin} in its source, and other logs take none.
     */
    public CheckedAppend checkAsLeader(
            List<ProducedBatch> batches,
            int leaderEpoch,
            Optional<MirrorSource> mirrorOf,
            OptionalLong expectedBaseOffset,
            int maxDecompressedBytes) {
        LeaderAppend append =
                new LeaderAppend(context.partition(), leaderEpoch, mirrorOf, environment.clock());
        boolean areCopies = !batches.isEmpty() && batches.getFirst().origin().isPresent();
        BatchValidator rules = areCopies ? new BatchValidator(LogConfig.COPY_LIMITS) : validator;
        append.validate(batches, rules.decompressingAtMost(maxDecompressedBytes), config());
        return () -> write(append, expectedBaseOffset);
    }

    private List<AppendResult> write(LeaderAppend append, OptionalLong expectedBaseOffset)
            throws IOException {
        while (true) {
            List<AppendResult> results =
                    changes.run(() -> writer.append(append, expectedBaseOffset));
            if (!append.hasUncheckedRetries()) {
                return results;
            }
            append.checkRetries(this); // may read the disk, so not under the lock
        }
    }

    /** Appends one batch at the log end. */
    public AppendResult appendAsLeader(ProducedBatch batch, int leaderEpoch) throws IOException {
        return appendAsLeader(List.of(batch), leaderEpoch, OptionalLong.empty()).get(0);
    }

    /**
     * Returns whether a new replica may copy {@code bytes} and leave room for other logs. Blocks.
     */
    public boolean hasRoomForMove(long bytes) {
        return environment.reserve().hasRoomForMove(bytes);
    }

    /**
     * Appends entries from the leader, byte for byte, if they continue this log and none is
     * damaged. Does not wait until they are durable.
     *
     * @param from offset where the entries begin in the leader's log; must be this log's end
     * @param epochBefore leader epoch of the leader's entry before {@code from}, if there is one
     */
    public FollowerAppendResult appendAsFollower(
            ByteBuffer entries, long from, OptionalInt epochBefore) throws IOException {
        FollowerAppend append = new FollowerAppend(context.partition(), entries);
        Optional<FollowerAppendResult> refused = append.check(from);
        if (refused.isPresent()) {
            return refused.get();
        }
        return changes.run(() -> writer.append(append, from, epochBefore));
    }

    /**
     * Returns the end of this log, with the source's leader epoch if the last entry is a copy that
     * has one (M3). No append may run meanwhile. Blocks.
     */
    public LogPosition endOfCopy() throws IOException {
        long endOffset = logEndOffset();
        return new LogPosition(endOffset, reader.sourceEpochBefore(endOffset));
    }

    /** Returns the time before an opening in which the cluster may have been switched off. */
    private static LogDowntime downtimeBefore(long openedMs, List<Segment> segments) {
        return new LogDowntime(SegmentRetention.lastAppendMs(segments).orElse(openedMs), openedMs);
    }

    /** Returns the time of the newest append, or empty if the log has no entries. */
    public OptionalLong lastAppendMs() {
        return SegmentRetention.lastAppendMs(segments.current());
    }

    /** Closes the active segment if it is older than {@code segment.ms}. Call this regularly. */
    public void rollIfTooOld() throws IOException {
        changes.runInUpkeep(writer::rollIfTooOld);
    }

    /**
     * Forgets producers that have appended nothing for 7 days (P23). Call this regularly.
     *
     * @param nowMs time from {@link RetentionClock}
     */
    public void expireProducers(long nowMs) {
        writer.producers().expire(nowMs);
    }

    /** Forgets the idempotency keys whose window has ended (D3). Call this regularly. */
    public void expireKeys() throws IOException {
        if (keys().expireAt(environment.clock().wallMs())) {
            changes.runInUpkeep(keys()::deleteExpiredFiles);
        }
    }

    /**
     * Returns the time at which to judge whether clients have had {@code age} to read a tombstone
     * or retry a batch. Leaves out the time between the last append and the opening of this log.
     */
    public long timeForExpiry(RetentionClock clock, Duration age) {
        return downtime.leaveOut(clock.nowMs(age), age);
    }

    /**
     * Returns the time of the system clock before which {@link #rollIfTooOld}, {@link
     * #expireProducers}, {@link #expireKeys} and {@link #retain} have nothing to do, unless the log
     * changes or the clock goes back. {@link Long#MAX_VALUE} means never.
     *
     * @param retains whether the caller calls {@link #retain}
     */
    public long nextExpiryMs(boolean retains) {
        long dueMs =
                Math.min(
                        Math.min(writer.producers().nextExpiryMs(), keys().nextExpiryMs()),
                        writer.nextRollMs());
        return retains
                ? Math.min(dueMs, SegmentRetention.nextDeletionMs(config, segments.current()))
                : dueMs;
    }

    // Transactions

    /**
     * Returns what readers of committed records may see while the high watermark is {@code
     * highWatermark}. It ends at the stable offset (T10). Never waits for the disk.
     */
    public Visibility visibility(long highWatermark) {
        return aborts.visibility(highWatermark);
    }

    long stableOffset() {
        return visibility(highWatermark()).endOffset();
    }

    /** Returns the transactions that have batches here and no marker, the oldest first. */
    public List<OpenTransactionPart> openTransactions() {
        return writer.producers().transactions().open();
    }

    public boolean hasOpenTransactions() {
        return writer.producers().transactions().openCount() > 0;
    }

    public Optional<OpenTransactionPart> openTransaction(TransactionId id) {
        return writer.producers().transactions().find(id);
    }

    /**
     * Appends the marker of a transaction, also if it is not open here (T7). The marker commits
     * {@code share} and aborts the rest. It aborts everything if the open batches are not those of
     * {@code share}, as after an unclean election.
     */
    public AppendResult appendMarker(TransactionId id, ConfirmedShare share, int leaderEpoch)
            throws IOException {
        return appendMarker(() -> MarkerChoice.forShare(this, id, share), leaderEpoch);
    }

    /**
     * Commits or aborts the open batches of a staged writer, if they still begin at {@code
     * firstOffset}. Otherwise appends a marker that ends no transaction. The caller can still wait
     * for that marker to be committed, which proves that this replica is the current leader (K4).
     */
    public AppendResult appendStagedMarker(
            long writerId, OptionalLong firstOffset, boolean commits, int leaderEpoch)
            throws IOException {
        return appendMarker(
                () -> MarkerChoice.forStaged(this, writerId, firstOffset, commits), leaderEpoch);
    }

    /** Chooses the marker under the lock, because it depends on the open batches. */
    private AppendResult appendMarker(Supplier<ProducedBatch> marker, int leaderEpoch)
            throws IOException {
        LeaderAppend append =
                new LeaderAppend(
                        context.partition(), leaderEpoch, Optional.empty(), environment.clock());
        return changes.run(() -> {
            append.mark(marker.get());
            return writer.append(append, OptionalLong.empty()).get(0);
        });
    }

    // Durability

    /**
     * Returns a future that completes when this replica may acknowledge everything below {@code
     * endOffset}. It fails if the log fails, or if the log ends below {@code endOffset} because it
     * was truncated.
     */
    public CompletableFuture<Void> whenDurable(long endOffset) {
        return durability.whenDurable(endOffset);
    }

    /**
     * Waits until this replica may acknowledge everything below {@code endOffset}. If no other
     * thread runs an fsync, the calling thread does.
     */
    public void awaitDurable(long endOffset) throws IOException {
        durability.awaitDurable(endOffset);
    }

    /** Forces all segments, even with {@code flush=os} or copies in the journal. Blocks. */
    public void flush() throws IOException {
        durability.force(logEndOffset());
    }

    /**
     * Forces the log if the journal may have copies of its entries, even if the topic has changed
     * to {@code flush=os}. Call this before {@link #abandon} if the process keeps running, because
     * the journal keeps its contents while a log needs them (P25). Blocks.
     */
    public void flushIfJournaled() throws IOException {
        if (durability.isJournaled()) {
            flush();
        }
    }

    private void reportUse() {
        environment.listener().used(this);
    }

    /** Tells the checkpoints and the listener that the log has changed. */
    void reportChange() {
        checkpoints.changed();
        listener().changed(this);
    }

    /**
     * Returns the listener, or none after closing: it may belong to a newer log of the partition by
     * then.
     */
    private LogListener listener() {
        return isClosed() ? LogListener.NONE : environment.listener();
    }

    private final class DurabilityOwner implements LogDurability.Owner {
        @Override
        public LogGuard guard() {
            return guard;
        }

        @Override
        public LogCheckpoints checkpoints() {
            return checkpoints;
        }

        @Override
        public void onDurable() {
            listener().durableEndAdvanced(PartitionLog.this, durableEndOffset());
        }

        @Override
        public void onChanged() {
            reportChange();
        }
    }

    /**
     * Stores how far the log is durable and committed. If the log got no records since the last
     * checkpoint, this also forces it, even with {@code flush=os}, and releases its files until it
     * is used again. So an idle log holds no file descriptor. Blocks, but not for a file
     * descriptor, because perhaps only the checkpoint of another log can release one.
     */
    public void checkpoint() throws IOException {
        checkpoints.storeOrRest();
    }

    /** Returns the steps of {@link #checkpoint}, for callers that choose between them. */
    public LogCheckpoints checkpoints() {
        return checkpoints;
    }

    /** Returns whether a write or an fsync is running, or records wait for one. Takes no lock. */
    public boolean waitsForDisk() {
        return guard.isChanging() || durability.isForcing() || durableEndOffset() < logEndOffset();
    }

    /**
     * Reports a write or an fsync that has been running for at least {@code threshold} to the
     * listener (P10). Call this regularly. Takes no lock, because the operation that hangs may hold
     * it.
     */
    public void reportSlowIo(Duration threshold) {
        Duration longest =
                Collections.max(List.of(guard.changeDuration(), durability.outstanding()));
        if (longest.compareTo(threshold) >= 0) {
            listener().ioSlow(this, longest);
        }
    }

    // Reading

    /**
     * Reads whole entries, beginning with the one that holds {@code fromOffset}. Returns as many as
     * lie below {@code endOffset} and fit into {@code maxBytes}, but at least one if there is one.
     * The slice is empty if there is no entry yet. The caller must close it.
     */
    public LogReadResult read(long fromOffset, long endOffset, int maxBytes) throws IOException {
        return reader.read(fromOffset, endOffset, maxBytes);
    }

    /**
     * Returns small appends from memory, if one began at {@code fromOffset} and is still there: as
     * many as lie below {@code endOffset} and fit into {@code maxBytes}. Otherwise the caller must
     * {@link #read}. Never waits for the disk.
     */
    public Optional<RecentEntries> readRecent(long fromOffset, long endOffset, int maxBytes) {
        return readRecent(fromOffset, endOffset, maxBytes, ByteBuffer::allocate);
    }

    /**
     * Reads like {@link #readRecent(long, long, int)}, into memory of the caller.
     *
     * @param memory returns a buffer with so many bytes remaining. Called at most once
     */
    public Optional<RecentEntries> readRecent(
            long fromOffset, long endOffset, int maxBytes, IntFunction<ByteBuffer> memory) {
        if (fromOffset < aborts.memoryStartOffset() || !damage().isEmpty() || tail.isEmpty()) {
            return Optional.empty();
        }
        return tail.get().read(fromOffset, endOffset, maxBytes, memory);
    }

    /**
     * Reads like {@link #read}, but verifies every byte. Used to send entries to followers, so that
     * damage does not spread (P19).
     */
    public LogReadResult readVerified(long fromOffset, long endOffset, int maxBytes)
            throws IOException {
        return reader.readVerified(fromOffset, endOffset, maxBytes);
    }

    /**
     * Returns the first record below {@code endOffset} with a timestamp of at least {@code
     * timestampMs}, or empty if there is none.
     */
    public Optional<TimedOffset> offsetOfTime(long timestampMs, long endOffset) throws IOException {
        return offsetOfTime(timestampMs, Visibility.allBelow(endOffset));
    }

    /** Returns the first visible record with a timestamp of at least {@code timestampMs}. */
    public Optional<TimedOffset> offsetOfTime(long timestampMs, Visibility visible)
            throws IOException {
        return AbortIndex.reading(() -> timeSearch.offsetOfTime(timestampMs, visible));
    }

    /**
     * Returns the first visible record with the highest timestamp, or empty if no record is
     * visible.
     */
    public Optional<TimedOffset> offsetOfHighestTime(Visibility visible) throws IOException {
        return AbortIndex.reading(() -> timeSearch.offsetOfHighestTime(visible));
    }

    /**
     * Verifies about {@code maxBytes} of durable entries, beginning at {@code fromOffset}. Returns
     * the offset for the next call, which is the log start after the last entry. Reports damage,
     * which is then no longer served. Data in the page cache is checked there and not on the disk.
     */
    public long scrub(long fromOffset, int maxBytes) throws IOException {
        return scrubbing.scrub(fromOffset, Math.min(durableEndOffset(), logEndOffset()), maxBytes);
    }

    /**
     * Closes slices that their readers have not used for {@code idle}. Returns the number of slices
     * closed.
     */
    public int revokeIdleSlices(Duration idle) {
        return slices.revokeIdle(idle.toNanos());
    }

    /** Returns the number of open slices. */
    public int openSlices() {
        return slices.count();
    }

    List<Segment> segments() {
        return segments.current();
    }

    /**
     * Waits until a change of the segment list in progress has ended. {@link LogReader} then
     * searches again.
     */
    void awaitChange() {
        guard.lock();
        try {
            // the lock is free, so the change has ended
        } finally {
            guard.unlock();
        }
    }

    /**
     * Adds damage that was found after opening, so that it is no longer served, and reports it to
     * the listener.
     */
    void foundDamage(DamagedRange found) {
        if (guard.addDamage(found)) {
            listener().damageFound(this, found);
        }
    }

    void foundDamage(DamagedEntryException met) throws IOException {
        reader.foundDamage(met);
    }

    private boolean findsDamage(LogSlice slice) throws IOException {
        return reader.findsDamage(slice);
    }

    /** Returns the decompressed records of an entry. */
    ByteBuffer plainRecords(ByteBuffer entry, int at) throws IOException {
        return BatchCodec.recordsOf(entry, at, LogConfig.MAX_DECOMPRESSED_BYTES);
    }

    // High watermark, log start and log end

    /**
     * Raises the high watermark to {@code offset}, or to the log end if that is lower. Never lowers
     * it. Waits for a truncation, but for no other change.
     */
    public void advanceHighWatermark(long offset) {
        long before = highWatermark();
        truncation.raiseHighWatermark(offset);
        if (highWatermark() != before) {
            reportChange();
        }
    }

    /**
     * Writes the high watermark to disk if it has risen, so that the next opening knows it even
     * after {@code kill -9}. Costs one small write and forces nothing, except once after {@link
     * #suspicionReported}. Call this about once a second.
     */
    public void noteHighWatermark() throws IOException {
        if (suspicionReported) {
            changes.runInUpkeep(this::clearReportedSuspicion);
        }
        if (claims.hasUnnotedHighWatermark()) {
            changes.runInUpkeep(() -> claims.noteHighWatermark(durableEndOffset()));
        }
    }

    /**
     * Moves the log start, after DeleteRecords at the leader, or because the leader has moved its
     * own (P16). Deletes segments that lie wholly below it. Durable when it returns. Blocks.
     *
     * @throws IllegalArgumentException if {@code offset} is above the high watermark
     */
    public void advanceLogStart(long offset) throws IOException {
        start.advanceTo(offset);
    }

    /**
     * Applies {@code retention.ms} and {@code retention.bytes} at the leader (P16). Moves the log
     * start past whole segments below the stable offset that are too old or exceed the size limit.
     * Blocks, but not for a file descriptor: if none is left, a later call does the work.
     *
     * @param nowMs time from {@link RetentionClock}
     */
    public void retain(long nowMs) throws IOException {
        retain(nowMs, Long.MAX_VALUE);
    }

    /** Returns the log start that {@link #retain(long, long)} would choose. */
    public long startAfterRetention(long nowMs, long heldOffset) {
        return SegmentRetention.newLogStart(
                config, segments.current(), logStartOffset(), stableOffset(), nowMs, heldOffset);
    }

    /** Like {@link #retain(long)}, but age deletes nothing from {@code heldOffset} on. */
    public void retain(long nowMs, long heldOffset) throws IOException {
        start.retain(nowMs, heldOffset);
    }

    /**
     * Truncates the log at {@code offset}, or at the start of the entry that holds it. Returns the
     * new log end. Durable when it returns (P20). Blocks, and waits for a running round of fsync.
     *
     * <p>If the new end is below {@link #compactedEndOffset}, the producer state may be older than
     * the new end: compaction may have removed batches because it kept a later batch of the same
     * producer, which is now truncated. The caller must then restart the replica with {@link
     * #restartAt}.
     *
     * @throws IllegalArgumentException if the new end would be below the log start or, unless
     *     {@code reason} allows that, below the high watermark (I6)
     */
    public long truncateTo(long offset, TruncationReason reason) throws IOException {
        return truncateTo(offset, reason, LogSegments.Rescue.NONE);
    }

    long truncateTo(long offset, TruncationReason reason, LogSegments.Rescue rescue)
            throws IOException {
        return truncation.truncateTo(offset, reason, rescue);
    }

    /**
     * Returns where {@link #truncateTo} would end the log: at {@code offset}, at the start of the
     * entry that holds it, or at the start of damage on the way there. If the result is below the
     * log start, the log cannot be truncated there. Blocks.
     */
    public long endIfTruncated(long offset) throws IOException {
        return segments.endIfTruncated(Math.min(offset, logEndOffset()));
    }

    /**
     * Deletes all entries and restarts the log at a point that the leader chose. Durable when it
     * returns. Blocks. Only for a replica whose entries no other replica needs, in one of these
     * cases:
     *
     * <ul>
     *   <li>its log ends below the leader's log start;
     *   <li>its log ends below the leader's tombstone horizon (P22);
     *   <li>it refills a side directory (P19);
     *   <li>its log does not continue the records in the object store (S8).
     * </ul>
     *
     * @throws IllegalArgumentException if the producer state from the leader cannot be read
     */
    public void restartAt(RestartPoint leader) throws IOException {
        restartAt(leader, LogSegments.Rescue.NONE);
    }

    void restartAt(RestartPoint leader, LogSegments.Rescue rescue) throws IOException {
        truncation.restartAt(leader, rescue);
    }

    /**
     * Returns the point where a replica without entries begins to copy this log. {@link
     * #readVerified} serves that offset, even if it is below the log start.
     */
    public RestartPoint restartPoint() throws IOException {
        guard.lock(); // otherwise retention could delete the entries during this
        try {
            long offset = reader.firstReadableOffset();
            ProducerStates then = ProducerRecovery.asOf(offset, context, segments.current());
            return new RestartPoint(
                    offset,
                    ProducerSnapshot.encodeForRestart(then, offset),
                    keys().slots(0, offset),
                    tombstoneHorizon(),
                    deletedBeforeMs(logStartOffset()));
        } catch (DamagedEntryException e) {
            reader.foundDamage(e);
            throw e;
        } finally {
            guard.unlock();
        }
    }

    // Compaction

    /** Returns the offset below which everything was compacted. */
    public long compactedEndOffset() {
        return claims.compactedEndOffset();
    }

    /**
     * Takes over the tombstone horizon of the leader, if it is higher and this log was compacted up
     * to there (P22). Durable when it returns. Blocks.
     */
    public void adoptTombstoneHorizon(long offset) throws IOException {
        changes.run(() -> {
            if (offset <= compactedEndOffset()) {
                claims.raiseTombstoneHorizon(offset);
            }
        });
    }

    /**
     * Lowers the tombstone horizon to the log end, if it is above. An unfinished copy can then
     * continue only from a leader that has all tombstones from there on (P22). Durable when it
     * returns. Blocks.
     */
    public void limitTombstoneHorizon() throws IOException {
        if (tombstoneHorizon() > logEndOffset()) {
            truncation.limitTombstoneHorizon();
        }
    }

    /** Returns the object that knows when a {@link LogCompactor} has work in this log. */
    public CompactionNeed compactionNeed() {
        return compactionNeed;
    }

    /** Returns what a {@link LogCompactor} may read and change in this log. */
    CompactableLog compactable() {
        return compactable;
    }

    // For other classes of this package

    LogKeys keys() {
        return segments.keys();
    }

    AtomicReference<LogPin> pin() {
        return pin;
    }

    LogEnvironment environment() {
        return environment;
    }

    SegmentContext context() {
        return context;
    }

    /** Returns a number that changes when the log is truncated or restarted. */
    long generation() {
        return truncation.generation();
    }

    /**
     * Returns the producer state as of {@code offset}, which must be the base offset of a segment,
     * because there is a snapshot for it.
     */
    ProducerStates producersAsOf(long offset) throws IOException {
        guard.lockInUpkeep();
        try {
            return ProducerRecovery.asOf(offset, context, segments.current());
        } finally {
            guard.unlock();
        }
    }

    // Closing

    /** Returns whether the log was closed, abandoned or discarded. */
    public boolean isClosed() {
        return !fence.allows(FencedFiles.Access.WRITE);
    }

    /**
     * Forces everything, writes the files that make the next opening quick, and closes the log.
     * Blocks.
     */
    @Override
    public void close() throws IOException {
        if (!guard.isOpen()) {
            abandon();
            return;
        }
        try {
            guard.exclusively(false, this::forceAndClose);
        } catch (IOException e) {
            abandon(); // the caller will not call close again
            throw e;
        }
    }

    private void forceAndClose() throws IOException {
        clearReportedSuspicion();
        try {
            durability.close(writer.producers());
        } catch (DiskFullException e) {
            guard.close(); // a full disk must not count as failed (P10)
            throw new LogFailedException("the disk is too full to close " + directory(), e);
        }
        guard.close();
        fence.restrictTo(FencedFiles.Access.READ);
        writer.producers().discard();
        keys().discard();
        aborts.close();
    }

    /**
     * Closes the files without writing or forcing anything, as a crash of the process would. Work
     * in progress no longer changes the log or reports a failure, so the caller may move the
     * directory.
     */
    public void abandon() throws IOException {
        guard.lock();
        try {
            guard.close();
            fence.restrictTo(FencedFiles.Access.READ);
            writer.producers().discard();
            keys().discard();
            aborts.close();
            segments.abandon();
            claims.close();
        } finally {
            guard.unlock();
        }
        durability.fail(new IOException(context.directory() + " was closed"));
    }

    /**
     * Closes the files like {@link #abandon}, for a log that will be deleted. The journal need not
     * keep its records.
     */
    public void discard() throws IOException {
        guard.lock();
        try {
            guard.close();
            fence.restrictTo(FencedFiles.Access.NONE);
            durability.releaseCopies();
        } finally {
            guard.unlock();
        }
        abandon();
    }

    private final class ChangeOutcome implements LogGuard.Owner {
        @Override
        public void began() {
            reportUse();
        }

        @Override
        public void gaveUp(IOException cause) {
            durability.failCopies(cause);
            LogListener listener = listener();
            environment.flusher().execute(() -> listener.ioFailed(PartitionLog.this, cause));
        }

        @Override
        public void metDamage(DamagedEntryException met) throws IOException {
            reader.foundDamage(met);
        }
    }
}
