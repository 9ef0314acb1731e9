// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.internal.v1.BackupPartition;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.StoreFolderListing;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds the records that a recovery point needs, but that are missing or damaged in the object
 * store (B10). Its futures fail with a {@link StoreException} if the store fails, so that an outage
 * is never reported as lost records. Thread-safe.
 */
public final class RecoveryPointVerifier {
    /**
     * Offsets that cannot be restored. The end is exclusive.
     *
     * @param problem names the object
     */
    public record Hole(
            String topic, int partition, long fromOffset, long endOffset, String problem) {
        @Override
        public String toString() {
            return "topic %s, partition %d, offsets %d to %d: %s"
                    .formatted(topic, partition, fromOffset, endOffset - 1, problem);
        }
    }

    /** Partition of a point. */
    public record Part(BackupTopic topic, int number) {
        /** Returns the partitions of these topics, without those of excluded ones. */
        public static List<Part> of(List<BackupTopic> topics) {
            return topics.stream()
                    .flatMap(topic ->
                            IntStream.range(0, topic.getPartitionsCount())
                                    .mapToObj(number -> new Part(topic, number)))
                    .filter(part -> part.stored().hasLog())
                    .toList();
        }

        public BackupPartition stored() {
            return topic.getPartitions(number);
        }

        public TierState tier() {
            return stored().hasTier() ? TierTranslator.toModel(stored().getTier()) : TierState.NONE;
        }

        Hole hole(long fromOffset, long endOffset, String problem) {
            return new Hole(topic.getName(), number, fromOffset, endOffset, problem);
        }
    }

    private interface Read {
        void run() throws StoreException;
    }

    private final BackupStore backups;
    private final BackupObjectKeys keys;
    private final Executor threads;
    private final Map<String, Long> sizes;
    private final Semaphore downloads;

    private RecoveryPointVerifier(
            BackupStore backups,
            BackupObjectKeys keys,
            Executor threads,
            Map<String, Long> sizes,
            int downloads) {
        this.backups = backups;
        this.keys = keys;
        this.threads = threads;
        this.sizes = sizes;
        this.downloads = new Semaphore(downloads);
    }

    /**
     * Lists the objects of a cluster, for checks of the points that exist now. Blocks.
     *
     * @param downloads number of pieces that may be in memory at once
     */
    public static RecoveryPointVerifier after(
            BackupStore backups, UUID clusterId, Executor threads, int downloads)
            throws StoreException {
        BackupObjectKeys keys = new BackupObjectKeys(clusterId);
        return new RecoveryPointVerifier(
                backups, keys, threads, sizesIn(backups.store(), keys.folder()), downloads);
    }

    private static Map<String, Long> sizesIn(ObjectStore store, String folder)
            throws StoreException {
        Map<String, Long> sizes = new HashMap<>();
        StoreFolderListing.forEach(
                store, folder, listed -> sizes.put(listed.key(), listed.bytes()));
        return sizes;
    }

    /**
     * Completes with the holes, in the order of the partitions and their offsets.
     *
     * @param isDownloaded chooses the partitions whose bytes are checked. In the others, each
     *     object must only exist and have its size
     */
    public CompletableFuture<List<Hole>> holes(
            List<BackupTopic> topics, Predicate<Part> isDownloaded) {
        return ParallelStoreRequests.map(
                        Part.of(topics),
                        part -> new Search(part, isDownloaded.test(part)).run(),
                        threads)
                .thenApply(each -> each.stream().flatMap(List::stream).toList());
    }

    /** Search in one partition, on one thread. */
    private final class Search {
        private final Part part;
        private final boolean isDownloaded;
        private final PartitionObjects objects;
        private final Map<TierId, Map<String, Long>> tierSizes = new HashMap<>();
        private final List<Hole> holes = new ArrayList<>();

        Search(Part part, boolean isDownloaded) {
            this.part = part;
            this.isDownloaded = isDownloaded;
            this.objects = new PartitionObjects(backups.store(), part.number);
        }

        List<Hole> run() throws StoreException {
            TierState tier = part.tier();
            if (tier.hasRemoteRecords()) {
                check(
                        tier.logStartOffset(),
                        tier.uploadedEndOffset(),
                        () ->
                                nodes(
                                        objects.manifest(tier.uploaded().orElseThrow())
                                                .getNodesList()));
            }
            BackupLog log = part.stored().getLog();
            for (BackupPiece piece : log.getPiecesList()) {
                check(
                        Math.max(piece.getFromOffset(), log.getStartOffset()),
                        piece.getEndOffset(),
                        () -> piece(piece));
            }
            return holes;
        }

        private void check(long fromOffset, long endOffset, Read read) throws StoreException {
            try {
                if (fromOffset < endOffset) {
                    read.run();
                }
            } catch (StoreException e) {
                if (!e.isOfObject()) {
                    throw e;
                }
                holes.add(part.hole(fromOffset, endOffset, e.getMessage()));
            }
        }

        private void piece(BackupPiece piece) throws StoreException {
            requireSize(sizes, keys.of(piece.getObject()), piece.getObjectBytes());
            if (isDownloaded) {
                downloads.acquireUninterruptibly();
                try {
                    var _ = backups.entries(keys.clusterId(), piece);
                } finally {
                    downloads.release();
                }
            }
        }

        private void nodes(List<TierNode> nodes) throws StoreException {
            for (TierNode node : nodes) {
                check(
                        Math.max(node.getExtent().getFirstOffset(), part.tier().logStartOffset()),
                        node.getExtent().getEndOffset(),
                        () -> {
                            if (node.getPage()) {
                                nodes(objects.page(node));
                            } else {
                                data(node);
                            }
                        });
            }
        }

        private void data(TierNode node) throws StoreException {
            ObjectKey key = objects.keyOf(node);
            TierId tierId = key.name().tierId();
            if (!tierSizes.containsKey(tierId)) {
                tierSizes.put(
                        tierId,
                        sizesIn(
                                backups.store(),
                                ObjectKey.Kind.DATA.folderIn(tierId, part.number)));
            }
            requireSize(
                    tierSizes.get(tierId),
                    key.toString(),
                    node.getIndex().getPosition() + node.getIndex().getBytes());
            if (isDownloaded) {
                for (TierChunk chunk : objects.footer(node).getChunksList()) {
                    var _ = objects.section(node, chunk.getSection());
                }
            }
        }

        private void requireSize(Map<String, Long> listed, String key, long bytes)
                throws StoreException {
            Long found = listed.get(key);
            if (found == null) {
                throw new StoreException(
                        StoreException.Kind.MISSING, backups.describe(key) + " is missing");
            }
            if (found != bytes) {
                throw new StoreException(
                        StoreException.Kind.DAMAGED,
                        "%s has %d bytes instead of %d"
                                .formatted(backups.describe(key), found, bytes));
            }
        }
    }
}
