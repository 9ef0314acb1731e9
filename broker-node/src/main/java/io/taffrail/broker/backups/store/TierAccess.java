// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.store;

import io.taffrail.model.Clock;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.tier.store.ObjectStore;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Gives the admin methods that turn tiering on this broker's object store, and a way to ask other
 * brokers whether they can use it too.
 *
 * @param threads executor for requests to the store, which block
 * @param ids returns random ids
 */
public record TierAccess(
        ObjectStore store,
        Executor threads,
        ScheduledExecutorService timer,
        Clock clock,
        Supplier<UUID> ids,
        Probes probes) {
    /** Question to any broker, whether it can use the store with an id. */
    @FunctionalInterface
    public interface Probes {
        /** Completes with what has failed, or with empty. Never fails. */
        CompletableFuture<Optional<String>> ask(BrokerEntry broker, UUID storeId, Duration atMost);
    }
}
