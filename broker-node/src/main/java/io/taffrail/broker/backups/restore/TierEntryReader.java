// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.TierExtents;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the entries that a recovery point does not store itself, because they are in the topic's
 * tier. A restore needs them when it creates a copy of the topic, which has no tier (B23).
 */
final class TierEntryReader {
    private TierEntryReader() {}

    /**
     * Returns entries of one object, from the first with a record at or above {@code offset}.
     * Returns no bytes if the manifest has no such record. Blocks.
     */
    static ByteBuffer from(long offset, PartitionObjects objects, ManifestPointer pointer)
            throws StoreException {
        return firstIn(objects.manifest(pointer).getNodesList(), offset, objects);
    }

    private static ByteBuffer firstIn(List<TierNode> nodes, long offset, PartitionObjects objects)
            throws StoreException {
        int first = TierExtents.indexOf(nodes, TierNode::getExtent, offset);
        for (TierNode node : nodes.subList(first, nodes.size())) {
            ByteBuffer entries =
                    node.getPage()
                            ? firstIn(objects.page(node), offset, objects)
                            : chunksOf(node, offset, objects);
            if (entries.hasRemaining()) {
                return entries;
            }
        }
        return ByteBuffer.allocate(0);
    }

    private static ByteBuffer chunksOf(TierNode object, long offset, PartitionObjects objects)
            throws StoreException {
        List<TierChunk> chunks = objects.footer(object).getChunksList();
        List<ByteBuffer> parts = new ArrayList<>();
        int bytes = 0;
        int first = TierExtents.indexOf(chunks, TierChunk::getExtent, offset);
        for (TierChunk chunk : chunks.subList(first, chunks.size())) {
            if (bytes > 0 && bytes + chunk.getSection().getBytes() > BackupStore.OBJECT_BYTES) {
                break;
            }
            ByteBuffer part = LogRestore.from(offset, objects.section(object, chunk.getSection()));
            parts.add(part);
            bytes += part.remaining();
        }
        ByteBuffer entries = ByteBuffer.allocate(bytes);
        parts.forEach(entries::put);
        return entries.flip();
    }
}
