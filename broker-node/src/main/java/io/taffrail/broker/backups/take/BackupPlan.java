// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import com.google.common.collect.Comparators;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.api.internal.v1.ReleaseResponse;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.backup.BackupStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/**
 * Makes the decisions about backups (recovery points), such as which uploaded pieces of a log the
 * next backup can reuse, how long to pause after a failure, and which backups expire. Pure.
 * Simulations override its methods to plant bugs.
 */
public class BackupPlan {
    public static final String RESTORE_IN_PROGRESS =
            "a restore is in progress. Wait for it, or exclude its topics with backup.enable=false";

    private static final Duration HOLD = Duration.ofMillis(100);
    private static final int MAX_DOUBLINGS = 4;

    /** A piece of middle size is copied again when this many times its size has followed it. */
    private static final int GROWTH = 3;

    /** Age at which pieces are copied anew that may keep deleted records in the store. */
    private static final Duration STALE_AGE = Duration.ofDays(30);

    private final int tinyBytes;
    private final int largeBytes;

    public BackupPlan() {
        this(1 << 10, BackupStore.OBJECT_BYTES / 2);
    }

    /**
     * Creates a plan for logs of another scale.
     *
     * @param tinyBytes size below which a piece is copied again with any new record
     * @param largeBytes size from which a piece is never copied again only to have fewer pieces
     */
    public BackupPlan(int tinyBytes, int largeBytes) {
        this.tinyBytes = tinyBytes;
        this.largeBytes = largeBytes;
    }

    /**
     * Log to copy, from its start offset up to the noted high watermark.
     *
     * @param bytesFrom returns the approximate size of the entries from an offset on
     */
    public record Source(
            long startOffset,
            long endOffset,
            long tombstoneHorizon,
            boolean isCompacted,
            LongFunction<OptionalInt> epochOf,
            LongUnaryOperator bytesFrom) {}

    /**
     * Pieces of a log that are in the store.
     *
     * @param tombstoneHorizon that of the log when it was copied from its start
     */
    public record Earlier(List<BackupPiece> pieces, long tombstoneHorizon) {}

    /**
     * Objects of the previous point that should not be used.
     *
     * @param sparse objects of which that point needs less than a quarter
     * @param sharedUntilMs time of the newest copy whose shared objects should go, because they may
     *     also hold bytes of deleted records, which no index names any more (B6)
     */
    public record Unfit(
            Set<BackupObjectName> missing, Set<BackupObjectName> sparse, long sharedUntilMs) {}

    /** Returns the time for {@link Unfit#sharedUntilMs}. */
    public static long sharedUntilMs(boolean hasLostTopic, Duration retention, long nowMs) {
        return hasLostTopic
                ? Long.MAX_VALUE
                : nowMs - Comparators.min(retention, STALE_AGE).toMillis();
    }

    /**
     * Returns the pieces that a copy continues, or none if it must begin at the log start (B4, B6).
     */
    public final List<BackupPiece> continued(Earlier earlier, Source log, Unfit unfit, long nowMs) {
        List<BackupPiece> pieces =
                earlier.pieces.stream()
                        .dropWhile(piece -> piece.getEndOffset() <= log.startOffset)
                        .takeWhile(piece ->
                                piece.getEndOffset() <= log.endOffset
                                        && !unfit.missing.contains(piece.getObject())
                                        && !mayKeepDeleted(piece, unfit))
                        .toList();
        if (pieces.isEmpty() || pieces.get(0).getFromOffset() > log.startOffset) {
            return List.of();
        }
        BackupPiece last = pieces.get(pieces.size() - 1);
        if (!hasSameHistory(last, log)
                || hasLostTombstones(
                        last.getEndOffset(), earlier.tombstoneHorizon, log.tombstoneHorizon)
                || (log.isCompacted && isStale(pieces, log, nowMs))) {
            return List.of();
        }
        return pieces.subList(0, keptCount(pieces, earlier, log, unfit));
    }

    /**
     * Only small pieces share objects, and they lie near the end of a copy, so few bytes follow.
     */
    private static boolean mayKeepDeleted(BackupPiece piece, Unfit unfit) {
        return piece.getBytes() < piece.getObjectBytes()
                && piece.getCopyTimeMs() <= unfit.sharedUntilMs;
    }

    protected boolean hasSameHistory(BackupPiece last, Source log) {
        return log.epochOf
                .apply(last.getEndOffset() - 1)
                .equals(OptionalInt.of(last.getLastEpoch()));
    }

    /**
     * Returns whether the log may have dropped a tombstone whose older records a copy has (B6).
     *
     * @param horizonThen tombstone horizon at which the copy began from the log start
     */
    public boolean hasLostTombstones(long copiedEndOffset, long horizonThen, long horizonNow) {
        return horizonNow > Math.max(copiedEndOffset, horizonThen);
    }

    private boolean isStale(List<BackupPiece> pieces, Source log, long nowMs) {
        long bytes = pieces.stream().mapToLong(BackupPiece::getBytes).sum();
        return bytes > 2 * log.bytesFrom.applyAsLong(log.startOffset) + tinyBytes
                || nowMs - pieces.get(0).getCopyTimeMs() > STALE_AGE.toMillis();
    }

    /**
     * Leaves out small pieces at the end, which the copy then merges with what follows. With 100 KB
     * for each point, the pieces are 100, 100, 100, then 400, then 400, 100, and so on. So a byte
     * is stored at most once for each power of four up to a large piece, and a log that got nothing
     * is not stored again.
     */
    private int keptCount(List<BackupPiece> pieces, Earlier earlier, Source log, Unfit unfit) {
        int count = pieces.size();
        long copiedEnd = pieces.get(count - 1).getEndOffset();
        boolean grows = copiedEnd < log.endOffset;
        long laterBytes = log.bytesFrom.applyAsLong(copiedEnd);
        for (int i = count - 1; i >= 0 && pieces.get(i).getBytes() < largeBytes; i--) {
            BackupPiece piece = pieces.get(i);
            if (i > 0
                    && hasLostTombstones(
                            piece.getFromOffset(),
                            earlier.tombstoneHorizon,
                            log.tombstoneHorizon)) {
                break;
            }
            if (unfit.sparse.contains(piece.getObject())
                    || (grows
                            && (piece.getBytes() < tinyBytes
                                    || laterBytes >= (long) GROWTH * piece.getBytes()))) {
                count = i;
            }
            laterBytes += piece.getBytes();
        }
        return count;
    }

    /** Returns the objects of which a point needs less than a quarter. */
    public static Set<BackupObjectName> sparseIn(BackupIndex index) {
        Map<BackupObjectName, Long> excess = new HashMap<>();
        BackupStore.piecesOf(index)
                .forEach(piece ->
                        excess.put(
                                piece.getObject(),
                                excess.getOrDefault(
                                                piece.getObject(), (long) piece.getObjectBytes())
                                        - 4L * piece.getBytes()));
        excess.values().removeIf(bytes -> bytes <= 0);
        return excess.keySet();
    }

    /**
     * Returns the time after which a hold ends by itself. It grows for brokers that are far apart
     * or overloaded (B2).
     */
    public Duration holdLimit(int overruns) {
        return HOLD.multipliedBy(1L << Math.min(overruns, MAX_DOUBLINGS));
    }

    /**
     * Returns the pause after attempts that have stored objects and failed. Those objects stay
     * until a later point has expired.
     */
    public static Duration pauseAfter(int failedCopies, Duration interval) {
        return Comparators.min(
                Duration.ofSeconds((1L << Math.min(failedCopies, 30)) - 1), interval);
    }

    /** Returns the offset from which compaction must leave a log alone during its copy (B5). */
    public long compactionLimit(long highWatermark) {
        return highWatermark;
    }

    /** Returns whether the notes of all brokers are of one instant (B2). */
    public boolean isOneInstant(List<ReleaseResponse> holds) {
        return holds.stream().allMatch(ReleaseResponse::getLasted);
    }

    /**
     * Returns whether the notes describe the cluster: it had the same partitions, leaders and tiers
     * before and after the hold (B3).
     */
    public boolean isUnchanged(MetadataImage before, MetadataImage after) {
        return before.topicIdsByName().equals(after.topicIdsByName())
                && before.topicIdsByName().values().stream()
                        .allMatch(id -> shapeOf(before, id).equals(shapeOf(after, id)));
    }

    private record Shape(int partitions, List<Integer> leaderEpochs, Optional<TopicTier> tier) {}

    private static Shape shapeOf(MetadataImage image, TopicId topicId) {
        TopicImage topic = image.topic(topicId).orElseThrow();
        return new Shape(
                topic.partitions().size(),
                TopicDefaults.isBackedUp(topic.topic().configs())
                        ? topic.partitions().stream().map(PartitionEntry::leaderEpoch).toList()
                        : List.of(),
                image.tiers().of(topicId));
    }

    public RecoveryPointRetention.Thinning thinning() {
        return RecoveryPointRetention.Thinning.HOURLY;
    }

    /** Returns the next command that expires or thins points, if one is due (B18). */
    public Optional<BackupCommand> expiry(
            BackupMetadata backups, UUID clusterId, BackupSettings settings, long sinceNewestMs) {
        return new RecoveryPointRetention(backups, clusterId, settings, thinning(), sinceNewestMs)
                .next();
    }

    /**
     * Returns whether a sweep may delete a data object that the oldest point does not need (B8).
     */
    public boolean isPast(BackupObjectName object, long oldestNumber) {
        return object.getAttempt() <= oldestNumber;
    }

    /** Returns whether no point can be taken until a restore has ended. */
    public static boolean waitsForRestore(MetadataImage image) {
        BackupMetadata backups = image.tiers().backups();
        return backups.isCreating()
                || backups.unfilled().keySet().stream()
                        .flatMap(id -> image.topic(id).stream())
                        .anyMatch(topic -> TopicDefaults.isBackedUp(topic.topic().configs()));
    }
}
