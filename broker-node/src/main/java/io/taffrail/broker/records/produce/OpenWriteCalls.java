// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Tracks the calls that append to logs of this broker. Before the broker hands over its
 * leaderships, these calls stop appending and answer what they have appended. Otherwise a client
 * without a producer id would send an unanswered request again, and its records would be stored
 * twice. Thread-safe.
 */
final class OpenWriteCalls {
    /** A call that appends. */
    interface Writer {
        /**
         * Stops appending. Completes when everything that was appended is answered, and never
         * fails. Called once, on any thread.
         */
        CompletableFuture<Void> finishWrites();
    }

    private final Set<Writer> writers = new LinkedHashSet<>();
    private boolean finishing;

    /** Adds a call. Returns false if it must not append, because the leaderships are ending. */
    synchronized boolean add(Writer writer) {
        if (finishing) {
            return false;
        }
        writers.add(writer);
        return true;
    }

    /**
     * Appends once. Returns empty, without appending, if the leaderships are ending.
     *
     * @param append completes when the records are acknowledged or refused
     */
    <T> Optional<CompletableFuture<T>> append(Supplier<CompletableFuture<T>> append) {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        Writer writer = () -> answered;
        if (!add(writer)) {
            return Optional.empty();
        }
        CompletableFuture<T> outcome;
        try {
            outcome = append.get();
        } catch (RuntimeException | Error e) {
            outcome = CompletableFuture.failedFuture(e);
        }
        return Optional.of(
                outcome.whenComplete((value, thrown) -> {
                    remove(writer);
                    answered.complete(null);
                }));
    }

    synchronized void remove(Writer writer) {
        writers.remove(writer);
    }

    /** Stops the writes of all calls. Completes when all of them have finished, and never fails. */
    CompletableFuture<Void> finish() {
        return CompletableFuture.allOf(
                takeAll().stream().map(Writer::finishWrites).toArray(CompletableFuture[]::new));
    }

    private synchronized List<Writer> takeAll() {
        finishing = true;
        return List.copyOf(writers);
    }
}
