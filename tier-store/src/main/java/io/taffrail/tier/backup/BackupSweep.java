// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.bucket.StoreFolderListing;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes from the object store what none of a cluster's remaining backups (recovery points) can
 * need (B8), and reports objects that the newest backup lacks. Indexes go first, so that none is
 * left without its objects. All methods block.
 */
public record BackupSweep(BackupStore backups, UUID clusterId) {
    private static final long EVERY_ATTEMPT = Long.MAX_VALUE - 1;

    /**
     * Deletes the points before the oldest one, and those that were thinned out. The points after a
     * kept one need only its objects and newer ones.
     *
     * @param kept the cluster's own points, the oldest first. There is at least one
     * @param isPast tells the objects that were named up to the oldest point
     * @return empty if the newest point is whole, otherwise its data objects that are missing
     */
    public Optional<Set<BackupObjectName>> run(List<Kept> kept, Predicate<BackupObjectName> isPast)
            throws StoreException {
        backups.requireOwner(clusterId);
        Contents listed = list(clusterId);
        BackupPoint oldest = kept.get(0).point();
        BackupPoint newest = kept.get(kept.size() - 1).point();
        Optional<BackupIndex> first = backups.intactIndex(oldest);
        deleteReplaced(listed, first, number -> number < oldest.number(), isPast);
        NavigableSet<Long> numbers = new TreeSet<>();
        listed.points.forEach(point -> numbers.add(point.number()));
        for (Kept each : kept.subList(1, kept.size())) {
            long from = each.thinnedFrom();
            long own = each.point().number();
            // Only after a thinning, so that a sweep does not read the indexes of all hours.
            if (!numbers.subSet(from, own).isEmpty()) {
                deleteReplaced(
                        listed,
                        backups.intactIndex(each.point()),
                        number -> from <= number && number < own,
                        object -> from <= object.getAttempt() && object.getAttempt() <= own);
            }
        }
        deleteClaimsBelow(listed, newest.number());
        Optional<BackupIndex> last = newest.equals(oldest) ? first : backups.intactIndex(newest);
        Set<BackupObjectName> missing =
                last.stream()
                        .flatMap(BackupStore::piecesOf)
                        .filter(piece ->
                                listed.sizes.getOrDefault(piece.getObject(), -1L)
                                        != piece.getObjectBytes())
                        .map(BackupPiece::getObject)
                        .collect(Collectors.toSet());
        return last.isPresent() && missing.isEmpty() ? Optional.empty() : Optional.of(missing);
    }

    /** Deletes points, and the objects among these that a later point does not need. */
    private void deleteReplaced(
            Contents listed,
            Optional<BackupIndex> later,
            LongPredicate numbers,
            Predicate<BackupObjectName> objects)
            throws StoreException {
        if (later.isPresent()) {
            Set<BackupObjectName> needed =
                    BackupStore.piecesOf(later.get())
                            .map(BackupPiece::getObject)
                            .collect(Collectors.toSet());
            var _ =
                    delete(
                            listed,
                            point -> numbers.test(point.number()),
                            object -> objects.test(object) && !needed.contains(object));
        }
    }

    /** Deletes all that was stored up to an attempt. Returns the number of objects. */
    public int deleteUpTo(long attempt) throws StoreException {
        backups.requireOwner(clusterId);
        return deleteUpTo(list(clusterId), attempt);
    }

    private int deleteUpTo(Contents listed, long attempt) throws StoreException {
        int count =
                delete(
                        listed,
                        point -> point.number() <= attempt,
                        object -> object.getAttempt() <= attempt);
        deleteClaimsBelow(listed, attempt + 1);
        return count;
    }

    /**
     * Deletes the backups of a cluster that this one was recovered from (B20), unless it has taken
     * a later point or was taken over. It may then still need them. Returns the number of objects.
     */
    public int deleteRecovered(BackupPoint lastKnown) throws StoreException {
        backups.requireOwner(clusterId);
        BackupSeries former = backups.series(lastKnown.clusterId());
        if (!former.successors().isEmpty()
                || former.points().stream()
                        .anyMatch(point -> point.number() > lastKnown.number())) {
            return 0;
        }
        return new BackupSweep(backups, former.clusterId()).deletePredecessors()
                + deleteUpTo(list(former.clusterId()), EVERY_ATTEMPT);
    }

    /**
     * Deletes the backups of the clusters that this one has taken over from (B16). Their markers
     * stay, in case such a cluster comes back. Returns the number of objects.
     */
    public int deletePredecessors() throws StoreException {
        backups.requireOwner(clusterId);
        List<BackupSeries> all = backups.allSeries();
        List<UUID> line = new ArrayList<>(List.of(clusterId));
        int count = 0;
        for (int i = 0; i < line.size(); i++) {
            for (BackupSeries series : all) {
                if (series.successors().equals(List.of(line.get(i)))
                        && !line.contains(series.clusterId())) {
                    line.add(series.clusterId());
                    count += deleteUpTo(list(series.clusterId()), EVERY_ATTEMPT);
                }
            }
        }
        return count;
    }

    private record Contents(
            BackupObjectKeys keys,
            List<BackupPoint> points,
            Map<BackupObjectName, Long> sizes,
            Map<String, Long> claims) {}

    private Contents list(UUID of) throws StoreException {
        Contents contents =
                new Contents(
                        new BackupObjectKeys(of),
                        new ArrayList<>(),
                        new LinkedHashMap<>(),
                        new LinkedHashMap<>());
        StoreFolderListing.forEach(
                backups.store(),
                contents.keys.folder(),
                listed -> {
                    contents.keys.pointOf(listed.key()).ifPresent(contents.points::add);
                    contents.keys
                            .dataOf(listed.key())
                            .ifPresent(name -> contents.sizes.put(name, listed.bytes()));
                    contents.keys
                            .claimOf(listed.key())
                            .ifPresent(number -> contents.claims.put(listed.key(), number));
                });
        return contents;
    }

    private int delete(
            Contents listed, Predicate<BackupPoint> points, Predicate<BackupObjectName> objects)
            throws StoreException {
        List<String> keys =
                Stream.concat(
                                listed.points.stream().filter(points).map(BackupObjectKeys::of),
                                listed.sizes.keySet().stream().filter(objects).map(listed.keys::of))
                        .toList();
        for (String key : keys) {
            backups.store().delete(key);
        }
        return keys.size();
    }

    private void deleteClaimsBelow(Contents listed, long attempt) throws StoreException {
        for (Map.Entry<String, Long> claim : listed.claims.entrySet()) {
            if (claim.getValue() < attempt) {
                backups.store().delete(claim.getKey());
            }
        }
    }
}
