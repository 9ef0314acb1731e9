// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.PartitionEnds;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.fetch.ReadableLog.Encoding;
import io.taffrail.broker.fetch.ReadableLog.Search;
import io.taffrail.broker.replication.Partitions;
import io.taffrail.broker.replication.ReadableReplica;
import io.taffrail.broker.stream.LogQueues;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Log of a replica on this broker, as its readers see it. Thread-safe. */
final class LocalLog implements ReadableLog {
    private static final Logger LOG = LoggerFactory.getLogger(LocalLog.class);

    /**
     * Maximum number of attempts. A slice is revoked if its reader was too slow or the log was
     * truncated.
     */
    private static final int MAX_ATTEMPTS = 3;

    private static final int COUNTED_BYTES_AT_ONCE = 64 << 10;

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
            Partitions partitions, TopicPartition partition, int leaderEpoch, Isolation isolation) {
        return partitions
                .servingFollower(partition, leaderEpoch)
                .map(
                        follower ->
                                new LocalLog(
                                        follower,
                                        isolation != Isolation.ISOLATION_READ_UNCOMMITTED));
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
    public Subscription subscribe(Runnable listener) {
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
                .map(
                        offset ->
                                PartitionEnds.newBuilder()
                                        .setStableOffset(withLostEnd(offset))
                                        .setHighWatermark(withLostEnd(highWatermark.orElse(offset)))
                                        .build());
    }

    /** Returns what is visible now, or empty while the high watermark is not known (P13). */
    private Optional<Visibility> visibility() {
        if (committedOnly) {
            return replica.visibility()
                    .map(
                            visible ->
                                    new Visibility(
                                            withLostEnd(visible.endOffset()), visible.aborted()));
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
        return replica.epochOf(offset);
    }

    @Override
    public Optional<OffsetAndEpoch> endOfEpoch(int epoch) {
        if (replica.mayLackEntriesOf(epoch)) {
            return Optional.empty();
        }
        return Optional.of(
                replica.endOfEpoch(epoch)
                        .orElseGet(() -> new OffsetAndEpoch(logStartOffset(), epoch)));
    }

    @Override
    public Start startAt(StartPoint.AtOffset at) {
        if (at.offset() < logStartOffset()) {
            return new Start.Refused(missing(at.offset()));
        }
        Optional<LogFailure> truncated = truncatedBelow(at);
        if (truncated.isPresent()) {
            return replica.mayLackEntriesOf(at.leaderEpoch().getAsInt())
                    ? new Start.NotYet()
                    : new Start.Refused(truncated.get());
        }
        return at.offset() > withLostEnd(replica.logEndOffset())
                ? new Start.Refused(missing(at.offset()))
                : new Start.At(at.offset());
    }

    /** Returns an error if the log was truncated below the client's offset (KIP-320). */
    private Optional<LogFailure> truncatedBelow(StartPoint.AtOffset at) {
        if (at.leaderEpoch().isEmpty()) {
            return Optional.empty();
        }
        int epoch = at.leaderEpoch().getAsInt();
        Optional<OffsetAndEpoch> end = replica.endOfEpoch(epoch);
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
    public Optional<Recent> readRecent(long fromOffset, int maxBytes) {
        Visibility visible = visibleNow();
        return replica.readRecent(fromOffset, visible.endOffset(), maxBytes)
                .map(recent -> new Recent(recent.entries(), visible.aborted()));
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
                    forClient(Failures.unreadable(partition(), plan.fromOffset(), e)));
        }
    }

    /** Runs a query, and repeats it with a new view if the log changes under it (T14). */
    private <T> T repeating(Visibility first, Query<T> query) throws IOException {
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
    private LogFailure forClient(LogFailure failure) {
        return failure.error() == LogError.CORRUPT_LOG && replica.yieldsToSoundReplica()
                ? Failures.awaitsSoundLeader(failure)
                : ended().orElse(failure);
    }

    private ReadOutcome encode(
            LogReadResult result, ReadPlan plan, Visibility visible, Encoding encoding)
            throws IOException {
        if (result instanceof LogReadResult.OutOfRange) {
            return new ReadOutcome.Failed(missing(plan.fromOffset()));
        }
        if (result instanceof LogReadResult.Damaged) {
            return new ReadOutcome.Failed(
                    forClient(Failures.corrupt(partition(), plan.fromOffset())));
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

    private static boolean isTooLittle(ReadPlan plan, Visibility visible, LogSlice slice) {
        return slice.bytes() < plan.minBytes()
                && slice.nextOffset() < plan.endOffset()
                && slice.nextOffset() >= visible.endOffset();
    }

    // Look-ups

    @Override
    public CompletableFuture<Search> findByTime(long timestampMs, Executor disk) {
        return find(visible -> replica.offsetOfTime(timestampMs, visible), disk);
    }

    @Override
    public CompletableFuture<Search> findHighestTime(Executor disk) {
        return find(replica::offsetOfHighestTime, disk);
    }

    @Override
    public CompletableFuture<Search> findByOffset(long offset, Executor disk) {
        return find(visible -> recordFrom(offset, visible), disk);
    }

    @Override
    public CompletableFuture<Start> findLastRecords(long count, long endOffset, Executor disk) {
        return CompletableFuture.supplyAsync(
                () ->
                        visibility()
                                .map(visible -> lastRecords(count, endOffset, visible))
                                .orElseGet(Start.NotYet::new),
                disk);
    }

    private Start lastRecords(long count, long endOffset, Visibility visible) {
        long end = Math.min(endOffset, visible.endOffset());
        try {
            return new Start.At(
                    repeating(
                            visible,
                            view -> lastRecordsIn(view).find(logStartOffset(), end, count)));
        } catch (IOException e) {
            return new Start.Refused(forClient(Failures.unreadable(partition(), end, e)));
        }
    }

    private LastRecords lastRecordsIn(Visibility visible) {
        return new LastRecords(partition(), visible.aborted(), from -> entriesFrom(from, visible));
    }

    /** Fails at damage only if the next leader can count, so that the last copy stays readable. */
    private Optional<ByteBuffer> entriesFrom(long offset, Visibility visible) throws IOException {
        LogReadResult result =
                replica.readVerified(offset, visible.endOffset(), COUNTED_BYTES_AT_ONCE);
        if (result instanceof LogReadResult.Damaged damaged && replica.yieldsToSoundReplica()) {
            throw failure(damaged);
        }
        if (result instanceof LogSlice slice) {
            try (slice) {
                return Optional.of(slice.copy());
            }
        }
        return Optional.empty();
    }

    private DamagedFileException failure(LogReadResult.Damaged damaged) {
        return new DamagedFileException(
                Path.of(partition().directoryName()), damaged.damage().toString());
    }

    /** Read or search that may wait for the disk. */
    private interface Query<T> {
        T in(Visibility visible) throws IOException;
    }

    private CompletableFuture<Search> find(Query<Optional<TimedOffset>> query, Executor disk) {
        return CompletableFuture.supplyAsync(() -> search(query), disk);
    }

    private Search search(Query<Optional<TimedOffset>> query) {
        Optional<Visibility> visible = visibility();
        if (visible.isEmpty()) {
            return new Search.NotYet();
        }
        try {
            Optional<TimedOffset> found = repeating(visible.get(), query);
            return found.isPresent()
                    ? new Search.Found(found.get())
                    : new Search.None(visible.get().endOffset());
        } catch (IOException e) {
            return new Search.Failed(
                    forClient(Failures.unreadable(partition(), logStartOffset(), e)));
        }
    }

    /**
     * Returns the first visible record at {@code offset} or a later one. Reads the disk.
     *
     * @throws IOException if the log cannot be read, or is damaged
     */
    private Optional<TimedOffset> recordFrom(long offset, Visibility visible) throws IOException {
        long from = Math.max(offset, replica.logStartOffset());
        while (from < visible.endOffset()) {
            LogReadResult result = replica.readVerified(from, visible.endOffset(), 1); // one batch
            if (result instanceof LogReadResult.Damaged damaged) {
                throw failure(damaged);
            }
            if (!(result instanceof LogSlice slice)) {
                throw new IOException("the log was truncated there");
            }
            try (slice) {
                if (slice.bytes() == 0) {
                    return Optional.empty(); // the rest was compacted away
                }
                ByteBuffer entry = slice.copy();
                Optional<TimedOffset> found =
                        visible.aborted().contains(entry, 0)
                                ? Optional.empty()
                                : RecordTime.from(this, entry, from);
                if (found.isPresent()) {
                    return found;
                }
                from = slice.nextOffset();
            }
        }
        return Optional.empty();
    }
}
