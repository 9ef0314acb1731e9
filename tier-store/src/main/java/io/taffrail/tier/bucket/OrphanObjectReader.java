// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import com.google.protobuf.InvalidProtocolBufferException;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierEpoch;
import io.taffrail.api.internal.v1.TierFooter;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.api.internal.v1.TierSection;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.format.TierExtents;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads data objects whose manifest or manifest page is lost. It learns their offsets from the
 * footer that each object has. Blocks.
 */
record OrphanObjectReader(PartitionObjects objects, Map<ObjectKey, Long> sizes) {
    /** Maximum size of a footer's last field, the reference to the producers. */
    private static final int TAIL_BYTES = 32;

    /** Protobuf's tag of that field. */
    private static final int PRODUCERS_TAG = (TierFooter.PRODUCERS_FIELD_NUMBER << 3) | 2;

    /**
     * Returns intact objects between two offsets, without overlaps, the oldest first. Of two that
     * overlap, the later one counts: the other was a failed attempt (S2).
     *
     * @param keys candidates, in the order in which they were written
     */
    List<TierNode> between(List<ObjectKey> keys, long fromOffset, long endOffset)
            throws StoreException {
        List<TierNode> nodes = new ArrayList<>();
        long limit = endOffset;
        for (int i = keys.size() - 1; i >= 0 && limit > fromOffset; i--) {
            Optional<TierNode> node = read(keys.get(i));
            if (node.isPresent()
                    && node.get().getExtent().getFirstOffset() >= fromOffset
                    && node.get().getExtent().getEndOffset() <= limit) {
                nodes.add(node.get());
                limit = node.get().getExtent().getFirstOffset();
            }
        }
        Collections.reverse(nodes);
        return nodes;
    }

    Optional<TierNode> read(ObjectKey key) throws StoreException {
        long size = sizes.get(key);
        if (size < TAIL_BYTES) {
            return Optional.empty();
        }
        try {
            ByteBuffer tail = objects.store().get(key.toString(), size - TAIL_BYTES, TAIL_BYTES);
            Optional<TierNode> node = Optional.empty();
            for (int at = 0; at < TAIL_BYTES - 2 && node.isEmpty(); at++) {
                int rest = TAIL_BYTES - at - 2;
                if (tail.get(at) == PRODUCERS_TAG && tail.get(at + 1) == rest) {
                    node = withFooterAfter(key, tail.slice(at + 2, rest));
                }
            }
            return node;
        } catch (StoreException e) {
            if (!e.isOfObject()) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Reads the footer, which follows the producers. Returns empty if these bytes lead to none. */
    private Optional<TierNode> withFooterAfter(ObjectKey key, ByteBuffer reference)
            throws StoreException {
        try {
            TierSection producers = TierSection.parseFrom(reference);
            long position = producers.getPosition() + producers.getBytes();
            long length = sizes.get(key) - position;
            if (position < 0 || length <= 0 || length > ManifestFormat.MAX_BYTES) {
                return Optional.empty();
            }
            ByteBuffer bytes = objects.store().get(key.toString(), position, (int) length);
            TierFooter footer = TierFooter.parseFrom(bytes.duplicate());
            if (!isConsistent(footer)) {
                return Optional.empty();
            }
            return Optional.of(
                    TierNode.newBuilder()
                            .setName(TierTranslator.toProto(key.name()))
                            .setExtent(
                                    TierExtents.join(
                                            footer.getChunksList().stream()
                                                    .map(TierChunk::getExtent)
                                                    .toList()))
                            .setIndex(TierExtents.sectionOf(position, bytes))
                            .build());
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    /** Checks that the chunks adjoin, because the footer's checksum was lost with the manifest. */
    private static boolean isConsistent(TierFooter footer) {
        if (footer.getChunksCount() == 0) {
            return false;
        }
        long position = 0;
        long offset = footer.getChunks(0).getExtent().getFirstOffset();
        for (TierChunk chunk : footer.getChunksList()) {
            if (chunk.getSection().getPosition() != position
                    || chunk.getExtent().getFirstOffset() != offset
                    || chunk.getExtent().getEndOffset() <= offset) {
                return false;
            }
            position += chunk.getSection().getBytes();
            offset = chunk.getExtent().getEndOffset();
        }
        return position == footer.getProducers().getPosition();
    }

    /**
     * Adds the leader epochs that begin in an object. No entry is newer than the leader that has
     * uploaded it, so most objects need no download.
     */
    void addEpochs(TierNode object, List<TierEpoch> epochs) throws StoreException {
        int highest = object.getName().getLeaderEpoch();
        if (last(epochs) >= highest) {
            return;
        }
        List<TierChunk> chunks = objects.footer(object).getChunksList();
        for (int i = 0; i < chunks.size() && last(epochs) < highest; i++) {
            ByteBuffer entries = objects.section(object, chunks.get(i).getSection());
            for (int at = 0;
                    at < entries.limit();
                    at += RecordBatchLayout.entryBytes(entries, at)) {
                int epoch = RecordBatchLayout.leaderEpoch(entries, at);
                if (epoch > last(epochs)) {
                    epochs.add(
                            TierEpoch.newBuilder()
                                    .setLeaderEpoch(epoch)
                                    .setStartOffset(RecordBatchLayout.baseOffset(entries, at))
                                    .build());
                }
            }
        }
    }

    static int last(List<TierEpoch> epochs) {
        return epochs.isEmpty() ? -1 : epochs.get(epochs.size() - 1).getLeaderEpoch();
    }
}
