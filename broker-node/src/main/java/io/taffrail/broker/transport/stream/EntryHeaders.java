// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static io.taffrail.model.batch.RecordBatchLayout.HEADER_BYTES;

import io.taffrail.logstore.LogSlice;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Holds the headers of the stored record batches in a log slice, one after the other, and computes
 * a checksum over them for the receiver. They are all that the broker reads of batches that it
 * sends straight from their file (zero-copy).
 */
public record EntryHeaders(ByteBuffer bytes) {
    /** Average size of entries below which reading their headers costs more than reading all. */
    private static final int MIN_ENTRY_BYTES = 8 << 10;

    /** Number of small entries that may come before large ones. */
    private static final int SPARE_ENTRIES = 4;

    /** Reads the headers. Returns empty if the entries are small, or one of them is not whole. */
    static Optional<EntryHeaders> of(LogSlice slice) throws IOException {
        ByteBuffer headers =
                ByteBuffer.allocate(
                        HEADER_BYTES * (SPARE_ENTRIES + 1 + slice.bytes() / MIN_ENTRY_BYTES));
        int at = 0;
        for (int count = 0; at < slice.bytes(); count++) {
            int start = count * HEADER_BYTES;
            if (count > SPARE_ENTRIES + at / MIN_ENTRY_BYTES
                    || slice.read(at, headers.limit(start + HEADER_BYTES)) < HEADER_BYTES
                    || !isWhole(headers, start, slice.bytes() - at)) {
                return Optional.empty();
            }
            at += RecordBatchLayout.entryBytes(headers, start);
        }
        return Optional.of(new EntryHeaders(headers.flip()));
    }

    /** Returns whether a header describes an entry of at most {@code leftBytes}. */
    public static boolean isWhole(ByteBuffer header, int at, int leftBytes) {
        return leftBytes >= HEADER_BYTES
                && header.get(at) == RecordBatchLayout.ENTRY_TAG
                && RecordBatchLayout.lengthIsCanonical(header, at)
                && RecordBatchLayout.entryBytes(header, at) >= HEADER_BYTES
                && RecordBatchLayout.entryBytes(header, at) <= leftBytes
                && RecordBatchLayout.recordCount(header, at) >= 0;
    }

    /** Returns the checksum of the headers, which contain the checksums of their entries. */
    public int digest() {
        CRC32C digest = new CRC32C();
        digest.update(bytes.duplicate());
        return (int) digest.getValue();
    }

    /** Returns whether these are whole entries whose headers have this {@link #digest}. */
    public static boolean haveDigest(ByteBuffer entries, int expected) {
        CRC32C digest = new CRC32C();
        int at = entries.position();
        while (isWhole(entries, at, entries.limit() - at)) {
            digest.update(entries.slice(at, HEADER_BYTES));
            at += RecordBatchLayout.entryBytes(entries, at);
        }
        return at == entries.limit() && (int) digest.getValue() == expected;
    }
}
