// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClientErrors;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.connection.OutputBarrier;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Makes a group consumer wait, before it commits or releases partitions, until the records that its
 * client has produced so far are stored. If one of them has failed, no further position is stored,
 * so the input is processed again. Thread-safe.
 */
final class MemberOutputBarrier {
    private final OutputBarrier.Watch watch;
    private final String groupId;
    private final Runnable onLoss;
    private final AtomicReference<TaffrailException> loss = new AtomicReference<>();
    private volatile boolean hasThrown;

    MemberOutputBarrier(OutputBarrier.Watch watch, String groupId, Runnable onLoss) {
        this.watch = watch;
        this.groupId = groupId;
        this.onLoss = onLoss;
    }

    /**
     * Completes when the processed positions may be stored. Fails if a buffered record has failed.
     */
    CompletableFuture<Void> stored() {
        return watch.settled().thenAccept(found -> found.ifPresent(this::fail));
    }

    /** Returns the reason why no further position may be stored, if there is one. */
    Optional<TaffrailException> loss() {
        return Optional.ofNullable(loss.get());
    }

    void throwLoss() {
        TaffrailException why = loss.get();
        if (why != null) {
            hasThrown = true;
            throw why;
        }
    }

    /** Throws the loss, unless the application has had it from {@link #throwLoss}. */
    void throwNewLoss() {
        TaffrailException why = loss.get();
        if (why != null && !hasThrown) {
            // A transaction may have thrown it, and try-with-resources cannot suppress it in
            // itself.
            TaffrailException copy = ClientErrors.finalCopy(why, why.getMessage(), why.getCause());
            throw why.maybeStored() ? copy.withMaybeStored() : copy;
        }
    }

    private void fail(TaffrailException why) {
        if (loss.compareAndSet(null, why)) {
            HealthLog.LOG.warn("group {}: {}", groupId, why.getMessage());
            onLoss.run();
        }
        throw why;
    }
}
