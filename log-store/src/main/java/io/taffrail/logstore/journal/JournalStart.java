// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Holds the contents of the file {@code journal-start}, which tells a replay at which block the
 * journal begins, and how large the journal is.
 *
 * @param first number of the first block that a replay must read; a round begins there
 * @param blocks capacity of the journal, a multiple of a page; block n is at place n modulo this
 * @param forcedBytes size up to which the journal's file is known to hold blocks
 * @param fileBytes size that the file is known to have; it includes every acknowledged round
 */
record JournalStart(long first, int blocks, long forcedBytes, long fileBytes) {
    static final String FILE_NAME = "journal-start";

    private static final String KIND = "taffrail-journal-start 1";

    // Limits of a step in which the file grows. Each step costs two fsyncs.
    private static final int LEAST_GROWTH_BYTES = 64 << 10;
    private static final int MOST_GROWTH_BYTES = 4 << 20;

    JournalStart(long first, int blocks, long forcedBytes) {
        this(first, blocks, forcedBytes, forcedBytes);
    }

    /** Returns the size of the file that the blocks from {@code from} to {@code end} need. */
    long bytesFor(long from, long end) {
        boolean wraps = positionOf(end) <= positionOf(from);
        return wraps ? (long) blocks * JournalBlock.BYTES : positionOf(end);
    }

    /** Returns the size that the file must get if {@code neededBytes} of it are used. */
    long fileBytesFor(long neededBytes) {
        long growth = Math.max(LEAST_GROWTH_BYTES, Math.min(MOST_GROWTH_BYTES, neededBytes));
        return neededBytes <= fileBytes
                ? fileBytes
                : Math.min((long) blocks * JournalBlock.BYTES, neededBytes + growth);
    }

    /** Returns the position of a block in the journal's file. */
    long positionOf(long number) {
        return number % blocks * JournalBlock.BYTES;
    }

    /** Returns the number of the first block that would overwrite a needed one. */
    long limit() {
        return first + blocks;
    }

    /** Returns the start of an empty journal, whose numbers are above those of all old blocks. */
    JournalStart emptied(int newBlocks) {
        return new JournalStart(
                (limit() / newBlocks + 1) * newBlocks, newBlocks, JournalBlock.PAGE_BYTES);
    }

    /** Replaces the file in a data directory. Durable when it returns. */
    void write(FileSystem files, Path directory) throws IOException {
        file(files, directory)
                .replace(
                        List.of(
                                "first_block " + first,
                                "blocks " + blocks,
                                "forced_bytes " + forcedBytes,
                                "file_bytes " + fileBytes));
    }

    /** Reads the file in a data directory. Returns empty if it is missing or damaged. */
    static Optional<JournalStart> read(FileSystem files, Path directory) throws IOException {
        try {
            return file(files, directory).read().map(JournalStart::parse);
        } catch (DamagedFileException e) {
            return Optional.empty();
        }
    }

    private static JournalStart parse(List<String> lines) {
        // Stored data: format 3 has no fourth line.
        return new JournalStart(
                value(lines.get(0)),
                Math.toIntExact(value(lines.get(1))),
                value(lines.get(2)),
                value(lines.get(lines.size() > 3 ? 3 : 2)));
    }

    private static long value(String line) {
        return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }

    private static SmallFile file(FileSystem files, Path directory) {
        return new SmallFile(files, directory.resolve(FILE_NAME), KIND);
    }
}
