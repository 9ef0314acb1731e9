// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.Plural;
import java.io.IOException;
import java.util.Locale;

/**
 * Counts of the records that an append added to the log.
 *
 * @param lineBytes size of the lines, including newlines
 * @param firstOffset offset of the first record
 * @param endOffset offset after the last record
 */
record AppendTally(
        long records,
        long lineBytes,
        long batches,
        long storedBytes,
        long firstOffset,
        long endOffset) {
    static AppendTally at(long logEndOffset) {
        return new AppendTally(0, 0, 0, 0, logEndOffset, logEndOffset);
    }

    AppendTally plus(long moreRecords, long moreLineBytes, long moreStoredBytes) {
        return new AppendTally(
                records + moreRecords,
                lineBytes + moreLineBytes,
                batches + 1,
                storedBytes + moreStoredBytes,
                firstOffset,
                endOffset + moreRecords);
    }

    String summary(long nanos) {
        if (records == 0) {
            return "appended nothing";
        }
        return String.format(
                Locale.ROOT,
                "appended %s, %s, in %s, %d bytes stored, offsets %d to %d,"
                        + " in %.2f s: %.1f MB/s",
                Plural.of(records, "record"),
                Plural.of(lineBytes, "byte"),
                Plural.of(batches, "batch"),
                storedBytes,
                firstOffset,
                endOffset - 1,
                nanos / 1e9,
                megabytesPerSecond(nanos));
    }

    /** Writes the counts as fields, with underscores as in the other commands for logs. */
    void write(JsonGenerator json, long nanos) throws IOException {
        JsonLines.int64(json, "records", records);
        JsonLines.int64(json, "bytes", lineBytes);
        JsonLines.int64(json, "batches", batches);
        JsonLines.int64(json, "stored_bytes", storedBytes);
        JsonLines.int64(json, "base_offset", firstOffset);
        JsonLines.int64(json, "end_offset", endOffset);
        json.writeNumberField("seconds", nanos / 1e9);
    }

    String progress(long nanos) {
        return String.format(
                Locale.ROOT,
                "%d records, %.0f MB, %.1f MB/s",
                records,
                lineBytes / 1e6,
                megabytesPerSecond(nanos));
    }

    private double megabytesPerSecond(long nanos) {
        return lineBytes * 1e3 / Math.max(nanos, 1);
    }
}
