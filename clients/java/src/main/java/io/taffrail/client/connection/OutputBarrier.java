// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.client.TaffrailException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a client's consumers and queue workers wait until its producers have stored their buffered
 * records. They do so before they commit or finish an input, because otherwise the input could
 * count as done while its output is lost. Thread-safe.
 */
public final class OutputBarrier {
    /** Producer of the application. */
    public interface Source {
        /** Sends the buffered records. Completes when they are stored or have failed. */
        CompletableFuture<?> settled();

        /** Returns whether the caller runs in a callback of a record. */
        boolean isCalling();
    }

    private final Set<Source> sources = ConcurrentHashMap.newKeySet();

    /** Shared by all consumers and workers that have begun since the last failure. */
    private Watch current = new Watch();

    public void add(Source source) {
        sources.add(source);
    }

    public void remove(Source source) {
        sources.remove(source);
    }

    /**
     * Returns whether the caller must not wait for a commit, because that would wait for the
     * caller.
     */
    public boolean isInCallback() {
        return sources.stream().anyMatch(Source::isCalling);
    }

    /** Notes that buffered records have failed, which ends the present consumers and workers. */
    public synchronized void failed(String topic, TaffrailException why) {
        current.failure = new Failed(topic, why);
        current = new Watch();
    }

    /** Returns the view of a new consumer or worker, which earlier failures do not concern. */
    public synchronized Watch newWatch() {
        return current;
    }

    /** Outputs as a consumer or worker sees them. */
    public final class Watch {
        private volatile Failed failure;

        /**
         * Completes when the buffered records are done. Has an error if one has failed since this
         * view began. No further input may then be finished.
         */
        public CompletableFuture<Optional<TaffrailException>> settled() {
            return CompletableFuture.allOf(
                            sources.stream()
                                    .map(Source::settled)
                                    .toArray(CompletableFuture<?>[]::new))
                    .thenApply(_ -> Optional.ofNullable(failure).map(Failed::asLoss));
        }
    }

    private record Failed(String topic, TaffrailException why) {
        TaffrailException asLoss() {
            TaffrailException loss =
                    ClientErrors.finalCopy(
                            why,
                            "buffered records for topic %s have failed, so the input is not committed and will be repeated: %s. To handle such a failure yourself, use sendAndWait"
                                    .formatted(topic, why.getMessage()),
                            why);
            return why.maybeStored() ? loss.withMaybeStored() : loss;
        }
    }
}
