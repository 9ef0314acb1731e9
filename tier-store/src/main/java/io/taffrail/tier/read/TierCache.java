// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.read;

import io.taffrail.api.internal.v1.TierFooter;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.api.internal.v1.TierSection;
import io.taffrail.model.Clock;
import io.taffrail.tier.bucket.PartitionObjects;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Caches what all readers of a broker download from the object store: chunks of record batches, and
 * the footers and index pages that locate them (S10). Thread-safe. Never blocks.
 */
public final class TierCache {
    /** Time in which the reader that asked for a chunk must come for it. */
    private static final Duration CHUNK_TURN = Duration.ofMillis(500);

    /** Heap of a parsed footer or page, as a multiple of its size in the store. */
    private static final int PARSED_FACTOR = 4;

    /** Heap of an entry of the cache without its value. */
    private static final int ENTRY_BYTES = 512;

    private final DownloadCache<ByteBuffer> chunks;
    private final DownloadCache<TierFooter> footers;
    private final DownloadCache<List<TierNode>> pages;

    /**
     * Creates a cache. Indexes have shares of their own, so that a reader that waits for its chunk
     * does not lose the footer that finds it.
     *
     * @param threads executor for requests to the store, which block
     */
    public TierCache(
            long capacityBytes, Executor threads, ScheduledExecutorService timer, Clock clock) {
        Duration indexTurn = CHUNK_TURN.dividedBy(5);
        chunks = new DownloadCache<>(capacityBytes / 16 * 12, CHUNK_TURN, threads, timer, clock);
        footers = new DownloadCache<>(capacityBytes / 16 * 3, indexTurn, threads, timer, clock);
        pages = new DownloadCache<>(capacityBytes / 16, indexTurn, threads, timer, clock);
    }

    /** Returns the heap of all values and of the downloads in progress. */
    public long usedBytes() {
        return chunks.usedBytes() + footers.usedBytes() + pages.usedBytes();
    }

    List<TierNode> page(PartitionObjects objects, TierNode page) throws IOException {
        return pages.get(
                key(objects, page, page.getIndex()), parsedBytes(page), () -> objects.page(page));
    }

    TierFooter footer(PartitionObjects objects, TierNode object) throws IOException {
        return footers.get(
                key(objects, object, object.getIndex()),
                parsedBytes(object),
                () -> objects.footer(object));
    }

    /** Returns a footer that is in memory, or requests it if there is room. */
    Optional<TierFooter> footerAhead(PartitionObjects objects, TierNode object) {
        DownloadCache.Key key = key(objects, object, object.getIndex());
        return footers.getAhead(key, parsedBytes(object), () -> objects.footer(object))
                ? footers.peek(key)
                : Optional.empty();
    }

    /** Notes that a reader has passed an object. */
    void finishFooter(PartitionObjects objects, TierNode object) {
        footers.finish(key(objects, object, object.getIndex()));
    }

    /** Returns the entries of a chunk, which the caller must not change. */
    ByteBuffer chunk(PartitionObjects objects, TierNode object, TierSection chunk)
            throws IOException {
        return chunks.get(
                        key(objects, object, chunk),
                        heapBytes(chunk),
                        () -> objects.section(object, chunk))
                .duplicate();
    }

    /** Requests a chunk if there is room. Returns whether it is or will be in memory. */
    boolean chunkAhead(PartitionObjects objects, TierNode object, TierSection chunk) {
        return chunks.getAhead(
                key(objects, object, chunk),
                heapBytes(chunk),
                () -> objects.section(object, chunk));
    }

    /** Notes that a reader has passed a chunk. */
    void finish(PartitionObjects objects, TierNode object, TierSection chunk) {
        chunks.finish(key(objects, object, chunk));
    }

    private static DownloadCache.Key key(
            PartitionObjects objects, TierNode node, TierSection section) {
        return new DownloadCache.Key(objects.keyOf(node), section.getPosition());
    }

    private static long heapBytes(TierSection chunk) {
        return (long) chunk.getBytes() + ENTRY_BYTES;
    }

    private static long parsedBytes(TierNode node) {
        return (long) node.getIndex().getBytes() * PARSED_FACTOR + ENTRY_BYTES;
    }
}
