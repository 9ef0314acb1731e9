// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Appends the {@link KeptEntries} that a repair has set aside to their log again. An entry
 * continues the log only if nothing is missing between them, and if both have the same history: the
 * log's last offset must have the epoch that it had before this entry (I2). Not thread-safe.
 */
final class KeptEntriesRestore {
    private static final int RUN_BYTES = 1 << 20;

    private final PartitionLog log;
    private final KeptEntries.Appender appender;
    private ByteBuffer run = ByteBuffer.allocate(RUN_BYTES);

    // End of the log, with the entries in the run
    private long endOffset;
    private OptionalInt endEpoch;
    private long runOffset;

    // End of the kept entries that were read
    private long readOffset = -1;
    private OptionalInt readEpoch = OptionalInt.empty(); // empty if damage hides it

    KeptEntriesRestore(PartitionLog log, KeptEntries.Appender appender) {
        this.log = log;
        this.appender = appender;
        this.endOffset = log.logEndOffset();
        this.endEpoch = log.epochOf(endOffset - 1);
        this.runOffset = endOffset;
    }

    /** Reads the files, ordered by offset. Returns false if the appender refused a run. */
    boolean run(List<KeptSegmentFile> files) throws IOException {
        int repairEpoch = -1;
        for (KeptSegmentFile file : files) {
            if (file.fromOffset() > endOffset || file.endOffset() < endOffset) {
                continue;
            }
            if (file.fromOffset() != readOffset || file.leaderEpoch() != repairEpoch) {
                readOffset = file.fromOffset();
                readEpoch = OptionalInt.empty();
            }
            repairEpoch = file.leaderEpoch();
            try (LogFile open =
                    log.context().files().open(file.in(log.directory()), OpenMode.READ)) {
                if (!read(open, file.endOffset())) {
                    return false;
                }
            } catch (NoSuchFileException e) {
                // It was released meanwhile, or an operator needed its room.
            }
        }
        return appendRun();
    }

    private boolean read(LogFile file, long fileEndOffset) throws IOException {
        EntryScanner entries = scanner(file, 0);
        while (!entries.atEnd() && readOffset <= endOffset) {
            EntryCheck check = entries.next();
            if (check != EntryCheck.VALID || baseOffset(entries) < readOffset) {
                Optional<Long> next = stepOver(entries, check, file.size());
                readOffset = next.isPresent() ? baseOffset(entries) : fileEndOffset;
                if (next.isEmpty()) {
                    break;
                }
                entries = scanner(file, next.get());
                continue;
            }
            int epoch = RecordBatchLayout.leaderEpoch(entries.buffer(), entries.at());
            if (baseOffset(entries) >= endOffset
                    && hasSameHistory(epoch)
                    && !take(entries, epoch)) {
                return false;
            }
            readOffset = RecordBatchLayout.endOffset(entries.buffer(), entries.at());
            readEpoch = OptionalInt.of(epoch);
        }
        return true;
    }

    /** Returns the position of the next valid entry, if there is one. */
    private Optional<Long> stepOver(EntryScanner entries, EntryCheck check, long fileBytes)
            throws IOException {
        long end = -1;
        readEpoch = OptionalInt.empty();
        if (check == EntryCheck.BAD_BODY_CHECKSUM) { // its length and epoch are still proven
            end = entries.position() + RecordBatchLayout.entryBytes(entries.buffer(), entries.at());
            readEpoch =
                    OptionalInt.of(RecordBatchLayout.leaderEpoch(entries.buffer(), entries.at()));
        }
        Optional<Long> next = entries.findValidEntry(readOffset, 0);
        if (next.orElse(fileBytes) != end) {
            readEpoch = OptionalInt.empty();
        }
        return next;
    }

    /** A gap that compaction left belongs to the epoch of the entry behind it. */
    private boolean hasSameHistory(int epoch) {
        return endEpoch.isEmpty()
                || endEpoch.getAsInt() == epoch
                || (readOffset == endOffset && readEpoch.equals(endEpoch));
    }

    private boolean take(EntryScanner entries, int epoch) throws IOException {
        int bytes = RecordBatchLayout.entryBytes(entries.buffer(), entries.at());
        if (bytes > run.remaining() && !appendRun()) {
            return false;
        }
        if (bytes > run.capacity()) {
            run = ByteBuffer.allocate(bytes);
        }
        run.put(entries.buffer().slice(entries.at(), bytes));
        endOffset = RecordBatchLayout.endOffset(entries.buffer(), entries.at());
        endEpoch = OptionalInt.of(epoch);
        return true;
    }

    private boolean appendRun() throws IOException {
        if (run.position() == 0) {
            return true;
        }
        boolean appended = appender.append(run.flip(), runOffset);
        run.clear();
        runOffset = endOffset;
        return appended;
    }

    private EntryScanner scanner(LogFile file, long position) throws IOException {
        return new EntryScanner(
                file, log.partition(), EntryScanner.Depth.WHOLE, position, file.size());
    }

    private static long baseOffset(EntryScanner entries) {
        return RecordBatchLayout.baseOffset(entries.buffer(), entries.at());
    }
}
