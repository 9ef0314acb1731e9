// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.epoch;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.model.OffsetAndEpoch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Leader epochs of one log, in memory and in the file {@code leader-epochs}. The file is a cache
 * (P20). An epoch is durable there before the recovery point passes its start, because recovery
 * reads all entries above that point. It compares the file with the entries.
 *
 * <p>Epochs and start offsets always ascend together. Changes need the log's lock; {@link #persist}
 * does not. Any thread may read, because readers get an immutable map.
 */
public final class LeaderEpochs {
    public static final String FILE_NAME = "leader-epochs";
    private static final String KIND = "taffrail-leader-epochs 1";

    private final SmallFile file;
    private volatile NavigableMap<Integer, Long> startOffsets;
    private volatile OptionalInt lastAnswer = OptionalInt.of(0);
    private Map<Integer, Long> stored; // guarded by this

    private LeaderEpochs(SmallFile file, NavigableMap<Integer, Long> startOffsets) {
        this.file = file;
        this.startOffsets = startOffsets;
        this.stored = startOffsets;
    }

    private static SmallFile file(FileSystem files, Path directory) {
        return new SmallFile(files, directory.resolve(FILE_NAME), KIND);
    }

    /**
     * Reads the file, without comparing it with the entries. Returns empty if it is missing or
     * damaged.
     */
    public static Optional<LeaderEpochs> read(FileSystem files, Path directory) throws IOException {
        SmallFile file = file(files, directory);
        try {
            Optional<List<String>> lines = file.read();
            if (lines.isEmpty()) {
                return Optional.empty();
            }
            NavigableMap<Integer, Long> startOffsets = new TreeMap<>();
            for (String line : lines.get()) {
                String[] words = line.split(" ", -1);
                startOffsets.put(Integer.parseInt(words[0]), Long.parseLong(words[1]));
            }
            return Optional.of(new LeaderEpochs(file, startOffsets));
        } catch (DamagedFileException e) {
            return Optional.empty();
        }
    }

    /** Returns an object without epochs. Does not change the file. */
    public static LeaderEpochs none(FileSystem files, Path directory) {
        return new LeaderEpochs(file(files, directory), new TreeMap<>());
    }

    /**
     * Adds {@code epoch} if it is newer than all others, because a scan of the log found an entry
     * of it at {@code offset}. Does not change the file.
     */
    public void found(int epoch, long offset) {
        if (startOffsets.isEmpty() || epoch > startOffsets.lastKey()) {
            NavigableMap<Integer, Long> next = new TreeMap<>(startOffsets);
            next.put(epoch, offset);
            startOffsets = next;
        }
    }

    /** Writes the epochs in memory to the file. */
    public synchronized void persist() throws IOException {
        Map<Integer, Long> epochs = startOffsets;
        List<String> lines = new ArrayList<>();
        epochs.forEach((epoch, start) -> lines.add(epoch + " " + start));
        file.replace(lines);
        stored = epochs;
    }

    /** Writes the file if the epochs have changed since it was read or written. */
    public synchronized void persistChanges() throws IOException {
        if (!startOffsets.equals(stored)) {
            persist();
        }
    }

    /**
     * Begins an epoch, before its first entry is appended at {@code startOffset}. Does not change
     * the file.
     */
    public void begin(int epoch, long startOffset) {
        check(
                startOffsets.isEmpty() || epoch > startOffsets.lastKey(),
                "epoch %d is not newer than those in %s",
                epoch,
                startOffsets);
        NavigableMap<Integer, Long> next = new TreeMap<>(startOffsets);
        next.values().removeIf(start -> start >= startOffset); // epochs without entries
        next.put(epoch, startOffset);

        startOffsets = next;
    }

    /** Returns the newest epoch, or empty if nothing was ever appended. */
    public OptionalInt latest() {
        NavigableMap<Integer, Long> current = startOffsets;
        return current.isEmpty() ? OptionalInt.empty() : present(current.lastKey());
    }

    /** Returns the same object while the epoch stays the same, because each append asks. */
    private OptionalInt present(int epoch) {
        OptionalInt answer = lastAnswer;
        if (answer.getAsInt() != epoch) {
            answer = OptionalInt.of(epoch);
            lastAnswer = answer;
        }
        return answer;
    }

    /** Returns the epoch in which the entry at {@code offset} was written. */
    public OptionalInt epochOf(long offset) {
        Integer found = null;
        for (Map.Entry<Integer, Long> entry : startOffsets.entrySet()) {
            if (entry.getValue() > offset) {
                break;
            }
            found = entry.getKey();
        }
        return found == null ? OptionalInt.empty() : present(found);
    }

    /**
     * Returns the largest epoch at or below {@code epoch}, and the offset where it ended: the start
     * of the next epoch, or the log end. Returns empty if every epoch is larger (KIP-279).
     */
    public Optional<OffsetAndEpoch> endOf(int epoch, long logEndOffset) {
        NavigableMap<Integer, Long> current = startOffsets;
        Map.Entry<Integer, Long> floor = current.floorEntry(epoch);
        if (floor == null) {
            return Optional.empty();
        }
        Map.Entry<Integer, Long> next = current.higherEntry(floor.getKey());
        return Optional.of(
                new OffsetAndEpoch(next == null ? logEndOffset : next.getValue(), floor.getKey()));
    }

    /** Returns a copy of the map from epoch to start offset. */
    public NavigableMap<Integer, Long> startOffsets() {
        return new TreeMap<>(startOffsets);
    }

    /**
     * Removes epochs that begin at or above {@code endOffset}, because their entries were
     * truncated. Does not change the file.
     */
    public void truncateFromEnd(long endOffset) {
        NavigableMap<Integer, Long> next = new TreeMap<>(startOffsets);
        next.values().removeIf(start -> start >= endOffset);
        startOffsets = next;
    }

    /**
     * Removes epochs that ended at or below the log start, and moves the start of the epoch that
     * contains it. Does not change the file.
     */
    public void truncateFromStart(long logStartOffset) {
        OptionalInt spanning = epochOf(logStartOffset);
        NavigableMap<Integer, Long> next = new TreeMap<>(startOffsets);
        next.values().removeIf(start -> start <= logStartOffset);
        spanning.ifPresent(epoch -> next.put(epoch, logStartOffset));
        startOffsets = next;
    }
}
