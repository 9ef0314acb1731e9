// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.tier;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.Tiers;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.TierDeletion;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletion of the objects of topics that were deleted or are no longer tiered (S7). The live broker
 * with the lowest id does it. Belongs to the timer's thread.
 */
final class RetiredTiers {
    private static final Logger LOG = LoggerFactory.getLogger(RetiredTiers.class);
    private static final Duration ASK_AGAIN = Duration.ofMinutes(1);

    private final TierEnvironment environment;
    private final ObjectStore store;
    private final CommitSender commands;
    private final Trouble trouble;

    private final Map<TierId, Retirement> retirements = new HashMap<>();

    private boolean busy;

    /** Retired tier that this broker has worked on. */
    private static final class Retirement {
        final long retiredMs;
        final TierDeletion deletion;

        /** Time by this broker's clock at which it last found nothing to delete. */
        OptionalLong doneMs = OptionalLong.empty();

        boolean warned;

        Retirement(long retiredMs, TierDeletion deletion) {
            this.retiredMs = retiredMs;
            this.deletion = deletion;
        }
    }

    RetiredTiers(
            TierEnvironment environment,
            ObjectStore store,
            CommitSender commands,
            Trouble trouble) {
        this.environment = environment;
        this.store = store;
        this.commands = commands;
        this.trouble = trouble;
    }

    /** Starts to empty a tier, if one is due. */
    void step() {
        MetadataImage image = environment.cluster().image();
        retirements
                .entrySet()
                .removeIf(
                        each ->
                                !Objects.equals(
                                        image.tiers().retired().get(each.getKey()),
                                        each.getValue().retiredMs));
        if (!isInCharge(image)) {
            trouble.succeeded(); // another broker tries it now
            return;
        }
        if (busy || !trouble.mayTry()) {
            return;
        }
        long nowMs = environment.clock().wallMs();
        image.tiers().retired().entrySet().stream()
                .filter(each -> isDue(each.getKey(), each.getValue(), nowMs))
                .findFirst()
                .ifPresent(
                        each ->
                                empty(
                                        each.getKey(),
                                        each.getValue(),
                                        image.tiers().retired().keySet(),
                                        nowMs - each.getValue() >= Tiers.RETIREMENT.toMillis()));
    }

    private boolean isInCharge(MetadataImage image) {
        return image.brokers().stream()
                .filter(BrokerEntry::active)
                .limit(1)
                .anyMatch(broker -> broker.brokerId() == environment.brokerId());
    }

    private boolean isDue(TierId tierId, long retiredMs, long nowMs) {
        Retirement known = retirements.get(tierId);
        if (known == null || known.doneMs.isEmpty()) {
            return true;
        }
        long lastMs = known.doneMs.getAsLong();
        // An upload that was in progress usually ends within minutes, so the pauses grow with the
        // age.
        long pauseMs = nowMs - retiredMs >= Tiers.RETIREMENT.toMillis() ? 0 : lastMs - retiredMs;
        return nowMs - lastMs >= Math.max(ASK_AGAIN.toMillis(), pauseMs);
    }

    private void empty(TierId tierId, long retiredMs, Set<TierId> retired, boolean isLastTime) {
        Retirement retirement =
                retirements.computeIfAbsent(
                        tierId,
                        id -> new Retirement(retiredMs, new TierDeletion(store, id, retiredMs)));
        busy = true;
        environment.run(
                environment.uploaders(),
                () -> deleteSome(tierId, retirement.deletion, retired, isLastTime),
                state -> {
                    busy = false;
                    trouble.succeeded();
                    if (state != TierDeletion.State.DELETING) {
                        onDone(tierId, retirement, state, isLastTime);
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

    /** Spares a tier that a topic needs which this cluster has not deleted (S14). Blocks. */
    private TierDeletion.State deleteSome(
            TierId tierId, TierDeletion deletion, Set<TierId> retired, boolean isLastTime)
            throws StoreException {
        if (TakeOverMarker.isOfAnotherCluster(store, tierId, retired)) {
            return TierDeletion.State.KEPT;
        }
        TierDeletion.State state = deletion.step();
        if (isLastTime && state == TierDeletion.State.EMPTIED) {
            deletion.end();
        }
        return state;
    }

    private void onDone(
            TierId tierId, Retirement retirement, TierDeletion.State state, boolean isLastTime) {
        retirement.doneMs = OptionalLong.of(environment.clock().wallMs());
        retirement
                .deletion
                .saveFailure()
                .ifPresent(
                        why ->
                                LOG.warn(
                                        "cannot note the deletion of the tier {} in the store, so objects that are put back may be deleted again after a restart: {}",
                                        tierId,
                                        why));
        if (state == TierDeletion.State.KEPT && !retirement.warned) {
            retirement.warned = true;
            LOG.warn(
                    "keeping the objects of the former tier {}, because they were put back or taken over. 'taffrail tier list' shows them, 'taffrail topic restore' restores them, and 'taffrail tier remove' deletes them",
                    tierId);
        }
        if (isLastTime) {
            var unused =
                    commands.send(
                            TierCommand.newBuilder()
                                    .setForgetTierId(TierTranslator.toProto(tierId))
                                    .build());
        }
    }
}
