// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.netty.buffer.ByteBuf;
import io.taffrail.broker.replication.api.FailedLogErrors;
import io.taffrail.broker.replication.api.ReplicaSubscription;
import io.taffrail.broker.transport.stream.EntryHeaders;
import io.taffrail.broker.transport.stream.EntrySource;
import io.taffrail.broker.transport.stream.TailReadBuffer;
import io.taffrail.broker.transport.stream.ZeroCopy;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads of the log for followers. They run on the caller's thread and may wait for the disk.
 * Thread-safe.
 */
final class FeedReads {
    private static final Logger LOG = LoggerFactory.getLogger(FeedReads.class);

    /** Maximum number of attempts. A slice is revoked if its reader was too slow. */
    private static final int MAX_ATTEMPTS = 3;

    private final EntrySource source;
    private final ZeroCopy zeroCopy;

    FeedReads(EntrySource source, ZeroCopy zeroCopy) {
        this.zeroCopy = zeroCopy;
        this.source = source;
    }

    /** Outcome of one read. */
    sealed interface Outcome {
        /**
         * Entries to send. The owner of the outcome must release them.
         *
         * @param epochBefore leader epoch of the entry before {@code fromOffset}
         * @param digest present if the entries are sent from their file
         */
        record Run(
                long fromOffset,
                long nextOffset,
                OptionalInt epochBefore,
                ByteBuf entries,
                OptionalInt digest)
                implements Outcome {
            @Override
            public void discard() {
                entries.release();
            }
        }

        /** The log has no entries at this offset yet. */
        record Nothing() implements Outcome {}

        /** The next entry has so many bytes, which need a read with a higher limit. */
        record AboveLimit(int bytes) implements Outcome {}

        /** The read threw an exception, because of a bug or missing memory. */
        record Broken(Throwable thrown) implements Outcome {}

        /** The subscription cannot continue. The follower must open a new one. */
        record Failed(LogFailure why) implements Outcome {}

        /** Releases what the outcome holds, if it is not sent. */
        default void discard() {}
    }

    /** Returns a run of entries that are in memory, if there is one. Does not block. */
    Optional<Outcome> recent(ReplicaSubscription subscription, long fromOffset, int maxBytes) {
        try (TailReadBuffer memory = new TailReadBuffer(source)) {
            return subscription
                    .readRecent(fromOffset, maxBytes, memory)
                    .map(recent ->
                            new Outcome.Run(
                                    fromOffset,
                                    recent.nextOffset(),
                                    subscription.epochBefore(fromOffset),
                                    memory.take(),
                                    OptionalInt.empty()));
        }
    }

    /**
     * Reads a run.
     *
     * @param limitBytes size that not even a single entry may exceed
     * @param fromFile whether it may be sent from its file
     */
    Outcome read(
            ReplicaSubscription subscription,
            long fromOffset,
            int maxBytes,
            int limitBytes,
            boolean fromFile) {
        try {
            for (int attempt = 1; ; attempt++) {
                try {
                    return readOnce(subscription, fromOffset, maxBytes, limitBytes, fromFile);
                } catch (SliceRevokedException e) {
                    if (attempt == MAX_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        } catch (IOException e) {
            LOG.warn("cannot read the log for a follower at offset {}", fromOffset, e);
            return new Outcome.Failed(
                    subscription
                            .ended()
                            .orElseGet(() ->
                                    failed(
                                            FailedLogErrors.ofReading(e),
                                            fromOffset,
                                            e.getMessage())));
        } catch (Throwable e) {
            return new Outcome.Broken(e);
        }
    }

    private Outcome readOnce(
            ReplicaSubscription subscription,
            long fromOffset,
            int maxBytes,
            int limitBytes,
            boolean fromFile)
            throws IOException {
        LogReadResult result = subscription.read(fromOffset, maxBytes);
        if (result instanceof LogReadResult.OutOfRange range) {
            return new Outcome.Failed(outOfRange(fromOffset, range));
        }
        if (result instanceof LogReadResult.Damaged damaged) {
            return new Outcome.Failed(
                    failed(LogError.CORRUPT_LOG, fromOffset, damaged.damage().toString()));
        }
        LogSlice slice = (LogSlice) result;
        if (slice.bytes() == 0) {
            slice.close();
            return new Outcome.Nothing();
        }
        if (slice.bytes() > limitBytes) {
            slice.close();
            return new Outcome.AboveLimit(slice.bytes());
        }
        long nextOffset = slice.nextOffset();
        OptionalInt epochBefore = subscription.epochBefore(fromOffset);
        try {
            Optional<EntryHeaders> headers =
                    fromFile ? zeroCopy.headersOf(slice) : Optional.empty();
            return new Outcome.Run(
                    fromOffset,
                    nextOffset,
                    epochBefore,
                    headers.isPresent() ? zeroCopy.take(slice, slice.bytes()) : source.take(slice),
                    headers.stream().mapToInt(EntryHeaders::digest).findAny());
        } catch (IOException | RuntimeException | Error e) {
            slice.close();
            throw e;
        }
    }

    private static LogFailure outOfRange(long fromOffset, LogReadResult.OutOfRange range) {
        return LogFailure.of(
                        LogError.OFFSET_OUT_OF_RANGE,
                        "the leader has no offset %d: its log starts at %d and ends at %d"
                                .formatted(
                                        fromOffset, range.logStartOffset(), range.logEndOffset()))
                .with("log_start_offset", range.logStartOffset());
    }

    private static LogFailure failed(LogError error, long fromOffset, String why) {
        return LogFailure.of(
                        error, "the leader cannot read offset %d: %s".formatted(fromOffset, why))
                .with("offset", fromOffset);
    }
}
