// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.stream.EntrySource;
import io.taffrail.broker.stream.ZeroCopy;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads of the log that produce responses. They run on the caller's thread and may wait for the
 * disk. Thread-safe.
 */
final class LogReads {
    private static final Logger LOG = LoggerFactory.getLogger(LogReads.class);

    /**
     * Maximum number of attempts. A slice is revoked if its reader was too slow or the log was
     * truncated.
     */
    private static final int MAX_ATTEMPTS = 3;

    private static final EntrySource HEAP = EntrySource.heap();

    private final EntrySource source;
    private final ZeroCopy zeroCopy;

    LogReads(EntrySource source, ZeroCopy zeroCopy) {
        this.source = source;
        this.zeroCopy = zeroCopy;
    }

    /**
     * Reads entries unchanged. Encodes them again if the client cannot decompress them.
     *
     * @param fromFile whether the stream can send them from their file
     */
    ReadOutcome batches(ReadPlan plan, Set<Compression> accepted, boolean fromFile) {
        return read(
                plan,
                slice -> {
                    Optional<ReadOutcome> lent =
                            fromFile ? lent(plan, accepted, slice) : Optional.empty();
                    return lent.isPresent() ? lent.get() : copied(plan, accepted, slice);
                });
    }

    /** Returns entries that stay in their file, or empty if the slice must be copied. */
    private Optional<ReadOutcome> lent(ReadPlan plan, Set<Compression> accepted, LogSlice slice)
            throws IOException {
        try {
            Optional<EntryRun> run =
                    zeroCopy.headersOf(slice)
                            .map(headers -> EntryRun.measure(headers, plan, accepted))
                            .filter(
                                    found ->
                                            found.bytes() >= ZeroCopy.MIN_BYTES
                                                    && found.abortedBytes() == 0);
            if (run.isEmpty()) {
                return Optional.empty();
            }
            slice.lend();
            return Optional.of(content(run.get(), zeroCopy.take(slice, run.get().bytes())));
        } catch (IOException | RuntimeException | Error e) {
            slice.close();
            throw e;
        }
    }

    @SuppressWarnings("ReferenceEquality") // the outcome has this buffer, or a copy of a part
    private ReadOutcome copied(ReadPlan plan, Set<Compression> accepted, LogSlice slice)
            throws IOException {
        ByteBuf entries = source.take(slice);
        boolean handedOver = false;
        try {
            ReadOutcome outcome = batches(plan, accepted, entries);
            handedOver =
                    outcome instanceof ReadOutcome.Content content
                            && content.entries().filter(sent -> sent == entries).isPresent();
            return outcome;
        } finally {
            if (!handedOver) {
                entries.release();
            }
        }
    }

    private static ReadOutcome content(EntryRun run, ByteBuf entries) {
        return new ReadOutcome.Content(
                FetchResponse.newBuilder(),
                Optional.of(entries),
                run.bytes(),
                run.records(),
                run.nextOffset());
    }

    /**
     * Returns the outcome for entries that were read. It has the same buffer, or none, or a copy
     * without the aborted entries.
     */
    static ReadOutcome batches(ReadPlan plan, Set<Compression> accepted, ByteBuf entries) {
        ByteBuffer bytes = entries.nioBuffer();
        EntryRun run = EntryRun.measure(bytes, plan, accepted);
        if (run.abortedBytes() > 0) {
            return run.bytes() == 0
                    ? ReadOutcome.passed(run.nextOffset())
                    : content(run, Unpooled.wrappedBuffer(run.withoutAborted(bytes, plan)));
        }
        if (run.bytes() > 0) {
            return content(run, entries.writerIndex(entries.readerIndex() + run.bytes()));
        }
        return switch (run.stop()) {
            case DONE -> new ReadOutcome.Nothing();
            case AT_END -> new ReadOutcome.Gap(plan.endOffset());
            case DAMAGED ->
                    new ReadOutcome.Failed(Failures.corrupt(plan.leader(), plan.fromOffset()));
            case TOO_LARGE ->
                    new ReadOutcome.Failed(
                            Failures.tooLarge(
                                    RecordBatchLayout.baseOffset(bytes, 0),
                                    RecordBatchLayout.entryBytes(bytes, 0),
                                    plan.maxMessageBytes()));
            case NOT_ACCEPTED -> ReencodedRun.of(bytes, plan, accepted);
        };
    }

    /** Reads single records. */
    ReadOutcome records(ReadPlan plan) {
        return read(
                plan,
                slice -> {
                    ByteBuf entries = HEAP.take(slice);
                    try {
                        return RecordRun.of(entries.nioBuffer(), plan);
                    } finally {
                        entries.release();
                    }
                });
    }

    /** Step that turns a slice into an outcome and closes the slice. */
    private interface Use {
        ReadOutcome of(LogSlice slice) throws IOException;
    }

    private static ReadOutcome read(ReadPlan plan, Use use) {
        try {
            for (int attempt = 1; ; attempt++) {
                try {
                    return readOnce(plan, use);
                } catch (SliceRevokedException e) {
                    if (attempt == MAX_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        } catch (IOException e) {
            if (plan.leader().ended().isPresent()) {
                return new ReadOutcome.Failed(plan.leader().ended().get());
            }
            LOG.warn(
                    "cannot read {} at offset {}", plan.leader().partition(), plan.fromOffset(), e);
            return new ReadOutcome.Failed(Failures.unreadable(plan.leader(), plan.fromOffset(), e));
        }
    }

    private static ReadOutcome readOnce(ReadPlan plan, Use use) throws IOException {

        LogReadResult result =
                plan.leader().read(plan.fromOffset(), plan.visible().endOffset(), plan.maxBytes());
        if (result instanceof LogReadResult.OutOfRange) {
            return new ReadOutcome.Failed(Failures.outOfRange(plan.log(), plan.fromOffset()));
        }
        if (result instanceof LogReadResult.Damaged) {
            return new ReadOutcome.Failed(Failures.corrupt(plan.leader(), plan.fromOffset()));
        }
        LogSlice slice = (LogSlice) result;
        if (slice.bytes() == 0) {
            slice.close();
            return new ReadOutcome.Nothing();
        }
        if (isTooLittle(plan, slice)) {
            slice.close();
            return new ReadOutcome.TooLittle();
        }
        return use.of(slice);
    }

    private static boolean isTooLittle(ReadPlan plan, LogSlice slice) {
        return slice.bytes() < plan.minBytes()
                && slice.nextOffset() < plan.endOffset()
                && slice.nextOffset() >= plan.visible().endOffset();
    }
}
