// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.PartitionEnds;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.records.fetch.ReadableLog.Encoding;
import io.taffrail.broker.records.fetch.ReadableLog.Search;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.broker.transport.stream.EntrySource;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.broker.transport.stream.TailReadBuffer;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import io.taffrail.tier.read.NotLoadedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows a reader the log of a replica on this broker, with only the records that the reader's
 * isolation level allows. Offsets below the start of the local log are read from tiered storage
 * (S9). Thread-safe.
 */
final class LocalLog implements ReadableLog {
    private static final Logger LOG = LoggerFactory.getLogger(LocalLog.class);

    /**
     * Maximum number of attempts. A slice is revoked if its reader was too slow or the log was
     * truncated.
     */
    private static final int MAX_ATTEMPTS = 3;

    /** Read or search that may wait for the disk. */
    interface Query<T> {
        T in(Visibility visible) throws IOException;
    }

    private final ReadableReplica replica;
    private final boolean committedOnly;

    /**
     * Creates the view of one reader.
     *
     * @param committedOnly whether records of open and aborted transactions are hidden
     */
    LocalLog(ReadableReplica replica, boolean committedOnly) {
        this.replica = replica;
        this.committedOnly = committedOnly;
    }

    static Optional<ReadableLog> ofFollower(
            PartitionLocator partitions,
            TopicPartition partition,
            int leaderEpoch,
            Isolation isolation) {
        return partitions
                .servingFollower(partition, leaderEpoch)
                .map(follower ->
                        new LocalLog(follower, isolation != Isolation.ISOLATION_READ_UNCOMMITTED));
    }

    @Override
    public TopicPartition partition() {
        return replica.partition();
    }

    @Override
    public int leaderEpoch() {
        return replica.leaderEpoch();
    }

    @Override
    public LogConfig config() {
        return replica.config();
    }

    @Override
    public int partitionCount() {
        return replica.partitionCount();
    }

    @Override
    public Optional<LogFailure> ended() {
        return replica.ended();
    }

    @Override
    public ListenerRegistration subscribe(Runnable listener) {
        return replica.subscribe(listener);
    }

    @Override
    public LogQueues queues() {
        return replica.queues();
    }

    @Override
    public void onServed(long bytes) {
        replica.traffic().onServed(bytes);
    }

    // Offsets and epochs

    @Override
    public long logStartOffset() {
        return replica.logStartOffset();
    }

    @Override
    public long tombstoneHorizon() {
        return replica.tombstoneHorizon();
    }

    @Override
    public long compactedOffset() {
        // A new leader has yet to hear how far its followers have compacted.
        return Math.max(replica.tombstoneHorizon(), replica.compactedEverywhere());
    }

    @Override
    public OptionalLong visibleEnd() {
        Optional<Visibility> visible = visibility();
        return visible.isPresent()
                ? OptionalLong.of(visible.get().endOffset())
                : OptionalLong.empty();
    }

    @Override
    public Optional<PartitionEnds> ends() {
        // In this order, the stable offset cannot be above the high watermark.
        Optional<Visibility> stable = replica.visibility();
        OptionalLong highWatermark = replica.highWatermark();
        return stable.map(Visibility::endOffset)
                .map(offset ->
                        PartitionEnds.newBuilder()
                                .setStableOffset(withLostEnd(offset))
                                .setHighWatermark(withLostEnd(highWatermark.orElse(offset)))
                                .build());
    }

    /** Returns what is visible now, or empty while the high watermark is not known (P13). */
    Optional<Visibility> visibility() {
        if (committedOnly) {
            return replica.visibility()
                    .map(visible ->
                            new Visibility(withLostEnd(visible.endOffset()), visible.aborted()));
        }
        OptionalLong highWatermark = replica.highWatermark();
        return highWatermark.isPresent()
                ? Optional.of(Visibility.allBelow(withLostEnd(highWatermark.getAsLong())))
                : Optional.empty();
    }

    /**
     * Extends an end by the records that the log has lost behind it. So readers meet that damage,
     * and do not take a part of the partition for all of it.
     */
    private long withLostEnd(long endOffset) {
        long end = endOffset;
        for (DamagedRange range : replica.damage()) {
            if (endOffset == replica.logEndOffset()) {
                end = Math.max(end, range.endOffset());
            }
        }
        return end;
    }

    /** Returns what is visible now. That is nothing while the high watermark is not known. */
    private Visibility visibleNow() {
        return visibility().orElseGet(() -> Visibility.allBelow(logStartOffset()));
    }

    @Override
    public OptionalInt epochOf(long offset) {
        OptionalInt local = replica.epochOf(offset);
        return local.isPresent()
                ? local
                : replica.tier().map(tier -> tier.epochOf(offset)).orElse(local);
    }

    @Override
    public Optional<OffsetAndEpoch> endOfEpoch(int epoch) {
        if (replica.mayLackEntriesOf(epoch)) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    knownEndOf(epoch).orElseGet(() -> new OffsetAndEpoch(logStartOffset(), epoch)));
        } catch (NotLoadedException e) {
            return Optional.empty();
        }
    }

    /** Asks the tier for an epoch that is older than all that the local log remembers. */
    private Optional<OffsetAndEpoch> knownEndOf(int epoch) throws NotLoadedException {
        Optional<OffsetAndEpoch> local = replica.endOfEpoch(epoch);
        Optional<ReplicaTier> tier = replica.tier();
        return local.isEmpty() && tier.isPresent() ? tier.get().endOfEpoch(epoch) : local;
    }

    @Override
    public StartPointResult startAt(StartPoint.AtOffset at) {
        if (at.offset() < logStartOffset()) {
            return new StartPointResult.Refused(missing(at.offset()));
        }
        Optional<LogFailure> truncated;
        try {
            truncated = truncatedBelow(at);
        } catch (NotLoadedException e) { // subscribers are notified when the download has ended
            return replica.tier()
                    .flatMap(ReplicaTier::manifestFailure)
                    .<StartPointResult>map(StartPointResult.Refused::new)
                    .orElseGet(StartPointResult.NotYet::new);
        }
        if (truncated.isPresent()) {
            return replica.mayLackEntriesOf(at.leaderEpoch().getAsInt())
                    ? new StartPointResult.NotYet()
                    : new StartPointResult.Refused(truncated.get());
        }
        return at.offset() > withLostEnd(replica.logEndOffset())
                ? new StartPointResult.Refused(missing(at.offset()))
                : new StartPointResult.At(at.offset());
    }

    /** Returns an error if the log was truncated below the client's offset (KIP-320). */
    private Optional<LogFailure> truncatedBelow(StartPoint.AtOffset at) throws NotLoadedException {
        if (at.leaderEpoch().isEmpty()) {
            return Optional.empty();
        }
        int epoch = at.leaderEpoch().getAsInt();
        Optional<OffsetAndEpoch> end = knownEndOf(epoch);
        // Without an epoch that old, the log begins after the client's epoch, and the client may
        // still be able to continue from here.
        long endOffset = end.map(OffsetAndEpoch::offset).orElse(replica.logStartOffset());
        if (at.offset() <= withLostEnd(endOffset)) {
            return Optional.empty();
        }
        LogFailure failure =
                LogFailure.of(
                                LogError.LOG_TRUNCATED,
                                ("the log of %s was truncated: leader epoch %d ends at offset %d,"
                                                + " but the client has read up to offset %d")
                                        .formatted(
                                                replica.partition(), epoch, endOffset, at.offset()))
                        .with("diverging_offset", endOffset);
        return Optional.of(
                end.isPresent()
                        ? failure.with("diverging_epoch", end.get().leaderEpoch())
                        : failure);
    }

    @Override
    public LogFailure missing(long offset) {
        LogFailure failure =
                LogFailure.of(
                                LogError.OFFSET_OUT_OF_RANGE,
                                "%s has no offset %d: its log starts at %d and ends at %d"
                                        .formatted(
                                                replica.partition(),
                                                offset,
                                                replica.logStartOffset(),
                                                replica.logEndOffset()))
                        .with("log_start_offset", replica.logStartOffset());
        return visibility()
                .map(visible -> failure.with("high_watermark", visible.endOffset()))
                .orElse(failure);
    }

    // Reads

    @Override
    public Optional<Recent> readRecent(long fromOffset, int maxBytes, EntrySource source) {
        Visibility visible = visibleNow();
        try (TailReadBuffer memory = new TailReadBuffer(source)) {
            return replica.readRecent(fromOffset, visible.endOffset(), maxBytes, memory)
                    .map(recent -> new Recent(memory.take(), visible.aborted()));
        }
    }

    @Override
    public CompletableFuture<ReadOutcome> read(ReadPlan plan, Encoding encoding, Executor disk) {
        Visibility visible = visibleNow();
        return CompletableFuture.supplyAsync(() -> readDisk(plan, visible, encoding), disk);
    }

    private ReadOutcome readDisk(ReadPlan plan, Visibility visible, Encoding encoding) {
        try {
            return repeating(visible, view -> readIntact(plan, view, encoding));
        } catch (IOException e) {
            if (ended().isPresent()) {
                return new ReadOutcome.Failed(ended().get());
            }
            LOG.warn("cannot read {} at offset {}", partition(), plan.fromOffset(), e);
            return new ReadOutcome.Failed(
                    forClient(ReadErrors.unreadable(partition(), plan.fromOffset(), e)));
        }
    }

    /** Runs a query, and repeats it with a new view if the log changes under it (T14). */
    <T> T repeating(Visibility first, Query<T> query) throws IOException {
        for (int attempt = 1; ; attempt++) {
            IOException failure;
            try {
                return query.in(attempt == 1 ? first : visibleNow());
            } catch (SliceRevokedException e) {
                failure = e;
            } catch (UncheckedIOException e) { // of aborted ranges on disk
                failure = e.getCause();
            }
            if (attempt == MAX_ATTEMPTS || !(failure instanceof SliceRevokedException)) {
                throw failure;
            }
        }
    }

    /** Reads again if the encoding meets damage, so that the log confirms and reports it (P19). */
    private ReadOutcome readIntact(ReadPlan plan, Visibility visible, Encoding encoding)
            throws IOException {
        LogReadResult result =
                replica.read(plan.fromOffset(), visible.endOffset(), plan.maxBytes());
        ReadOutcome outcome = encode(result, plan, visible, encoding);
        if (outcome instanceof ReadOutcome.Failed failed
                && failed.failure().error() == LogError.CORRUPT_LOG) {
            result = replica.readVerified(plan.fromOffset(), visible.endOffset(), plan.maxBytes());
            return encode(result, plan, visible, encoding);
        }
        return outcome;
    }

    /** Replaces CORRUPT_LOG, which is final for clients, if another replica has the records. */
    LogFailure forClient(LogFailure failure) {
        return failure.error() == LogError.CORRUPT_LOG && replica.yieldsToSoundReplica()
                ? ReadErrors.awaitsSoundLeader(failure)
                : ended().orElse(failure);
    }

    private ReadOutcome encode(
            LogReadResult result, ReadPlan plan, Visibility visible, Encoding encoding)
            throws IOException {
        if (result instanceof LogReadResult.OutOfRange) {
            return remoteAt(plan.fromOffset())
                    .map(remote -> remote.read(plan, visible.endOffset(), encoding))
                    .orElseGet(() -> new ReadOutcome.Failed(missing(plan.fromOffset())));
        }
        if (result instanceof LogReadResult.Damaged) {
            return new ReadOutcome.Failed(
                    forClient(ReadErrors.corrupt(partition(), plan.fromOffset())));
        }
        LogSlice slice = (LogSlice) result;
        if (slice.bytes() == 0) {
            slice.close();
            return new ReadOutcome.Nothing();
        }
        if (isTooLittle(plan, visible, slice)) {
            slice.close();
            return new ReadOutcome.TooLittle();
        }
        return encoding.of(slice, visible.aborted(), plan);
    }

    /** Returns the tier if only it has {@code offset}. */
    Optional<TieredReads> remoteAt(long offset) {
        return remote().filter(
                        any -> logStartOffset() <= offset && offset < replica.localStartOffset());
    }

    private Optional<TieredReads> remote() {
        return replica.tier().map(tier -> new TieredReads(tier, committedOnly));
    }

    private static boolean isTooLittle(ReadPlan plan, Visibility visible, LogSlice slice) {
        return slice.bytes() < plan.minBytes()
                && slice.nextOffset() < plan.endOffset()
                && slice.nextOffset() >= visible.endOffset();
    }

    // Look-ups

    private LocalLookups lookups() {
        return new LocalLookups(this, replica);
    }

    @Override
    public CompletableFuture<Search> findByTime(long timestampMs, Executor disk) {
        return lookups().findByTime(timestampMs, disk);
    }

    @Override
    public CompletableFuture<Search> findStartAt(long timestampMs, Executor disk) {
        return lookups().findStartAt(timestampMs, disk);
    }

    @Override
    public CompletableFuture<Search> findHighestTime(Executor disk) {
        return lookups().findHighestTime(disk);
    }

    @Override
    public CompletableFuture<Search> estimateByOffset(
            long offset, boolean appendTime, Executor disk) {
        return lookups().estimateByOffset(offset, appendTime, disk);
    }

    @Override
    public CompletableFuture<Search> findByOffset(long offset, boolean appendTime, Executor disk) {
        return lookups().findByOffset(offset, appendTime, disk);
    }

    @Override
    public CompletableFuture<StartPointResult> findLastRecords(
            long count, long endOffset, Executor disk) {
        return lookups().findLastRecords(count, endOffset, disk);
    }
}
