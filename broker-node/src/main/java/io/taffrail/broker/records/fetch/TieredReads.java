// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.model.LogFailure;
import io.taffrail.model.tier.TierState;
import io.taffrail.tier.read.NotLoadedException;
import io.taffrail.tier.read.TierTimestampSearch;
import io.taffrail.tier.read.TieredLogReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads from tiered storage, for one reader, the records of a partition that lie below its
 * replica's local start (S9). No method blocks: a look-up that needs a download throws a {@link
 * NotLoadedException}, and {@link #repeating} waits and tries again. Thread-safe.
 */
record TieredReads(ReplicaTier tier, boolean committedOnly) {
    /** Limit for the downloads of one look-up, because the cache may lose what it had loaded. */
    private static final int MAX_DOWNLOADS = 100;

    /** Attempt of a look-up. */
    interface Attempt<T> {
        T run() throws NotLoadedException;
    }

    /** Reads entries that begin below {@code visibleEnd}. */
    ReadOutcome read(ReadPlan plan, long visibleEnd, ReadableLog.Encoding encoding) {
        if (plan.fromOffset() >= visibleEnd) {
            return new ReadOutcome.Nothing();
        }
        TierState before = tier.state();
        try {
            TieredLogReader history = tier.history(committedOnly);
            TieredLogReader.Entries entries =
                    history.read(
                            plan.fromOffset(),
                            visibleEnd < history.endOffset() ? 0 : plan.maxBytes());
            return entries.bytes().hasRemaining()
                    ? encoding.ofShared(entries.bytes(), plan)
                    : ReadOutcome.passed(Math.min(entries.nextOffset(), plan.endOffset()));
        } catch (NotLoadedException e) {
            return new ReadOutcome.Downloading(tier.outcomeOf(e, before, plan.fromOffset()));
        } catch (IOException e) {
            return new ReadOutcome.Failed(tier.unreadable(e, plan.fromOffset()));
        }
    }

    /** Returns the next visible entries below {@code endOffset}, or empty if there are none. */
    Optional<ByteBuffer> entriesFrom(long offset, long endOffset, int maxBytes) throws IOException {
        TieredLogReader history = tier.history(committedOnly);
        for (long next = offset; next < endOffset; ) {
            TieredLogReader.Entries entries = history.peek(next, maxBytes);
            if (entries.bytes().hasRemaining()) {
                return Optional.of(entries.bytes());
            }
            next = entries.nextOffset();
        }
        return Optional.empty();
    }

    TimedOffset estimate(long offset) throws IOException {
        return tier.history(committedOnly).estimate(offset);
    }

    TierTimestampSearch search(long logStartOffset, LogConfig config) throws NotLoadedException {
        return new TierTimestampSearch(
                tier.history(committedOnly), logStartOffset, config.timestampType());
    }

    /**
     * Runs a look-up on {@code disk}, and again after each download that it asks for.
     *
     * @param tier returns the replica's present tier, which may come and go meanwhile
     */
    static <T> CompletableFuture<T> repeating(
            Supplier<Optional<ReplicaTier>> tier,
            Attempt<T> attempt,
            Function<LogFailure, T> failed,
            Executor disk) {
        return new Lookup<>(tier, attempt, failed, disk).start(MAX_DOWNLOADS);
    }

    private record Lookup<T>(
            Supplier<Optional<ReplicaTier>> tiers,
            Attempt<T> attempt,
            Function<LogFailure, T> failed,
            Executor disk) {
        CompletableFuture<T> start(int downloadsLeft) {
            return CompletableFuture.completedFuture(downloadsLeft)
                    .thenComposeAsync(this::run, disk);
        }

        private CompletableFuture<T> run(int downloadsLeft) {
            Optional<ReplicaTier> tier = tiers.get();
            TierState before = tier.map(ReplicaTier::state).orElse(TierState.NONE);
            try {
                return CompletableFuture.completedFuture(attempt.run());
            } catch (NotLoadedException e) {
                if (tier.isEmpty()) {
                    return start(downloadsLeft);
                }
                long offset = before.logStartOffset();
                if (downloadsLeft == 0) {
                    return CompletableFuture.completedFuture(
                            failed.apply(
                                    tier.get()
                                            .unreadable(
                                                    new IOException(
                                                            "the search needs more than tier.cache.bytes holds at present"),
                                                    offset)));
                }
                return tier.get()
                        .outcomeOf(e, before, offset)
                        .thenCompose(failure ->
                                failure.map(failed)
                                        .map(CompletableFuture::completedFuture)
                                        .orElseGet(() -> start(downloadsLeft - 1)));
            }
        }
    }
}
