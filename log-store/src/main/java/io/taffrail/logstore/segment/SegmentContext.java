// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.model.TopicPartition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Settings and files that all segments of a log share.
 *
 * @param indexIntervalBytes bytes of log for each slot of an index
 * @param maxProducers limit of the node, which also bounds each producer state that is rebuilt
 * @param abortsOnDisk whether such a state may evict aborted ranges
 * @param room space for copies of entries
 */
public record SegmentContext(
        FileSystem files,
        Path directory,
        TopicPartition partition,
        TimestampType timestampType,
        int indexIntervalBytes,
        int maxProducers,
        boolean abortsOnDisk,
        BackgroundDiskBudget room) {
    public static final String LOG_SUFFIX = ".log";

    /** Suffix of entries that a repair has taken out of the log, until the log has them again. */
    public static final String KEPT_SUFFIX = ".kept";

    /** Suffix of bytes that have left the log for good. Only the operator deletes them. */
    public static final String REMOVED_SUFFIX = ".removed";

    private static final int OFFSET_DIGITS = 20;
    private static final Pattern OFFSET = Pattern.compile("\\d{20}");

    /**
     * Returns the path of a file of the segment at {@code baseOffset}. The name is the offset in 20
     * digits and a suffix, so that names sort like offsets.
     */
    public Path file(long baseOffset, String suffix) {
        return file(directory, baseOffset, suffix);
    }

    /** Returns the path of a file of a segment in the directory of any log. */
    public static Path file(Path directory, long baseOffset, String suffix) {
        String digits = Long.toString(baseOffset);
        return directory.resolve("0".repeat(OFFSET_DIGITS - digits.length()) + digits + suffix);
    }

    /** Returns the offsets in the names of the files that have this suffix. */
    public static List<Long> offsetsOf(List<Path> paths, String suffix) {
        List<Long> offsets = new ArrayList<>();
        for (Path path : paths) {
            String name = path.getFileName().toString();
            if (name.length() == OFFSET_DIGITS + suffix.length()
                    && name.endsWith(suffix)
                    && OFFSET.matcher(name).lookingAt()) {
                offsets.add(Long.parseLong(name.substring(0, OFFSET_DIGITS)));
            }
        }
        return offsets;
    }

    /** Returns the context of the same log with other access to its files. */
    public SegmentContext on(FileSystem other) {
        return new SegmentContext(
                other,
                directory,
                partition,
                timestampType,
                indexIntervalBytes,
                maxProducers,
                abortsOnDisk,
                room);
    }

    IndexFile indexFile(long baseOffset, IndexFile.Kind kind) {
        return new IndexFile(
                files, file(baseOffset, kind.suffix()), kind, timestampType, baseOffset);
    }
}
