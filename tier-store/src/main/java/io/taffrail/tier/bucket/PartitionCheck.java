// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierFooter;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Verifies that a tiered partition can be restored from the object store, by downloading every
 * object of its highest manifest. The partition's leader may be running. For one thread. Blocks.
 */
public final class PartitionCheck {
    /** Offsets that cannot be read from the store, and why. The end is exclusive. */
    public record Finding(long fromOffset, long endOffset, String problem) {}

    /** Result of a check, with the numbers of what was found intact. */
    public record Result(int partition, long objects, long bytes, List<Finding> findings) {}

    private final PartitionObjects objects;
    private final TopicTier tier;
    private final List<Finding> findings = new ArrayList<>();
    private long nextOffset;
    private long count;
    private long bytes;

    private PartitionCheck(PartitionObjects objects, TopicTier tier) {
        this.objects = objects;
        this.tier = tier;
    }

    /**
     * Checks a partition. A missing manifest is a finding, because leaders write one at once.
     *
     * @throws StoreException if the store fails or refuses, so that the result is unknown
     */
    public static Result run(ObjectStore store, TopicTier tier, int partition)
            throws StoreException {
        PartitionCheck check = new PartitionCheck(new PartitionObjects(store, partition), tier);
        try {
            check.manifest();
        } catch (StoreException e) {
            check.note(0, 0, e);
        }
        return new Result(partition, check.count, check.bytes, List.copyOf(check.findings));
    }

    private TierManifest highest() throws StoreException {
        return objects.highestManifest(tier.lineageOf(objects.partition()))
                .orElseThrow(() ->
                        new StoreException(
                                StoreException.Kind.MISSING, "the partition has no manifest"));
    }

    private void manifest() throws StoreException {
        TierManifest manifest = highest();
        if (objects.hasLostManifest(tier.lineageOf(objects.partition()), Optional.of(manifest))) {
            findings.add(
                    new Finding(
                            0,
                            0,
                            "the partition's manifest is missing, and only that of a former tier is left"));
        }
        nextOffset = manifest.getLogStartOffset();
        nodes(manifest.getNodesList());
        requireStartAt(manifest.getEnd().getOffset());
    }

    private void nodes(List<TierNode> nodes) throws StoreException {
        for (TierNode node : nodes) {
            if (node.getExtent().getEndOffset() > nextOffset) {
                node(node);
            }
        }
    }

    private void node(TierNode node) throws StoreException {
        requireStartAt(node.getExtent().getFirstOffset());
        try {
            if (node.getPage()) {
                nodes(objects.page(node));
            } else {
                data(node);
            }
        } catch (StoreException e) {
            TierManifest newer = e.kind() == StoreException.Kind.MISSING ? highest() : null;
            if (newer != null && isReplacedIn(newer, node)) {
                nextOffset = Math.max(nextOffset, newer.getLogStartOffset());
                nodes(newer.getNodesList());
                return;
            }
            note(nextOffset, node.getExtent().getEndOffset(), e);
        }
        nextOffset = Math.max(nextOffset, node.getExtent().getEndOffset());
    }

    /** Returns whether a running leader has deleted an object, because it needs it no longer. */
    private static boolean isReplacedIn(TierManifest newer, TierNode node) {
        return node.getPage()
                ? !newer.getNodesList().contains(node)
                : node.getExtent().getEndOffset() <= newer.getLogStartOffset();
    }

    private void data(TierNode object) throws StoreException {
        TierFooter footer = objects.footer(object);
        int before = findings.size();
        for (TierChunk chunk : footer.getChunksList()) {
            try {
                entries(object, objects.section(object, chunk.getSection()));
                bytes += chunk.getSection().getBytes();
            } catch (StoreException e) {
                if (e.kind() != StoreException.Kind.DAMAGED) {
                    throw e;
                }
                note(chunk.getExtent().getFirstOffset(), chunk.getExtent().getEndOffset(), e);
            }
        }
        nextOffset = object.getExtent().getEndOffset(); // damaged producers cost no record
        var _ = objects.section(object, footer.getProducers());
        count += findings.size() == before ? 1 : 0;
    }

    private void entries(TierNode object, ByteBuffer chunk) throws StoreException {
        for (int at = 0; at < chunk.limit(); at += RecordBatchLayout.entryBytes(chunk, at)) {
            EntryCheck check =
                    EntryCheck.check(chunk, at, chunk.limit(), tier.topicId(), objects.partition());
            if (check != EntryCheck.VALID) {
                throw new StoreException(
                        StoreException.Kind.DAMAGED,
                        objects.describe(objects.keyOf(object))
                                + " has an invalid entry: "
                                + check);
            }
        }
    }

    private void requireStartAt(long offset) {
        if (offset > nextOffset) {
            findings.add(
                    new Finding(
                            nextOffset, offset, "the manifest has no object for these offsets"));
            nextOffset = offset;
        }
    }

    private void note(long fromOffset, long endOffset, StoreException failure)
            throws StoreException {
        if (!failure.isOfObject()) {
            throw failure;
        }
        findings.add(new Finding(fromOffset, endOffset, failure.getMessage()));
    }
}
