// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.read;

import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierFooter;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.TierExtents;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads the uploaded records that one manifest lists, as a reader with one isolation level sees
 * them (S9). No method blocks: if bytes must be downloaded first, it throws a {@link
 * NotLoadedException}, and the caller tries again later. Thread-safe.
 */
public final class TieredLogReader {
    /** Downloads at a time for one reader. With 30 ms for each, eight give only 150 MB/s. */
    static final int CHUNKS_AHEAD = 16;

    private static final int USUAL_CHUNK_BYTES = 1 << 20;

    /**
     * Whole entries that the reader may see, possibly none. The buffer is shared, so a caller that
     * keeps the bytes must copy them.
     *
     * @param nextOffset offset for the next read, after any aborted entries
     */
    public record Entries(ByteBuffer bytes, long nextOffset) {}

    /** Chunk, with the object that has it. */
    record Located(TierNode object, TierChunk chunk) {
        TierExtent extent() {
            return chunk.getExtent();
        }
    }

    private final TierCache cache;
    private final PartitionObjects objects;
    private final TierManifest manifest;
    private final boolean committedOnly;

    /**
     * @param committedOnly whether aborted records are hidden
     */
    public TieredLogReader(
            TierCache cache,
            PartitionObjects objects,
            TierManifest manifest,
            boolean committedOnly) {
        this.cache = cache;
        this.objects = objects;
        this.manifest = manifest;
        this.committedOnly = committedOnly;
    }

    /** Returns the uploaded end. */
    public long endOffset() {
        return manifest.getEnd().getOffset();
    }

    /**
     * Returns the entries from the one that holds {@code offset}: as many as fit into {@code
     * maxBytes}, but at least one. Starts to download the next chunks when it has finished one.
     */
    public Entries read(long offset, int maxBytes) throws IOException {
        Located located = locate(offset);
        Entries entries = entriesOf(located, offset, maxBytes);
        if (entries.nextOffset == located.extent().getEndOffset()) {
            cache.finish(objects, located.object, located.chunk.getSection());
            if (entries.nextOffset == located.object.getExtent().getEndOffset()) {
                cache.finishFooter(objects, located.object);
            }
            readAhead(entries.nextOffset);
        }
        return entries;
    }

    /** Returns entries as {@link #read} does, for a caller that does not go on from there. */
    public Entries peek(long offset, int maxBytes) throws IOException {
        return entriesOf(locate(offset), offset, maxBytes);
    }

    /**
     * Requests footers twice as far ahead as chunks, so that they are here when their chunks are
     * due.
     */
    private void readAhead(long offset) {
        try {
            long next = offset;
            for (long count = 0; next < endOffset() && count < 2 * CHUNKS_AHEAD; count++) {
                TierNode object = objectAt(next);
                Optional<TierFooter> footer = cache.footerAhead(objects, object);
                if (footer.isEmpty()) {
                    count += object.getExtent().getBytes() / USUAL_CHUNK_BYTES;
                    next = object.getExtent().getEndOffset();
                    continue;
                }
                TierChunk chunk = find(footer.get().getChunksList(), TierChunk::getExtent, next);
                if (count < CHUNKS_AHEAD
                        && !cache.chunkAhead(objects, object, chunk.getSection())) {
                    return;
                }
                next = chunk.getExtent().getEndOffset();
            }
        } catch (IOException e) {
            // A page is being downloaded, or the read that needs it will report the failure.
        }
    }

    private TierNode objectAt(long offset) throws IOException {
        TierNode node = find(manifest.getNodesList(), TierNode::getExtent, offset);
        return node.getPage() ? find(cache.page(objects, node), TierNode::getExtent, offset) : node;
    }

    private Located locate(long offset) throws IOException {
        TierNode node = objectAt(offset);
        return new Located(
                node,
                find(cache.footer(objects, node).getChunksList(), TierChunk::getExtent, offset));
    }

    /** Never returns a later part, because its reader would skip records. */
    private <T> T find(List<T> parts, Function<T, TierExtent> extent, long offset)
            throws IOException {
        int index = TierExtents.indexOf(parts, extent, offset);
        if (index == parts.size() || extent.apply(parts.get(index)).getFirstOffset() > offset) {
            throw new IOException(
                    "the manifest has the offsets from %d to %d, but not %d"
                            .formatted(manifest.getLogStartOffset(), endOffset(), offset));
        }
        return parts.get(index);
    }

    Entries entriesOf(Located located, long offset, int maxBytes) throws IOException {
        ByteBuffer chunk = cache.chunk(objects, located.object, located.chunk.getSection());
        int from = 0;
        int firstIndex = 0;
        for (;
                from < chunk.limit() && RecordBatchLayout.endOffset(chunk, from) <= offset;
                firstIndex++) {
            from += RecordBatchLayout.entryBytes(chunk, from);
        }
        int end = from;
        long nextOffset = offset;
        while (end < chunk.limit()
                && (end == from
                        || end - from + RecordBatchLayout.entryBytes(chunk, end) <= maxBytes)) {
            nextOffset = RecordBatchLayout.endOffset(chunk, end);
            end += RecordBatchLayout.entryBytes(chunk, end);
        }
        return new Entries(
                visible(chunk.slice(from, end - from), located.chunk, firstIndex),
                end == chunk.limit() ? located.extent().getEndOffset() : nextOffset);
    }

    private ByteBuffer visible(ByteBuffer entries, TierChunk chunk, int firstIndex) {
        if (!committedOnly || chunk.getAborted().isEmpty()) {
            return entries;
        }
        BitSet aborted = BitSet.valueOf(chunk.getAborted().asReadOnlyByteBuffer());
        ByteBuffer kept = ByteBuffer.allocate(entries.limit());
        for (int at = 0, index = firstIndex;
                at < entries.limit();
                at += RecordBatchLayout.entryBytes(entries, at), index++) {
            if (!aborted.get(index)) {
                kept.put(entries.slice(at, RecordBatchLayout.entryBytes(entries, at)));
            }
        }
        return kept.flip();
    }

    /**
     * Returns a record at {@code offset} with a time between those of its object's or page's ends.
     * Needs no download, so that monitoring does not read the store (S10).
     */
    public TimedOffset estimate(long offset) throws IOException {
        TierExtent extent = find(manifest.getNodesList(), TierNode::getExtent, offset).getExtent();
        double share =
                (double) (offset - extent.getFirstOffset())
                        / (extent.getEndOffset() - extent.getFirstOffset());
        long timeMs =
                extent.getFirstAppendTimeMs()
                        + Math.round(
                                share
                                        * (extent.getMaxAppendTimeMs()
                                                - extent.getFirstAppendTimeMs()));
        return new TimedOffset(offset, timeMs, ManifestFormat.epochOf(manifest, offset).orElse(-1));
    }

    // For searches by time

    List<TierNode> nodes() {
        return manifest.getNodesList();
    }

    List<TierNode> objectsOf(TierNode page) throws IOException {
        return cache.page(objects, page);
    }

    List<Located> chunksOf(TierNode object) throws IOException {
        return cache.footer(objects, object).getChunksList().stream()
                .map(chunk -> new Located(object, chunk))
                .toList();
    }

    /** Returns the highest time of a visible record in an extent. */
    long maxTimeOf(TierExtent extent) {
        return committedOnly ? extent.getMaxCommittedTimestampMs() : extent.getMaxTimestampMs();
    }
}
