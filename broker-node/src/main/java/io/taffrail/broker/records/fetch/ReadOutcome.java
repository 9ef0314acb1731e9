// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.netty.buffer.ByteBuf;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Outcome of one read of the log. */
sealed interface ReadOutcome {
    /**
     * Records or batches to send.
     *
     * @param message contains records, or batches that were encoded again. Empty if there are
     *     entries
     * @param entries unchanged entries of the log. The owner of the outcome must release them
     * @param costBytes value of {@code FetchResponse.cost_bytes}
     * @param costRecords value of {@code FetchResponse.cost_records}
     * @param nextOffset offset where the next read begins
     */
    record Content(
            FetchResponse.Builder message,
            Optional<ByteBuf> entries,
            long costBytes,
            long costRecords,
            long nextOffset)
            implements ReadOutcome {
        @Override
        public void discard() {
            entries.ifPresent(ByteBuf::release);
        }
    }

    /** There is no committed record at this offset yet. */
    record Nothing() implements ReadOutcome {}

    /** There are records, but less than the client's minimum. */
    record TooLittle() implements ReadOutcome {}

    /** The next entry has so many bytes, which need a read with a higher limit. */
    record AboveLimit(int bytes) implements ReadOutcome {}

    /** The client cannot decompress the next entry, and this read may not encode it again. */
    record NotAccepted() implements ReadOutcome {}

    /**
     * The entries are being downloaded from the object store.
     *
     * @param over completes when the caller may read again, or with the error of this read
     */
    record Downloading(CompletableFuture<Optional<LogFailure>> over) implements ReadOutcome {}

    /** There is no record before {@code nextOffset}. */
    record Gap(long nextOffset) implements ReadOutcome {}

    /** The read failed, and so would the next one. */
    record Failed(LogFailure failure) implements ReadOutcome {}

    /**
     * Returns a response without records that moves the client past markers and aborted records.
     */
    static Content passed(long nextOffset) {
        return new Content(FetchResponse.newBuilder(), Optional.empty(), 0, 0, nextOffset);
    }

    /** Releases what the outcome holds, if it is not sent. */
    default void discard() {}
}
