// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.records.fetch.LocalLog.Query;
import io.taffrail.broker.records.fetch.ReadableLog.Search;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.tier.read.NotLoadedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Finds records in a {@link LocalLog} by time, offset or count, also in tiered storage. {@link
 * ReadableLog} describes each look-up. Thread-safe.
 */
final class LocalLookups {
    private static final int COUNTED_BYTES_AT_ONCE = 64 << 10;

    private final LocalLog log;
    private final ReadableReplica replica;

    LocalLookups(LocalLog log, ReadableReplica replica) {
        this.log = log;
        this.replica = replica;
    }

    CompletableFuture<Search> findByTime(long timestampMs, Executor disk) {
        return find(visible -> firstWithTime(timestampMs, visible), disk);
    }

    CompletableFuture<Search> findStartAt(long timestampMs, Executor disk) {
        return lookUp(() -> startAtTime(timestampMs), Search.Failed::new, disk);
    }

    /** Searches before it checks, so that no deletion in between goes unnoticed. */
    private Search startAtTime(long timeMs) throws NotLoadedException {
        Search found = search(visible -> firstWithTime(timeMs, visible));
        long start = log.logStartOffset();
        if (start == 0 || found instanceof Search.NotYet || found instanceof Search.Failed) {
            return found;
        }
        // In a tiered partition, this also covers the records that have only moved to the store.
        long wholeSinceMs = replica.sentBeforeMs(start);
        Optional<ReplicaTier> tier = replica.tier();
        if (timeMs < wholeSinceMs && tier.isPresent()) {
            wholeSinceMs = Math.min(wholeSinceMs, tier.get().sentBeforeMs(start));
        }
        if (timeMs >= wholeSinceMs) {
            return found;
        }
        // That is too late after a deletion by version 1.1, or a trim inside an uploaded object.
        // But no deleted record followed the append of the first remaining one.
        Search first = search(visible -> recordFrom(start, true, visible));
        if (first instanceof Search.Found remaining) {
            wholeSinceMs = Math.min(wholeSinceMs, remaining.record().timestampMs() + 1);
        } else if (!(first instanceof Search.None)) {
            return first;
        }
        return timeMs >= wholeSinceMs ? found : new Search.Failed(missingBefore(wholeSinceMs));
    }

    /** Is not OFFSET_OUT_OF_RANGE, after which a reader's policy may skip the remaining records. */
    private LogFailure missingBefore(long timeMs) {
        return LogFailure.of(
                        LogError.INVALID_CONFIG,
                        "retention or a trim may have removed records since that time: use a time from @%s on, or 'earliest' (partition %d of topic %s)"
                                .formatted(
                                        Instant.ofEpochMilli(timeMs),
                                        log.partition().partition(),
                                        log.partition().topic()))
                .with(StartTimeRefusals.EARLIEST_TIME, timeMs);
    }

    CompletableFuture<Search> findHighestTime(Executor disk) {
        return find(this::highestTime, disk);
    }

    /**
     * Searches again if the local start has moved, because records may have passed both searches.
     */
    private Optional<TimedOffset> firstWithTime(long timestampMs, Visibility visible)
            throws IOException {
        while (true) {
            long localStart = replica.localStartOffset();
            long start = log.logStartOffset();
            Optional<TieredReads> remote = log.remoteAt(start);
            Optional<TimedOffset> found =
                    remote.isPresent()
                            ? remote.get()
                                    .search(start, log.config())
                                    .first(timestampMs, Math.min(localStart, visible.endOffset()))
                            : Optional.empty();
            if (found.isPresent()) {
                return found;
            }
            found = replica.offsetOfTime(timestampMs, visible);
            if (replica.tier().isEmpty() || replica.localStartOffset() == localStart) {
                return found;
            }
        }
    }

    /** Asks the tier last, because it then has all that the local log has deleted meanwhile. */
    private Optional<TimedOffset> highestTime(Visibility visible) throws IOException {
        Optional<TimedOffset> local = replica.offsetOfHighestTime(visible);
        long start = log.logStartOffset();
        Optional<TieredReads> remote = log.remoteAt(start);
        return remote.isEmpty()
                ? local
                : remote.get()
                        .search(start, log.config())
                        .highest(local.map(TimedOffset::timestampMs).orElse(Long.MIN_VALUE))
                        .or(() -> local);
    }

    CompletableFuture<Search> estimateByOffset(long offset, boolean appendTime, Executor disk) {
        return find(
                visible -> {
                    long from = Math.max(offset, log.logStartOffset());
                    Optional<TieredReads> remote =
                            log.remoteAt(from).filter(any -> from < visible.endOffset());
                    return remote.isPresent()
                            ? Optional.of(remote.get().estimate(from))
                            : recordFrom(from, appendTime, visible);
                },
                disk);
    }

    CompletableFuture<Search> findByOffset(long offset, boolean appendTime, Executor disk) {
        return find(visible -> recordFrom(offset, appendTime, visible), disk);
    }

    CompletableFuture<StartPointResult> findLastRecords(long count, long endOffset, Executor disk) {
        return lookUp(() -> lastRecords(count, endOffset), StartPointResult.Refused::new, disk);
    }

    /** Runs a look-up, which waits for the object store without a thread. */
    private <T> CompletableFuture<T> lookUp(
            TieredReads.Attempt<T> attempt, Function<LogFailure, T> failed, Executor disk) {
        return TieredReads.repeating(replica::tier, attempt, failed, disk);
    }

    private StartPointResult lastRecords(long count, long endOffset) throws NotLoadedException {
        Optional<Visibility> known = log.visibility();
        if (known.isEmpty()) {
            return new StartPointResult.NotYet();
        }
        Visibility visible = known.get();
        long end = Math.min(endOffset, visible.endOffset());
        try {
            return new StartPointResult.At(
                    log.repeating(
                            visible,
                            view -> lastRecordsIn(view).find(log.logStartOffset(), end, count)));
        } catch (NotLoadedException e) {
            throw e;
        } catch (IOException e) {
            return new StartPointResult.Refused(
                    log.forClient(ReadErrors.unreadable(log.partition(), end, e)));
        }
    }

    private LastRecordsSearch lastRecordsIn(Visibility visible) {
        return new LastRecordsSearch(
                log.partition(), visible.aborted(), from -> entriesFrom(from, visible));
    }

    /** Fails at damage only if the next leader can count, so that the last copy stays readable. */
    private Optional<ByteBuffer> entriesFrom(long offset, Visibility visible) throws IOException {
        long localStart = replica.localStartOffset();
        Optional<TieredReads> remote = log.remoteAt(offset);
        if (remote.isPresent()) {
            Optional<ByteBuffer> entries =
                    remote.get().entriesFrom(offset, localStart, COUNTED_BYTES_AT_ONCE);
            return entries.isPresent()
                    ? entries
                    : entriesFrom(Math.max(offset, localStart), visible);
        }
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
                Path.of(log.partition().directoryName()), damaged.damage().toString());
    }

    private CompletableFuture<Search> find(Query<Optional<TimedOffset>> query, Executor disk) {
        return lookUp(() -> search(query), Search.Failed::new, disk);
    }

    private Search search(Query<Optional<TimedOffset>> query) throws NotLoadedException {
        Optional<Visibility> visible = log.visibility();
        if (visible.isEmpty()) {
            return new Search.NotYet();
        }
        try {
            Optional<TimedOffset> found = log.repeating(visible.get(), query);
            return found.isPresent()
                    ? new Search.Found(found.get())
                    : new Search.None(visible.get().endOffset());
        } catch (NotLoadedException e) {
            throw e;
        } catch (IOException e) {
            return new Search.Failed(
                    log.forClient(ReadErrors.unreadable(log.partition(), log.logStartOffset(), e)));
        }
    }

    /**
     * Returns the first visible record at {@code offset} or a later one. Reads the disk.
     *
     * @throws IOException if the log cannot be read, or is damaged
     */
    private Optional<TimedOffset> recordFrom(long offset, boolean appendTime, Visibility visible)
            throws IOException {
        long from = Math.max(offset, replica.logStartOffset());
        while (from < visible.endOffset()) {
            long localStart = replica.localStartOffset();
            Optional<TieredReads> remote = log.remoteAt(from);
            if (remote.isPresent()) {
                Optional<ByteBuffer> entry =
                        remote.get()
                                .entriesFrom(from, Math.min(localStart, visible.endOffset()), 0);
                Optional<TimedOffset> found =
                        entry.isPresent()
                                ? RecordTimeLookup.from(log, entry.get(), from, appendTime)
                                : Optional.empty();
                if (found.isPresent()) {
                    return found;
                }
                from =
                        entry.isPresent()
                                ? RecordBatchLayout.endOffset(entry.get(), 0)
                                : Math.max(from, localStart);
                continue;
            }
            LogReadResult result = replica.readVerified(from, visible.endOffset(), 1); // one batch
            if (result instanceof LogReadResult.Damaged damaged) {
                throw failure(damaged);
            }
            if (!(result instanceof LogSlice slice)) {
                if (from < log.logStartOffset() || log.remoteAt(from).isPresent()) {
                    from =
                            Math.max(
                                    from,
                                    log.logStartOffset()); // retention or a trim has just passed it
                    continue;
                }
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
                                : RecordTimeLookup.from(log, entry, from, appendTime);
                if (found.isPresent()) {
                    return found;
                }
                from = slice.nextOffset();
            }
        }
        return Optional.empty();
    }
}
