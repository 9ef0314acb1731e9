// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.bucket.Listing;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletion of the objects that no recovery point of a cluster can need (B8). Indexes go first, so
 * that none is left without its objects. All methods block.
 */
public record BackupSweep(BackupStore backups, UUID clusterId) {
    /**
     * Deletes the points before the oldest one. Later points need only its objects and newer ones.
     *
     * @param isPast tells the objects that were named up to the oldest point
     * @return empty if the newest point is whole, otherwise its data objects that are missing
     */
    public Optional<Set<BackupObjectName>> run(
            BackupPoint oldest, BackupPoint newest, Predicate<BackupObjectName> isPast)
            throws StoreException {
        backups.requireOwner(clusterId);
        Contents listed = list(clusterId);
        Optional<BackupIndex> first = backups.intactIndex(oldest);
        if (first.isPresent()) {
            Set<BackupObjectName> needed =
                    BackupStore.piecesOf(first.get())
                            .map(BackupPiece::getObject)
                            .collect(Collectors.toSet());
            var unused =
                    delete(
                            listed,
                            point -> point.number() < oldest.number(),
                            object -> isPast.test(object) && !needed.contains(object));
        }
        Optional<BackupIndex> last = newest.equals(oldest) ? first : backups.intactIndex(newest);
        Set<BackupObjectName> missing =
                last.stream()
                        .flatMap(BackupStore::piecesOf)
                        .filter(
                                piece ->
                                        listed.sizes.getOrDefault(piece.getObject(), -1L)
                                                != piece.getObjectBytes())
                        .map(BackupPiece::getObject)
                        .collect(Collectors.toSet());
        return last.isPresent() && missing.isEmpty() ? Optional.empty() : Optional.of(missing);
    }

    /** Deletes all that was stored up to an attempt. Returns the number of objects. */
    public int deleteUpTo(long attempt) throws StoreException {
        backups.requireOwner(clusterId);
        return delete(
                list(clusterId),
                point -> point.number() <= attempt,
                object -> object.getAttempt() <= attempt);
    }

    /**
     * Deletes the backups of the clusters that this one has taken over from (B16). Their markers
     * stay, in case such a cluster comes back. Returns the number of objects.
     */
    public int deletePredecessors() throws StoreException {
        backups.requireOwner(clusterId);
        List<Series> all = backups.allSeries();
        List<UUID> line = new ArrayList<>(List.of(clusterId));
        int count = 0;
        for (int i = 0; i < line.size(); i++) {
            for (Series series : all) {
                if (series.successors().equals(List.of(line.get(i)))
                        && !line.contains(series.clusterId())) {
                    line.add(series.clusterId());
                    count += delete(list(series.clusterId()), point -> true, object -> true);
                }
            }
        }
        return count;
    }

    private record Contents(
            BackupKeys keys, List<BackupPoint> points, Map<BackupObjectName, Long> sizes) {}

    private Contents list(UUID of) throws StoreException {
        Contents contents =
                new Contents(new BackupKeys(of), new ArrayList<>(), new LinkedHashMap<>());
        Listing.forEach(
                backups.store(),
                contents.keys.folder(),
                listed -> {
                    contents.keys.pointOf(listed.key()).ifPresent(contents.points::add);
                    contents.keys
                            .dataOf(listed.key())
                            .ifPresent(name -> contents.sizes.put(name, listed.bytes()));
                });
        return contents;
    }

    private int delete(
            Contents listed, Predicate<BackupPoint> points, Predicate<BackupObjectName> objects)
            throws StoreException {
        List<String> keys =
                Stream.concat(
                                listed.points.stream().filter(points).map(BackupKeys::of),
                                listed.sizes.keySet().stream().filter(objects).map(listed.keys::of))
                        .toList();
        for (String key : keys) {
            backups.store().delete(key);
        }
        return keys.size();
    }
}
