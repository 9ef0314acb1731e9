// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.simulation.CommitHistory;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimTable;
import io.taffrail.simulation.tiers.SimBucket;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.backup.BackupObjectKeys;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Checks each recovery point of a cluster against what its clients could see
 * (docs/internals/backup-rules.md).
 */
final class PointInvariants implements SimBucket.Listener {
    private final SimCluster cluster;
    private final SimulatedStore store;
    private final CommitHistory history;
    private final PointExpiryModel expiry;
    private final SortedMap<Long, BackupIndex> indexes = new TreeMap<>();
    private Set<Long> kept = Set.of();
    private boolean hasDeleted;
    private int changes;
    private int continuedPieces;

    PointInvariants(SimCluster cluster, SimulatedStore store) {
        this.cluster = cluster;
        this.store = store;
        this.history = new CommitHistory(cluster);
        this.expiry = new PointExpiryModel(cluster, BackupRun.RETENTION);
    }

    PointExpiryModel expiry() {
        return expiry;
    }

    CommitHistory history() {
        return history;
    }

    /** Returns the points that were ever committed, by number. */
    SortedMap<Long, BackupIndex> indexes() {
        return indexes;
    }

    /** Returns the number of PUTs and DELETEs. */
    int changes() {
        return changes;
    }

    /** Returns how often a point has used a piece of an earlier attempt. */
    int continuedPieces() {
        return continuedPieces;
    }

    @Override
    public void onPut(String key) {
        changes++;
    }

    @Override
    public void onDelete(String key) {
        changes++;
        hasDeleted = true;
    }

    @Override
    public void onLatePuts() {}

    private void require(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            cluster.world().failed("invariant", new AssertionError(otherwise.get()));
        }
    }

    void checkStep() {
        history.look();
        SortedMap<Long, BackupChange.Kept> points = cluster.image().tiers().backups().points();
        if (!hasDeleted && points.keySet().equals(kept)) {
            return;
        }
        hasDeleted = false;
        kept = points.keySet();
        expiry.look().forEach(complaint -> require(false, () -> complaint));
        BackupStore backups = new BackupStore(store.snapshot(), Integer.MAX_VALUE);
        for (BackupChange.Kept each : points.values()) {
            List<String> lacks = lacksOf(backups, each.point());
            require(
                    lacks.isEmpty(),
                    () -> "4: the kept point %s lacks %s".formatted(each.point(), lacks));
            if (lacks.isEmpty() && !indexes.containsKey(each.point().number())) {
                check(backups, each.point());
            }
        }
    }

    static List<String> lacksOf(BackupStore backups, BackupPoint point) {
        try {
            return RecoveryPointVerifier.after(backups, point.clusterId(), Runnable::run, 1)
                    .holes(backups.index(point).getTopicsList(), any -> false)
                    .join()
                    .stream()
                    .map(Object::toString)
                    .toList();
        } catch (StoreException e) {
            return List.of(e.getMessage());
        }
    }

    private void check(BackupStore backups, BackupPoint point) {
        try {
            BackupIndex index = backups.index(point);
            indexes.put(point.number(), index);
            cluster.world().note("recovery point " + point.number());
            continuedPieces +=
                    (int)
                            BackupStore.piecesOf(index)
                                    .filter(piece ->
                                            piece.getObject().getAttempt() < point.number())
                                    .count();
            List<RecoveryPointVerifier.Part> parts =
                    RecoveryPointVerifier.Part.of(index.getTopicsList());
            parts.forEach(this::checkHistory);
            if (cluster.clients().history().isLossy()) {
                return;
            }
            checkInstant(point, parts);
            for (RecoveryPointVerifier.Part part : parts) {
                List<ByteBuffer> entries = new ArrayList<>();
                for (BackupPiece piece : part.stored().getLog().getPiecesList()) {
                    entries.addAll(CommitHistory.split(backups.entries(point.clusterId(), piece)));
                }
                checkEntries(part, entries, "point " + point.number());
            }
        } catch (StoreException e) {
            require(
                    false,
                    () -> "4: the kept point %s is damaged: %s".formatted(point, e.getMessage()));
        }
    }

    static CommitHistory.Name nameOf(RecoveryPointVerifier.Part part) {
        return new CommitHistory.Name(part.topic().getName(), part.number());
    }

    /**
     * Requires a moment, from the point's time on, at which all high watermarks were those of the
     * point.
     */
    private void checkInstant(BackupPoint point, List<RecoveryPointVerifier.Part> parts) {
        ToLongFunction<RecoveryPointVerifier.Part> reached =
                part -> history.of(nameOf(part)).reachedMs(part.stored().getLog().getEndOffset());
        ToLongFunction<RecoveryPointVerifier.Part> passed =
                part ->
                        history.of(nameOf(part))
                                .reachedMs(part.stored().getLog().getEndOffset() + 1);
        RecoveryPointVerifier.Part last = Collections.max(parts, Comparator.comparingLong(reached));
        RecoveryPointVerifier.Part first = Collections.min(parts, Comparator.comparingLong(passed));
        require(
                passed.applyAsLong(first) >= point.timeMs(),
                () ->
                        "1: %s lacks a record of %s from before its time"
                                .formatted(point, nameOf(first)));
        require(
                reached.applyAsLong(last) <= passed.applyAsLong(first),
                () ->
                        "2: %s has a record of %s, but lacks an earlier one of %s"
                                .formatted(point, nameOf(last), nameOf(first)));
    }

    /**
     * Compares the pieces with the log that they were continued from, which also works after
     * losses.
     */
    private void checkHistory(RecoveryPointVerifier.Part part) {
        if (!part.topic().getName().equals(SimCluster.TOPIC)) {
            return;
        }
        cluster.image()
                .topic(SimCluster.TOPIC)
                .flatMap(topic -> topic.partition(part.number()))
                .filter(entry -> entry.leaderEpoch() == part.stored().getLeaderEpoch())
                .flatMap(cluster.invariants()::leadersLog)
                .ifPresent(log ->
                        part.stored()
                                .getLog()
                                .getPiecesList()
                                .forEach(piece ->
                                        require(
                                                log.epochOf(piece.getEndOffset() - 1)
                                                                .orElse(piece.getLastEpoch())
                                                        == piece.getLastEpoch(),
                                                () ->
                                                        "1: the point has two histories of "
                                                                + nameOf(part))));
    }

    /**
     * Compares the entries of a point, or of a log that was restored from it, with the committed
     * ones.
     */
    void checkEntries(RecoveryPointVerifier.Part part, List<ByteBuffer> entries, String of) {
        BackupLog log = part.stored().getLog();
        CommitHistory.Log committed = history.of(nameOf(part));
        List<ByteBuffer> found =
                entries.stream()
                        .filter(entry ->
                                RecordBatchLayout.endOffset(entry, 0) > log.getStartOffset())
                        .toList();
        if (part.topic().getName().equals(SimTable.TOPIC)) {
            Map<String, Long> wanted =
                    CommitHistory.tableOf(committed.between(0, log.getEndOffset()));
            require(
                    wanted.equals(CommitHistory.tableOf(found)),
                    () ->
                            "3: the table of %s should be %s, but is %s"
                                    .formatted(of, wanted, CommitHistory.tableOf(found)));
        } else if (!part.topic().getConfigsOrDefault("cleanup.policy", "").contains("compact")) {
            require(
                    found.equals(committed.between(log.getStartOffset(), log.getEndOffset())),
                    () ->
                            "1: %s has other entries of %s than were committed"
                                    .formatted(of, nameOf(part)));
        }
    }

    /**
     * Returns the objects of backups and the manifests among these keys that no kept point needs.
     */
    List<String> garbageAmong(List<String> keys) {
        Set<String> needed = new HashSet<>();
        for (BackupChange.Kept each : cluster.image().tiers().backups().points().values()) {
            BackupIndex index = indexes.get(each.point().number());
            needed.add(BackupObjectKeys.of(each.point()));
            BackupStore.piecesOf(index)
                    .forEach(piece ->
                            needed.add(
                                    new BackupObjectKeys(each.point().clusterId())
                                            .of(piece.getObject())));
            RecoveryPointVerifier.Part.of(index.getTopicsList())
                    .forEach(part ->
                            part.tier()
                                    .manifest()
                                    .ifPresent(name ->
                                            needed.add(
                                                    new ObjectKey(
                                                                    ObjectKey.Kind.MANIFEST,
                                                                    part.number(),
                                                                    name)
                                                            .toString())));
        }
        Set<String> present = Set.copyOf(store.keys());
        return keys.stream()
                .filter(key ->
                        (key.startsWith("backups/") || key.endsWith(".manifest"))
                                && present.contains(key)
                                && !needed.contains(key))
                .toList();
    }
}
