// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/**
 * Remembers where the newest appends of one log are in the shared {@link TailBuffer}, so that
 * readers at the log end get them from memory. Thread-safe; its lock is never held during I/O.
 */
final class LogTail {
    /** Appends that are remembered. A reader that lacks more of them reads the file. */
    private static final int MAX_APPENDS = 64;

    /** Appends without any reader after which no more are copied, until one comes. */
    static final int MAX_UNREAD = 4 * MAX_APPENDS;

    /**
     * Uncommitted bytes from which appends are not copied. Such a log needs throughput, and its
     * followers are served better by long runs from the file than by each append at once.
     */
    static final int MAX_BACKLOG_BYTES = 128 << 10;

    private record Append(long baseOffset, long endOffset, long position, int bytes) {}

    private final TailBuffer buffer;
    private final LongSupplier highWatermark;
    private final List<Append> appends = new ArrayList<>(0); // guarded by this
    private int unread; // guarded by this
    private boolean hadReader; // guarded by this

    LogTail(TailBuffer buffer, LongSupplier highWatermark) {
        this.highWatermark = highWatermark;
        this.buffer = buffer;
    }

    /** Called with the entries that have moved the log end from one offset to the other. */
    synchronized void appended(long baseOffset, long endOffset, ByteBuffer[] entries) {
        long bytes = 0;
        for (ByteBuffer part : entries) {
            bytes += part.remaining();
        }
        long recordBytes = bytes / Math.max(1, endOffset - baseOffset); // an estimate for all
        long backlogBytes = (baseOffset - highWatermark.getAsLong()) * recordBytes;
        if (bytes > TailBuffer.MAX_APPEND_BYTES
                || unread == MAX_UNREAD
                || backlogBytes > MAX_BACKLOG_BYTES) {
            return;
        }
        unread++;
        if (appends.size() == MAX_APPENDS) {
            appends.remove(0);
        }
        appends.add(
                new Append(baseOffset, endOffset, buffer.add(entries, (int) bytes), (int) bytes));
        dropOverwritten();
    }

    /**
     * Called instead of {@link #appended} at a follower. Copies nothing before the first read,
     * because many followers have no readers.
     */
    synchronized void replicated(long baseOffset, long endOffset, ByteBuffer[] entries) {
        if (hadReader) {
            appended(baseOffset, endOffset, entries);
        }
    }

    /** Frees the places of appends that other logs have overwritten. */
    synchronized void dropOverwritten() {
        while (!appends.isEmpty() && !buffer.holds(appends.get(0).position())) {
            appends.remove(0);
        }
    }

    /** Forgets all appends. Called before the log end falls. */
    synchronized void clear() {
        appends.clear();
    }

    /** Returns the index of the first append from an offset on. Most readers are at the end. */
    private int indexOf(long offset) {
        int index = appends.size();
        while (index > 0 && appends.get(index - 1).baseOffset() >= offset) {
            index--;
        }
        return index;
    }

    /** Implements {@link PartitionLog#readRecent}. */
    synchronized Optional<RecentEntries> read(
            long fromOffset, long endOffset, int maxBytes, IntFunction<ByteBuffer> memory) {
        unread = 0;
        hadReader = true;
        int first = indexOf(fromOffset);
        int end = first;
        long nextOffset = fromOffset;
        int bytes = 0;
        for (; end < appends.size(); end++) {
            Append append = appends.get(end);
            if (append.baseOffset() != nextOffset
                    || append.endOffset() > endOffset
                    || bytes + append.bytes() > maxBytes) {
                break;
            }
            nextOffset = append.endOffset();
            bytes += append.bytes();
        }
        if (end == first) {
            return Optional.empty();
        }
        ByteBuffer entries = memory.apply(bytes);
        int start = entries.position();
        for (int i = first; i < end; i++) {
            Append append = appends.get(i);
            if (!buffer.read(append.position(), append.bytes(), entries)) {
                return Optional.empty();
            }
        }
        return Optional.of(new RecentEntries(entries.flip().position(start), nextOffset));
    }
}
