// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.TierDeletion;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes from the object store the objects of topics that were deleted or are no longer tiered
 * (S7), once no backup may need them. The live broker with the lowest id does it. Belongs to the
 * timer's thread.
 */
final class RetiredTiers {
    private static final Logger LOG = LoggerFactory.getLogger(RetiredTiers.class);
    private static final Duration ASK_AGAIN = Duration.ofMinutes(1);
    private static final Duration NOTE_AGAIN = Duration.ofSeconds(2);

    private final TierEnvironment environment;
    private final ObjectStore store;
    private final TierCommitSender commands;
    private final FailureStreak trouble;
    private final TierHealth health;

    private final Map<TierId, Retirement> retirements = new HashMap<>();

    private boolean busy;

    /** Retired tier that this broker has worked on. */
    private static final class Retirement {
        final long retiredMs;
        final TierDeletion deletion;

        /** Time by this broker's clock at which it last found nothing to delete. */
        OptionalLong doneMs = OptionalLong.empty();

        /** Whether it has objects that no topic owns, and that may have been put back. */
        boolean isKept;

        long askedMs;

        Retirement(long retiredMs, TierDeletion deletion) {
            this.retiredMs = retiredMs;
            this.deletion = deletion;
        }
    }

    RetiredTiers(
            TierEnvironment environment,
            ObjectStore store,
            TierCommitSender commands,
            TierHealth health) {
        this.environment = environment;
        this.store = store;
        this.commands = commands;
        this.health = health;
        this.trouble = health.retirements();
    }

    /** Starts to empty a tier, if one is due. */
    void step() {
        MetadataImage image = environment.cluster().image();
        retirements
                .entrySet()
                .removeIf(each ->
                        !Objects.equals(
                                image.tiers().retired().get(each.getKey()),
                                each.getValue().retiredMs));
        if (!isInCharge(image) || image.tiers().backups().isRehearsal()) {
            health.onKept(List.of());
            trouble.succeeded(); // another broker tries it now
            return;
        }
        long nowMs = environment.clock().wallMs();
        image.tiers()
                .retired()
                .forEach((id, retiredMs) ->
                        retirements.computeIfAbsent(id, any -> prepare(id, retiredMs)));
        health.onKept(
                image.tiers().retired().keySet().stream()
                        .filter(id -> retirements.get(id).isKept)
                        .toList());
        if (busy || !trouble.mayTry()) {
            return;
        }
        image.tiers().retired().entrySet().stream()
                .filter(each -> !image.tiers().backups().mayNeedTierRetiredAt(each.getValue()))
                .filter(each -> !awaitsNote(each.getKey(), image, nowMs))
                .filter(each -> isDue(each.getKey(), each.getValue(), nowMs))
                .findFirst()
                .ifPresent(each ->
                        empty(
                                each.getKey(),
                                image,
                                nowMs - each.getValue()
                                        >= TieredStorageMetadata.RETIREMENT.toMillis()));
    }

    private Retirement prepare(TierId tierId, long retiredMs) {
        LOG.info(
                "the tier {} was retired at {}, because its topic was deleted or is no longer tiered. An undelete needs the objects of that folder",
                tierId,
                Instant.ofEpochMilli(retiredMs));
        return new Retirement(retiredMs, new TierDeletion(store, tierId, retiredMs));
    }

    /**
     * Asks the controllers to note a deletion that has its record. Returns whether they have yet
     * to.
     */
    private boolean awaitsNote(TierId tierId, MetadataImage image, long nowMs) {
        Retirement retirement = retirements.get(tierId);
        if (!retirement.deletion.isRecorded() || image.tiers().deleting().contains(tierId)) {
            return false;
        }
        if (Math.abs(nowMs - retirement.askedMs) >= NOTE_AGAIN.toMillis()) {
            retirement.askedMs = nowMs;
            TierCommand.Builder command = TierCommand.newBuilder();
            command.getBeginDeletionBuilder()
                    .setTierId(TierTranslator.toProto(tierId))
                    .setTimeMs(retirement.retiredMs);
            var _ = commands.send(command.build());
        }
        return true;
    }

    private boolean isInCharge(MetadataImage image) {
        return image.brokers().stream()
                .filter(BrokerEntry::active)
                .limit(1)
                .anyMatch(broker -> broker.brokerId() == environment.brokerId());
    }

    private boolean isDue(TierId tierId, long retiredMs, long nowMs) {
        Retirement known = retirements.get(tierId);
        if (known.doneMs.isEmpty()) {
            return true;
        }
        long lastMs = known.doneMs.getAsLong();
        // An upload that was in progress usually ends within minutes, so the pauses grow with the
        // age.
        long pauseMs =
                known.isKept || nowMs - retiredMs >= TieredStorageMetadata.RETIREMENT.toMillis()
                        ? 0
                        : lastMs - retiredMs;
        return nowMs - lastMs >= Math.max(ASK_AGAIN.toMillis(), pauseMs);
    }

    private void empty(TierId tierId, MetadataImage image, boolean isLastTime) {
        Retirement retirement = retirements.get(tierId);
        if (image.tiers().deleting().contains(tierId)) {
            retirement.deletion.assumeBegun();
        }
        busy = true;
        environment.run(
                environment.uploaders(),
                () ->
                        deleteSome(
                                tierId,
                                retirement.deletion,
                                image.tiers().retired().keySet(),
                                isLastTime),
                state -> {
                    busy = false;
                    trouble.succeeded();
                    if (!state.equals(Optional.of(TierDeletion.State.DELETING))) {
                        onDone(
                                tierId,
                                retirement,
                                state.equals(Optional.of(TierDeletion.State.KEPT)),
                                isLastTime);
                    }
                    step();
                },
                failure -> {
                    busy = false;
                    if (trouble.failed(String.valueOf(failure.getMessage()))) {
                        LOG.warn(
                                "cannot delete the objects of the former tier {}; trying again: {}",
                                tierId,
                                failure.getMessage());
                    }
                });
    }

    /**
     * Spares a tier that a topic needs which this cluster has not deleted (S14), and returns empty
     * then. Blocks.
     */
    private Optional<TierDeletion.State> deleteSome(
            TierId tierId, TierDeletion deletion, Set<TierId> retired, boolean isLastTime)
            throws StoreException {
        if (TakeOverMarker.isOfAnotherCluster(store, tierId, retired)) {
            LOG.info(
                    "keeping the objects of the former tier {}, because it was taken over", tierId);
            return Optional.empty();
        }
        TierDeletion.State state = deletion.step();
        if (isLastTime && state == TierDeletion.State.EMPTIED) {
            deletion.end();
        }
        return Optional.of(state);
    }

    private void onDone(TierId tierId, Retirement retirement, boolean isKept, boolean isLastTime) {
        retirement.doneMs = OptionalLong.of(environment.clock().wallMs());
        retirement
                .deletion
                .saveFailure()
                .ifPresent(why ->
                        LOG.warn(
                                "cannot note the deletion of the tier {} in the store, so objects that are put back may be deleted again after a restart: {}",
                                tierId,
                                why));
        if (isKept && !retirement.isKept) {
            LOG.warn(
                    "keeping the objects of the former tier {}, because they may have been put back. 'taffrail tier list' shows them, 'taffrail topic restore' restores them, and 'taffrail tier remove' deletes them",
                    tierId);
        }
        retirement.isKept = isKept;
        if (isLastTime && !isKept) { // a kept tier stays in health
            var _ =
                    commands.send(
                            TierCommand.newBuilder()
                                    .setForgetTierId(TierTranslator.toProto(tierId))
                                    .build());
        }
    }
}
