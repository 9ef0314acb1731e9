// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.compaction.RewritePlan;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.segment.BackgroundDiskBudget;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.segment.SegmentIndexBuilder;
import io.taffrail.model.batch.CompactionRecordFilter;
import io.taffrail.model.batch.EntryRewriter;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the file that will replace one or more neighbouring segments, with the records that
 * compaction keeps or that a trim has left. It does not use the disk's reserve. For one thread.
 */
final class CompactedCopy {
    private static final Logger LOG = LoggerFactory.getLogger(CompactedCopy.class);
    private static final int WRITE_BYTES = 1 << 20;

    /**
     * Bytes after which the file is forced, so that no fsync of an append waits behind many more.
     */
    private static final int FORCE_BYTES = 32 << 20;

    private final SegmentContext context;
    private final BackgroundDiskBudget room;
    private final List<Segment> originals;
    private final long baseOffset;
    private final long keptBytes;
    private final Path path;
    private final SegmentIndexBuilder draft;
    private final EntryRewriter rewriter;
    private final ByteBuffer unwritten;
    private long bytesWritten;

    CompactedCopy(PartitionLog log, List<Segment> originals, RewritePlan.Group plan) {
        this(log, originals, originals.get(0).baseOffset(), plan.bytesBefore(), plan.keptBytes());
    }

    CompactedCopy(
            PartitionLog log,
            List<Segment> originals,
            long baseOffset,
            long bytesBefore,
            long keptBytes) {
        this.context = log.context();
        this.room = log.environment().reserve().room(keptBytes <= bytesBefore / 2);
        this.originals = originals;
        this.baseOffset = baseOffset;
        this.keptBytes = keptBytes;
        this.path = CompactionSwap.newFile(context, baseOffset);
        this.draft = new SegmentIndexBuilder(context, baseOffset);
        this.rewriter =
                new EntryRewriter(
                        context.partition().topicId(),
                        context.partition().partition(),
                        LogConfig.MAX_DECOMPRESSED_BYTES);
        this.unwritten = ByteBuffer.allocate((int) Math.min(WRITE_BYTES, bytesBefore));
    }

    long bytesWritten() {
        return bytesWritten;
    }

    /**
     * Writes and forces the file, and returns the swap that puts it into the log.
     *
     * @throws DiskFullException as soon as the rest of the file would not fit
     */
    CompactionSwap write(CompactionReader reader, CompactionFilter filter) throws IOException {
        room.require(keptBytes);
        long endOffset = originals.get(originals.size() - 1).endOffset();
        try (LogFile file = context.files().open(path, OpenMode.CREATE)) {
            file.truncate(0);
            for (Segment segment : originals) {
                CompactionRecordFilter latest = filter.latestIn(segment);
                reader.forEachEntry(
                        segment,
                        (entry, at) -> {
                            ByteBuffer kept =
                                    rewrite(entry, at, filter.recordsOf(entry, at, latest));
                            boolean hasRecords = RecordBatchLayout.recordCount(kept, 0) > 0;
                            if (filter.keepsEntry(entry, at, hasRecords, endOffset)) {
                                append(file, kept);
                            }
                            return true;
                        });
            }
            writeBytes(file, unwritten.flip());
            file.force();
        }
        return new CompactionSwap(
                context, originals.stream().map(Segment::baseOffset).toList(), draft);
    }

    /**
     * Works like {@link #write}, but copies the entries of one segment unchanged, from the copy's
     * base offset on.
     */
    CompactionSwap writeRest(CompactionReader reader) throws IOException {
        room.require(keptBytes);
        Segment original = originals.get(0);
        try (LogFile file = context.files().open(path, OpenMode.CREATE)) {
            file.truncate(0);
            reader.forEachEntry(
                    original,
                    (entry, at) -> {
                        if (RecordBatchLayout.endOffset(entry, at) > baseOffset) {
                            append(file, entry.slice(at, RecordBatchLayout.entryBytes(entry, at)));
                        }
                        return true;
                    });
            writeBytes(file, unwritten.flip());
            file.force();
        }
        return new CompactionSwap(context, List.of(baseOffset, original.baseOffset()), draft);
    }

    private ByteBuffer rewrite(ByteBuffer entry, int at, CompactionRecordFilter records) {
        return rewriter.rewrite(entry, at, records, /* keepEmpty= */ true).orElseThrow().slice();
    }

    private void append(LogFile file, ByteBuffer entry) throws IOException {
        draft.add(entry);
        if (entry.remaining() > unwritten.remaining()) {
            writeBytes(file, unwritten.flip());
            unwritten.clear();
        }
        if (entry.remaining() > unwritten.remaining()) {
            writeBytes(file, entry);
        } else {
            unwritten.put(entry);
        }
    }

    private void writeBytes(LogFile file, ByteBuffer bytes) throws IOException {
        long position = bytesWritten;
        int count = bytes.remaining();
        room.require(Math.max(count, keptBytes - position));
        file.write(position, bytes);
        bytesWritten += count;
        if (bytesWritten / FORCE_BYTES > position / FORCE_BYTES) {
            file.force();
        }
    }

    /** Deletes the file if it has not become a segment. After a failure, the next opening does. */
    void deleteLeftover() {
        try {
            CompactionSwap.deleteUnannounced(context, baseOffset);
        } catch (LogFailedException e) {
            // The log is closed, and its directory may belong to another one.
        } catch (IOException e) {
            LOG.warn(
                    "cannot delete {}, so it takes space until the next start: {}",
                    path,
                    e.toString());
        }
    }
}
