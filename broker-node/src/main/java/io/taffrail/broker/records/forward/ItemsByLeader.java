// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.common.collect.Lists;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.model.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Items of one request, grouped by the broker that leads their partitions. Calls start in the order
 * of the brokers' ids, and each broker's items keep their order, so that simulations are
 * repeatable. Results are merged in the same order.
 *
 * <p>Any thread may add items. After that, the caller asks once.
 */
public final class ItemsByLeader<I> {
    private final int maxItems;
    private final Map<Integer, List<I>> byLeader = new TreeMap<>(); // guarded by this

    /** Call to one leader. Must not block. */
    public interface Call<I, R> {
        /** Sends at least one item, and completes with the leader's results. */
        CompletableFuture<List<R>> send(int leaderId, List<I> items);
    }

    /** Creates an empty set whose calls have at most {@code maxItems} each. */
    public ItemsByLeader(int maxItems) {
        this.maxItems = maxItems;
    }

    public synchronized void add(int leaderId, I item) {
        byLeader.computeIfAbsent(leaderId, none -> new ArrayList<>()).add(item);
    }

    /** Starts all calls at the same time. Completes when all have ended, and fails if one does. */
    public synchronized <R> CompletableFuture<List<R>> askAtOnce(Call<I, R> call) {
        List<CompletableFuture<List<R>>> answers = new ArrayList<>();
        byLeader.forEach((leaderId, items) -> {
            for (List<I> part : Lists.partition(items, maxItems)) {
                answers.add(call.send(leaderId, part));
            }
        });
        return merged(answers);
    }

    /**
     * Asks all leaders at the same time, but each with one call after the other. A leader gets no
     * further call after a failed one.
     *
     * @param call completes with one result for each item
     * @param unanswered returns the result for an item of a failed or omitted call
     */
    public synchronized <R> CompletableFuture<List<R>> askInTurn(
            Call<I, R> call, BiFunction<I, Throwable, R> unanswered) {
        List<CompletableFuture<List<R>>> answers = new ArrayList<>();
        byLeader.forEach(
                (leaderId, items) -> answers.add(askOne(leaderId, items, call, unanswered)));
        return merged(answers);
    }

    private <R> CompletableFuture<List<R>> askOne(
            int leaderId, List<I> items, Call<I, R> call, BiFunction<I, Throwable, R> unanswered) {
        List<R> results = new ArrayList<>();
        CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
        for (List<I> part : Lists.partition(items, maxItems)) {
            asked =
                    asked.thenCompose(before -> call.send(leaderId, part))
                            .thenAccept(results::addAll);
        }
        return asked.thenApply(all -> results)
                .exceptionally(thrown -> {
                    for (I item : items.subList(results.size(), items.size())) {
                        results.add(unanswered.apply(item, Futures.causeOf(thrown)));
                    }
                    return results;
                });
    }

    private static <R> CompletableFuture<List<R>> merged(List<CompletableFuture<List<R>>> answers) {
        return CombinedFutures.list(answers)
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }
}
