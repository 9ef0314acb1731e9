// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.ManifestUpdate;
import io.taffrail.tier.write.TierSweep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the objects of a tiered partition that its leader no longer needs in the object store
 * (S6). Deletions follow each commit, and a sweep finds what failures and former leaders have left.
 * A failed deletion never stops uploads. Belongs to the timer's thread.
 */
final class TierCleanup {
    private static final Duration FIRST_SWEEP_WITHIN = Duration.ofHours(1);

    /** The same after a former leader, which may have known of a missing object. */
    private static final Duration SUCCESSOR_SWEEPS_WITHIN = Duration.ofMinutes(1);

    /** Time between two looks for a take-over, which a quiet topic would not notice (S14). */
    private static final long LOOK_NANOS = Duration.ofMinutes(5).toNanos();

    /** Time after which a sweep is repeated that has failed or found an object missing. */
    private static final Duration SWEEP_AGAIN = Duration.ofMinutes(1);

    /**
     * Time until a second sweep, for PUTs that were in progress during the first. The daily sweep
     * would take them for a backup if their records had expired by then.
     */
    private static final Duration LATE_PUTS_WITHIN = Duration.ofMinutes(10);

    /**
     * Time between two sweeps while recovery points keep objects that are otherwise obsolete (B8).
     */
    private static final Duration KEPT_SWEEP_EVERY = Duration.ofHours(1);

    /**
     * @param oldest manifest before which the sweep has deleted, if there is one
     */
    private record Swept(TierSweep.Result result, Optional<TierManifest> oldest) {}

    private final ReplicaTier tier;
    private final TierTaskRunner work;
    private final Clock clock;
    private final Duration interval;
    private final FailureStreak trouble;
    private List<ObjectKey> obsolete = List.of();
    private boolean sweepsAfterCommit = true; // the objects of former leaders lie below it then
    private boolean sweepsTwice;
    private long sweepNanos;
    private long lookedNanos;
    private volatile List<ObjectKey> missing = List.of();
    private volatile Optional<ObjectKey> returned = Optional.empty();
    private volatile TierSweep.Cleared cleared; // null until this leader has seen a manifest
    private long offsetToNote;
    private boolean hasSwept;
    private boolean hasBacklog = true; // of deletions, which only a sweep finds

    TierCleanup(ReplicaTier tier, TierTaskRunner work, int leaderEpoch) {
        this.tier = tier;
        this.work = work;
        this.clock = tier.broker().environment().clock();
        this.interval = tier.broker().environment().sweepInterval();
        this.trouble = new FailureStreak(clock);
        this.lookedNanos = clock.nanoTime();
        Duration within = leaderEpoch == 0 ? FIRST_SWEEP_WITHIN : SUCCESSOR_SWEEPS_WITHIN;
        // Spread, because a broker becomes the leader of many partitions at once.
        long spreadMs = Math.min(within.toMillis(), interval.toMillis());
        sweepIn(
                Duration.ofMillis(
                        Math.floorMod(tier.partition().hashCode() * 2_654_435_761L, spreadMs)));
    }

    private void sweepIn(Duration delay) {
        sweepNanos = clock.nanoTime() + Math.min(delay.toNanos(), interval.toNanos());
    }

    private void sweepWithin(Duration delay) {
        sweepNanos = Math.min(sweepNanos - clock.nanoTime(), delay.toNanos()) + clock.nanoTime();
    }

    /** Called when objects may be in the store that no manifest will name. */
    void sweepAfterCommit() {
        sweepsAfterCommit = true;
    }

    void onCommitted(ManifestUpdate.Written written, TopicTier place) {
        hasBacklog |= !obsolete.isEmpty();
        obsolete =
                written.obsolete().stream()
                        .filter(key -> place.owned().contains(key.name().tierId()))
                        .toList();
        if (written.needsSweep()
                || obsolete.stream().filter(key -> key.kind() == ObjectKey.Kind.DATA).count() > 1) {
            offsetToNote = written.manifest().getLogStartOffset();
        }
        if (sweepsAfterCommit || written.needsSweep() || !missing.isEmpty()) {
            sweepsTwice |= sweepsAfterCommit;
            sweepsAfterCommit = false;
            sweepIn(Duration.ZERO);
        }
    }

    /** Starts a task if one is due. No manifest may wait for its commit. */
    void step(TierMetadata facts, TierManifest committed) {
        if (!committed.hasName()
                || !ObjectKey.of(committed).name().tierId().equals(facts.tier().tierId())) {
            return;
        }
        if (cleared == null) {
            cleared = TierSweep.Cleared.notedIn(committed);
        }
        if (!trouble.mayTry()) {
            return; // the sweep that follows each failure finds the obsolete objects too
        }
        BackupMetadata backups = tier.broker().backups();
        if (BackupPinnedManifests.exist(backups) && !obsolete.isEmpty()) {
            obsolete = List.of();
            hasBacklog = true;
            sweepWithin(KEPT_SWEEP_EVERY);
        }
        if (clock.nanoTime() - sweepNanos >= 0) {
            obsolete = List.of();
            hasBacklog = true;
            lookedNanos = clock.nanoTime();
            sweepIn(SWEEP_AGAIN);
            work.upload(
                    () -> sweep(facts.tier(), committed, backups),
                    swept -> onSwept(swept, committed),
                    trouble);
        } else if (!obsolete.isEmpty()) {
            delete(obsolete, committed);
            obsolete = List.of();
        } else if (clock.nanoTime() - lookedNanos >= LOOK_NANOS) {
            work.upload(() -> look(facts, committed), this::onLooked, trouble);
        }
    }

    /**
     * Fails after a take-over. Returns whether the oldest object exists, because a new owner that
     * deletes the topic also deletes its marker. Blocks.
     */
    private boolean look(TierMetadata facts, TierManifest committed) throws StoreException {
        if (tier.partition().partition() == 0) {
            work.requireOwnTier(facts);
        }
        if (committed.getNodesCount() == 0) {
            return true;
        }
        ObjectKey oldest = tier.objects().keyOf(committed.getNodes(0));
        try {
            var _ = tier.objects().store().get(oldest.toString(), 0, 1);
            return true;
        } catch (StoreException e) {
            if (!e.isOfObject()) {
                throw e;
            }
            return false;
        }
    }

    /** Blocks. */
    private Swept sweep(TopicTier place, TierManifest committed, BackupMetadata backups)
            throws StoreException {
        Optional<TierManifest> oldest =
                BackupPinnedManifests.exist(backups)
                        ? tier.broker()
                                .keptManifests()
                                .oldest(backups, place.tierId(), tier.objects())
                        : Optional.of(committed);
        return new Swept(
                TierSweep.partition(tier.objects(), place, committed, oldest, cleared), oldest);
    }

    private void onLooked(boolean hasOldest) {
        lookedNanos = clock.nanoTime();
        if (!hasOldest) {
            sweepIn(Duration.ZERO);
        }
    }

    private void onSwept(Swept swept, TierManifest committed) {
        missing = swept.result.missing();
        returned = swept.result.returned();
        hasSwept = true;
        swept.oldest.ifPresent(oldest -> onDeleted(oldest, returned.isPresent()));
        if (missing.isEmpty() && returned.isEmpty()) {
            sweepIn(sweepsTwice ? LATE_PUTS_WITHIN : interval);
            sweepsTwice = false;
        } else {
            sweepIn(SWEEP_AGAIN);
        }
        if (!swept.oldest.equals(Optional.of(committed))) {
            hasBacklog = true;
            sweepWithin(KEPT_SWEEP_EVERY);
        }
    }

    private void onDeleted(TierManifest committed, boolean leavesBacklog) {
        hasBacklog = leavesBacklog;
        if (!hasBacklog) {
            cleared =
                    new TierSweep.Cleared(
                            committed.getLogStartOffset(), ObjectKey.of(committed).name());
        }
    }

    private void delete(List<ObjectKey> keys, TierManifest committed) {
        boolean hadBacklog = hasBacklog;
        hasBacklog = true;
        long plannedNanos = sweepNanos;
        sweepWithin(SWEEP_AGAIN); // in case of a failure
        work.upload(
                () -> {
                    for (ObjectKey key : keys) {
                        tier.objects().store().delete(key.toString());
                    }
                    return keys;
                },
                deleted -> {
                    sweepNanos = plannedNanos;
                    onDeleted(committed, hadBacklog);
                },
                trouble);
    }

    /**
     * Returns the objects that the last sweep did not find, although they are needed. Any thread.
     */
    List<ObjectKey> missing() {
        return missing;
    }

    /** Returns whether the store has lost this manifest, which the leader can write again. */
    boolean lacks(TierManifest manifest) {
        return manifest.hasName() && missing.contains(ObjectKey.of(manifest));
    }

    /** Returns whether a sweep has found all needed objects. */
    boolean hasFoundAll() {
        return hasSwept && missing.isEmpty();
    }

    /** Returns the key up to which an operator can delete what was put back. Any thread. */
    Optional<ObjectKey> returned() {
        return returned;
    }

    /** Returns the log start below which all objects were deleted. Any thread. */
    long clearedOffset() {
        return cleared == null ? 0 : cleared.offset();
    }

    /**
     * Returns whether several objects were deleted at once, which the next leader must know even if
     * no upload follows.
     */
    boolean needsNote(TierManifest committed) {
        return committed.getClearedOffset() < offsetToNote && offsetToNote <= clearedOffset();
    }

    FailureStreak trouble() {
        return trouble;
    }
}
