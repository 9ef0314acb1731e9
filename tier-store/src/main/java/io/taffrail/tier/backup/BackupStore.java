// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.logstore.files.Checksum;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.CheckedDownloads;
import io.taffrail.tier.bucket.StoreFolderListing;
import io.taffrail.tier.bucket.SuccessorMarkerFolder;
import io.taffrail.tier.format.ObjectEnvelope;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Reads and writes backups (recovery points) in the object store, and checks which cluster may
 * write them. Each backup has an index that lists its data objects. Every download is compared with
 * its checksum. Thread-safe. All methods block.
 *
 * @param maxIndexBytes size of the largest index that this process has memory for
 */
public record BackupStore(ObjectStore store, int maxIndexBytes) {
    /** Size up to which a data object is filled. Only a single larger entry exceeds it. */
    public static final int OBJECT_BYTES = 8 << 20;

    private static final ObjectEnvelope INDEX = new ObjectEnvelope(0x54464249, 1); // "TFBI"

    /** Returns all pieces of a point. */
    public static Stream<BackupPiece> piecesOf(BackupIndex index) {
        return index.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .flatMap(partition -> partition.getLog().getPiecesList().stream());
    }

    /** Returns the contents of a point. */
    public BackupIndex index(BackupPoint point) throws StoreException {
        String key = BackupObjectKeys.of(point);
        ByteBuffer bytes =
                CheckedDownloads.checked(() -> describe(key), () -> whole(key), INDEX::isIntact);
        try {
            BackupIndex index =
                    INDEX.decode(bytes, BackupIndex.parser())
                            .filter(found -> found.getFeatureLevel() <= FeatureLevel.MAX)
                            .orElseThrow(() ->
                                    new StoreException(
                                            Kind.REFUSED,
                                            describe(key)
                                                    + " is from a later version: upgrade Taffrail"));
            BackupPoint own = BackupTranslator.toModel(index.getName());
            if (!own.equals(point)) {
                throw new StoreException(
                        Kind.DAMAGED, describe(key) + " is a copy of " + BackupObjectKeys.of(own));
            }
            return index;
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new StoreException(Kind.DAMAGED, describe(key) + " is not an index", e);
        }
    }

    /**
     * Does not call an index damaged because it is large, since callers go on without a damaged
     * one.
     */
    private ByteBuffer whole(String key) throws StoreException {
        try {
            return store.getWhole(key, maxIndexBytes);
        } catch (StoreException e) {
            throw e.kind() == Kind.DAMAGED ? tooLarge(describe(key)) : e;
        }
    }

    private StoreException tooLarge(String index) {
        return new StoreException(
                Kind.REFUSED,
                "%s has more than %d bytes, for which the heap (-Xmx) is too small. Raise it, or tier the largest topics"
                        .formatted(index, maxIndexBytes));
    }

    /** Returns the contents of a point, or empty if its index is missing or damaged. */
    public Optional<BackupIndex> intactIndex(BackupPoint point) throws StoreException {
        try {
            return Optional.of(index(point));
        } catch (StoreException e) {
            if (!e.isOfObject()) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Stores an index, and reads it back, because keys may allow writing but not reading (S12). */
    public void put(BackupIndex index) throws StoreException {
        byte[] bytes = INDEX.encode(index);
        if (bytes.length > maxIndexBytes) {
            throw tooLarge("the index of the recovery point");
        }
        String key = BackupObjectKeys.of(BackupTranslator.toModel(index.getName()));
        store.put(key, ObjectContent.of(bytes));
        var _ =
                CheckedDownloads.checked(
                        () -> describe(key), () -> whole(key), ByteBuffer.wrap(bytes)::equals);
    }

    /** Returns the entries of a piece. */
    public ByteBuffer entries(UUID clusterId, BackupPiece piece) throws StoreException {
        String key = new BackupObjectKeys(clusterId).of(piece.getObject());
        return CheckedDownloads.checked(
                () -> describe(key),
                () -> store.get(key, piece.getPosition(), piece.getBytes()),
                bytes -> Checksum.of(bytes) == piece.getCrc32C());
    }

    /** Returns the backups of all clusters, also of those that have no point left. */
    public List<BackupSeries> allSeries() throws StoreException {
        List<BackupSeries> all = new ArrayList<>();
        for (String name : store.folders(BackupObjectKeys.ROOT)) {
            Optional<TierId> id = TierId.parse(name);
            if (id.isPresent()) {
                all.add(series(id.get().value()));
            }
        }
        return all;
    }

    public BackupSeries series(UUID clusterId) throws StoreException {
        BackupObjectKeys keys = new BackupObjectKeys(clusterId);
        List<BackupPoint> points = new ArrayList<>();
        StoreFolderListing.forEach(
                store, keys.points(), listed -> keys.pointOf(listed.key()).ifPresent(points::add));
        Collections.reverse(points);
        return new BackupSeries(clusterId, points, markersOf(clusterId).successors());
    }

    /** Returns the markers that say who has taken over from a cluster (B16). */
    public SuccessorMarkerFolder markersOf(UUID clusterId) {
        return new SuccessorMarkerFolder(store, new BackupObjectKeys(clusterId).markers());
    }

    /** Throws a refusal if another cluster has taken over from this one. */
    public void requireOwner(UUID clusterId) throws StoreException {
        List<UUID> successors = markersOf(clusterId).successors();
        if (!successors.isEmpty()) {
            throw new StoreException(
                    Kind.REFUSED,
                    "the cluster %s has restored this one with --take-over, so this one no longer stores or deletes backups. Move its clients there. If that cluster is gone, stop this one, and restore a new one with --take-over --force"
                            .formatted(successors.get(0)));
        }
    }

    /**
     * Throws a refusal if the store has a point of this cluster that it has not attempted. A copy
     * of its disks has the same id, and the two would delete each other's objects (B17).
     *
     * @param lastAttempt returns the number of the cluster's latest attempt at present
     */
    public void requireOnlyWriter(UUID clusterId, LongSupplier lastAttempt) throws StoreException {
        BackupObjectKeys keys = new BackupObjectKeys(clusterId);
        Optional<BackupPoint> foreign =
                store.list(keys.points(), keys.pointsAfter(lastAttempt.getAsLong())).stream()
                        .flatMap(listed -> keys.pointOf(listed.key()).stream())
                        .filter(point -> point.number() > lastAttempt.getAsLong())
                        .findFirst();
        if (foreign.isPresent()) {
            throw new StoreException(
                    Kind.REFUSED,
                    "the store has a point of %s that this cluster has not taken: a copy of it runs, or its disks were set back. Stop the copy, and run 'taffrail backup now --full' in the original"
                            .formatted(foreign.get().time()));
        }
    }

    /**
     * Reserves the number of an attempt, which names its objects, or throws a refusal (B17). A copy
     * of the cluster's disks can get the same number at the same instant. This needs no conditional
     * PUT: of two that claim at once, at least one lists the other's claim after its own PUT.
     *
     * @param random the same if the call is repeated
     */
    public void claim(UUID clusterId, long attempt, UUID random) throws StoreException {
        BackupObjectKeys keys = new BackupObjectKeys(clusterId);
        String own = keys.claim(attempt, random);
        store.put(own, ObjectContent.of("taffrail-claim 1\n".getBytes(UTF_8)));
        String start = keys.claimsTo(attempt);
        List<ObjectStore.Listed> page = store.list(keys.claims(), start);
        if (page.size() == 1 && page.get(0).key().equals(own)) {
            page = store.list(keys.claims(), own); // a short page need not be the last
        }
        if (page.stream()
                .anyMatch(each -> each.key().startsWith(start) && !each.key().equals(own))) {
            throw new StoreException(
                    Kind.REFUSED,
                    "a copy of this cluster takes a recovery point in the same store. Stop the copy, or give it its own tier.store");
        }
    }

    /** Returns an object's name for messages. */
    public String describe(String key) {
        return "the object " + key + " in " + store.location();
    }
}
