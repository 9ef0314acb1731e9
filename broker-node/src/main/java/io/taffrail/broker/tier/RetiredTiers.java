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
import io.taffrail.tier.write.Sweep;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    /** Time by this broker's clock at which it last found a tier empty. */
    private final Map<TierId, Long> emptyMs = new HashMap<>();

    private boolean busy;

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
        emptyMs.keySet().retainAll(image.tiers().retired().keySet());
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
        Long lastMs = emptyMs.get(tierId);
        if (lastMs == null) {
            return true;
        }
        // An upload that was in progress usually ends within minutes, so the pauses grow with the
        // age.
        long pauseMs = nowMs - retiredMs >= Tiers.RETIREMENT.toMillis() ? 0 : lastMs - retiredMs;
        return nowMs - lastMs >= Math.max(ASK_AGAIN.toMillis(), pauseMs);
    }

    private void empty(TierId tierId, Set<TierId> retired, boolean isLastTime) {
        busy = true;
        environment.run(
                environment.uploaders(),
                () -> isOfAnotherCluster(tierId, retired) || Sweep.retired(store, tierId),
                wasEmpty -> {
                    busy = false;
                    trouble.succeeded();
                    if (wasEmpty) {
                        onEmpty(tierId, isLastTime);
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

    /** Returns whether a topic that this cluster has not deleted needs the tier (S14). Blocks. */
    private boolean isOfAnotherCluster(TierId tierId, Set<TierId> retired) throws StoreException {
        List<TierId> successors = TakeOverMarker.successorsOf(store, tierId);
        return !successors.isEmpty() && successors.stream().noneMatch(retired::contains);
    }

    private void onEmpty(TierId tierId, boolean isLastTime) {
        emptyMs.put(tierId, environment.clock().wallMs());
        if (isLastTime) {
            var unused =
                    commands.send(
                            TierCommand.newBuilder()
                                    .setForgetTierId(TierTranslator.toProto(tierId))
                                    .build());
        }
    }
}
