// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Topic of a tier that has lost all manifests, and with them its name, settings and id (S14). The
 * entries' checksums cover that id, so the topic gets another one that gives the same checksums.
 */
public final class BareTier {
    private static final int REPLICAS = 3;
    private static final Map<String, String> CONFIGS =
            Map.of(
                    TopicSetting.REMOTE_STORAGE_ENABLE.key(),
                    "true",
                    TopicSetting.RETENTION_MS.key(),
                    "-1",
                    TopicSetting.RETENTION_BYTES.key(),
                    "-1");

    private record Part(StoredTopic.Partition stored, Optional<TopicId> topicId) {}

    private BareTier() {}

    /** Completes with the topic under this name, or empty if the tier has no intact record. */
    public static CompletableFuture<Optional<StoredTopic>> describe(
            Bucket bucket, TierId tierId, String name) {
        return Lanes.call(
                        tierId,
                        id -> bucket.partitionsWith(ObjectKey.Kind.DATA, id),
                        bucket.threads())
                .thenApply(
                        found ->
                                IntStream.rangeClosed(0, found.stream().reduce(-1, Math::max))
                                        .boxed()
                                        .toList())
                .thenCompose(
                        all ->
                                Lanes.map(
                                        all,
                                        each ->
                                                survey(
                                                        new PartitionObjects(bucket.store(), each),
                                                        tierId),
                                        bucket.threads()))
                .thenApply(parts -> topic(name, tierId, parts));
    }

    private static Optional<StoredTopic> topic(String name, TierId tierId, List<Part> parts) {
        return parts.stream()
                .flatMap(part -> part.topicId.stream())
                .findFirst()
                .map(
                        id ->
                                new StoredTopic(
                                        name,
                                        TopicTier.fresh(id, tierId),
                                        "",
                                        REPLICAS,
                                        new TreeMap<>(CONFIGS),
                                        parts.stream().map(Part::stored).toList()));
    }

    private static Part survey(PartitionObjects objects, TierId tierId) throws StoreException {
        PartitionSurvey.Result survey = PartitionSurvey.run(objects, List.of(tierId));
        StoredTopic.Partition stored = StoredTopic.Partition.of(survey);
        for (TierNode node : survey.intact().getNodesList()) {
            if (!node.getPage() && node.getExtent().getBytes() > 0) {
                ByteBuffer entries =
                        objects.section(node, objects.footer(node).getChunks(0).getSection());
                return new Part(stored, Optional.of(idFor(entries, objects.partition(), tierId)));
            }
        }
        return new Part(stored, Optional.empty());
    }

    /**
     * Solves for the last 32 bits of the id, by Gaussian elimination. A CRC is linear and
     * one-to-one in them.
     */
    private static TopicId idFor(ByteBuffer entry, int partition, TierId tierId) {
        int base = RecordBatchLayout.computePlacementCrc(entry, 0, flipped(tierId, 0), partition);
        // A row has a change of the checksum in its upper half, and the bits that cause it in the
        // lower.
        long[] rows = new long[Integer.SIZE];
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            long change =
                    base
                            ^ RecordBatchLayout.computePlacementCrc(
                                    entry, 0, flipped(tierId, 1L << bit), partition);
            long row = reduced((change << Integer.SIZE) | (1L << bit), rows);
            rows[Long.numberOfLeadingZeros(row)] = row;
        }
        long wanted = base ^ RecordBatchLayout.placementCrc32c(entry, 0);
        return flipped(tierId, reduced(wanted << Integer.SIZE, rows));
    }

    private static long reduced(long row, long[] rows) {
        long rest = row;
        for (int i = 0; i < rows.length; i++) {
            if (Long.numberOfLeadingZeros(rest) == i) {
                rest ^= rows[i];
            }
        }
        return rest;
    }

    private static TopicId flipped(TierId tierId, long bits) {
        return new TopicId(
                tierId.value().getMostSignificantBits(),
                tierId.value().getLeastSignificantBits() ^ bits);
    }
}
