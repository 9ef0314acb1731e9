// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.fetch;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Limits the memory of the records that a consumer has fetched ahead. Flow-control credit alone is
 * no limit, because each partition may exceed its window by a batch. At the limit, partition
 * readers close their slots in the fetch stream, and take turns to open them again. Used only under
 * the consumer's lock.
 */
final class FetchMemory {
    /**
     * Room for the batches that exceed their windows. With few partitions, no reader has to wait.
     */
    private static final long EXCESS_BYTES = 32 << 20;

    private final long limitBytes;

    /** Readers that need a turn for their next slot, with the size that it will probably bring. */
    private final Map<PartitionReader, Long> deferred = new HashMap<>();

    private final Set<PartitionReader> waiting = new LinkedHashSet<>();
    private final Map<PartitionReader, Long> expected = new HashMap<>(); // have had their turn
    private long expectedBytes;
    private long heldBytes;

    FetchMemory(long maxBufferedBytes) {
        this.limitBytes = maxBufferedBytes + EXCESS_BYTES;
    }

    /** Counts fetched bytes, or released ones if the number is negative. */
    void add(long bytes) {
        heldBytes += bytes;
    }

    boolean hasRoom(long bytes) {
        return heldBytes + bytes <= limitBytes;
    }

    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    /** Closes a reader's slot, and makes its next one wait for room. */
    void defer(PartitionReader reader) {
        deferred.put(reader, reader.bytesOfATurn());
        reader.closeSlot();
    }

    boolean isDeferred(PartitionReader reader) {
        return deferred.containsKey(reader);
    }

    /** Queues a deferred reader, unless it is paused. */
    void awaitTurn(PartitionReader reader) {
        if (reader.isPaused()) {
            waiting.remove(reader);
        } else {
            waiting.add(reader);
        }
    }

    /**
     * Returns the reader that has waited longest, if there is room for it.
     *
     * @param isStarved whether poll has no records. One reader then continues even without room
     */
    Optional<PartitionReader> nextTurn(boolean isStarved) {
        if (waiting.isEmpty()) {
            return Optional.empty();
        }
        PartitionReader first = waiting.iterator().next();
        long bytes = deferred.get(first);
        if (!hasRoom(expectedBytes + bytes) && !(isStarved && expected.isEmpty())) {
            return Optional.empty();
        }
        forget(first);
        expected.put(first, bytes);
        expectedBytes += bytes;
        return Optional.of(first);
    }

    /** Frees the room that was kept for a reader's turn. */
    void endTurn(PartitionReader reader) {
        Long bytes = expected.remove(reader);
        expectedBytes -= bytes == null ? 0 : bytes;
    }

    /** Called regularly, so that partitions that send nothing do not stop the others. */
    void endTurns() {
        expected.clear();
        expectedBytes = 0;
    }

    void forget(PartitionReader reader) {
        deferred.remove(reader);
        waiting.remove(reader);
        endTurn(reader);
    }
}
