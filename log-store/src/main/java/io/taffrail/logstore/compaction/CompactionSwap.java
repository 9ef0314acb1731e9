// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.compaction;

import io.taffrail.logstore.files.Directory;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentIndexBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Replacement of several neighbouring segments by one rewritten segment. A crash leaves either the
 * originals or the new one.
 *
 * @param baseOffsets base offset of the new segment, then those of the originals that have another
 *     one
 * @param draft the new segment
 */
public record CompactionSwap(
        SegmentContext context, List<Long> baseOffsets, SegmentIndexBuilder draft) {
    /** Suffix of a rewritten segment that has not replaced the originals yet. */
    public static final String SUFFIX = ".compacted";

    private static final String FILE_NAME = "compaction-swap";
    private static final String KIND = "taffrail-compaction-swap 1";

    /**
     * Returns the file of the rewritten segment at {@code baseOffset} before it replaces the
     * originals.
     */
    public static Path newFile(SegmentContext context, long baseOffset) {
        return context.file(baseOffset, SUFFIX);
    }

    /**
     * Writes down, durably, which segments will be replaced. This is the first step. The new file
     * must be forced before. The swap can still be undone after it.
     */
    public void announce() throws IOException {
        note(context).replace(baseOffsets.stream().map(Object::toString).toList());
    }

    /**
     * Replaces the originals, which must be retired. This is the second step. Durable when it
     * returns. Needs no further file descriptor, because a swap cannot stop halfway.
     *
     * @param directory directory of the log
     */
    public Segment carryOut(Directory directory) throws IOException {
        FileSystem files = context.files();
        long first = baseOffsets.get(0);
        // Delete the old indexes first, durably. Otherwise they could be taken for those of the new
        // file.
        Segment.deleteIndexes(context, first);
        directory.sync();
        files.rename(newFile(context, first), context.file(first, SegmentContext.LOG_SUFFIX));
        directory.sync();
        deleteOthers(context, baseOffsets, directory);
        return draft.finish();
    }

    /**
     * Deletes a rewritten segment, if there is one. It must stay once a swap is announced, because
     * {@link #recover} would take its absence for a rename, and delete originals.
     */
    public static void deleteUnannounced(SegmentContext context, long baseOffset)
            throws IOException {
        Path file = newFile(context, baseOffset);
        if (context.files().exists(file) && !context.files().exists(note(context).path())) {
            context.files().delete(file);
        }
    }

    private static void deleteOthers(
            SegmentContext context, List<Long> baseOffsets, Directory directory)
            throws IOException {
        FileSystem files = context.files();
        for (long base : baseOffsets.subList(1, baseOffsets.size())) {
            Segment.deleteIndexes(context, base);
            if (files.exists(context.file(base, SegmentContext.LOG_SUFFIX))) {
                files.delete(context.file(base, SegmentContext.LOG_SUFFIX));
            }
        }
        directory.sync();
        files.delete(note(context).path());
        directory.sync();
    }

    /**
     * Undoes or finishes a swap that a crash interrupted, when the log is opened. Adds what it did
     * to {@code notes}.
     */
    public static void recover(SegmentContext context, List<String> notes) throws IOException {
        FileSystem files = context.files();
        Optional<List<String>> note = note(context).read();
        if (note.isPresent()) {
            List<Long> bases = new ArrayList<>();
            note.get().forEach(line -> bases.add(Long.parseLong(line)));
            if (files.exists(newFile(context, bases.get(0)))) {
                files.delete(note(context).path());
                files.syncDirectory(context.directory());
                notes.add("cancelled an interrupted compaction that had not replaced any segment");
            } else {
                try (Directory directory = files.openDirectory(context.directory())) {
                    deleteOthers(context, bases, directory);
                }
                notes.add("finished an interrupted compaction that was replacing segments");
            }
        }
        for (Path file : files.list(context.directory())) {
            if (file.toString().endsWith(SUFFIX)) {
                files.delete(file);
            }
        }
    }

    /** Returns whether a file gives {@link #recover} work. */
    public static boolean isLeftOver(Path file) {
        return file.endsWith(FILE_NAME) || file.toString().endsWith(SUFFIX);
    }

    private static SmallFile note(SegmentContext context) {
        return new SmallFile(context.files(), context.directory().resolve(FILE_NAME), KIND);
    }
}
