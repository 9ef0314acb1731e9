// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.tier;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.write.ManifestUpdate;
import io.taffrail.tier.write.Sweep;
import java.time.Duration;
import java.util.List;

/**
 * Deletions of one leader in the store (S6). They follow each commit. A sweep finds what failures
 * and former leaders have left. Their failure never stops uploads. Belongs to the timer's thread.
 */
final class Cleanup {
    private static final Duration FIRST_SWEEP_WITHIN = Duration.ofHours(1);

    /** Time after which a sweep is repeated that has failed or found an object missing. */
    private static final Duration SWEEP_AGAIN = Duration.ofMinutes(1);

    private final PartitionTier tier;
    private final StoreWork work;
    private final Clock clock;
    private final Duration interval;
    private final Trouble trouble;
    private List<ObjectKey> obsolete = List.of();
    private boolean sweepsAfterCommit = true; // the objects of former leaders lie below it then
    private long sweepNanos;
    private volatile List<ObjectKey> missing = List.of();

    Cleanup(PartitionTier tier, StoreWork work) {
        this.tier = tier;
        this.work = work;
        this.clock = tier.broker().environment().clock();
        this.interval = tier.broker().environment().sweepInterval();
        this.trouble = new Trouble(clock);
        // Spread, because a broker becomes the leader of many partitions at once.
        long spreadMs = Math.min(FIRST_SWEEP_WITHIN.toMillis(), interval.toMillis());
        sweepIn(
                Duration.ofMillis(
                        Math.floorMod(tier.partition().hashCode() * 2_654_435_761L, spreadMs)));
    }

    private void sweepIn(Duration delay) {
        sweepNanos = clock.nanoTime() + Math.min(delay.toNanos(), interval.toNanos());
    }

    /** Called when objects may be in the store that no manifest will name. */
    void sweepAfterCommit() {
        sweepsAfterCommit = true;
    }

    void onCommitted(ManifestUpdate.Written written, TopicTier place) {
        obsolete =
                written.obsolete().stream()
                        .filter(key -> place.owned().contains(key.name().tierId()))
                        .toList();
        if (sweepsAfterCommit || written.needsSweep() || !missing.isEmpty()) {
            sweepsAfterCommit = false;
            sweepIn(Duration.ZERO);
        }
    }

    /** Starts a task if one is due. No manifest may wait for its commit. */
    void step(TierFacts facts, TierManifest committed) {
        if (!committed.hasName()
                || !ObjectKey.of(committed).name().tierId().equals(facts.tier().tierId())) {
            return;
        }
        if (!trouble.mayTry()) {
            return; // the sweep that follows each failure finds the obsolete objects too
        }
        if (clock.nanoTime() - sweepNanos >= 0) {
            obsolete = List.of();
            sweepIn(SWEEP_AGAIN);
            work.upload(
                    () -> Sweep.partition(tier.objects(), facts.tier(), committed),
                    this::onSwept,
                    trouble);
        } else if (!obsolete.isEmpty()) {
            delete(obsolete);
            obsolete = List.of();
        }
    }

    private void onSwept(List<ObjectKey> lacking) {
        missing = lacking;
        sweepIn(lacking.isEmpty() ? interval : SWEEP_AGAIN);
    }

    private void delete(List<ObjectKey> keys) {
        long plannedNanos = sweepNanos;
        sweepNanos =
                Math.min(sweepNanos - clock.nanoTime(), SWEEP_AGAIN.toNanos())
                        + clock.nanoTime(); // in case of a failure
        work.upload(
                () -> {
                    for (ObjectKey key : keys) {
                        tier.objects().store().delete(key.toString());
                    }
                    return keys;
                },
                deleted -> sweepNanos = plannedNanos,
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

    Trouble trouble() {
        return trouble;
    }
}
