// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.common.collect.Lists;
import com.google.rpc.Code;
import com.google.rpc.Status;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Collects the items of a request that other brokers must answer, sends them to their partitions'
 * leaders through {@link RequestForwarder}, and hands each item its result. An item gets its result
 * as soon as its own call ends, so a slow leader delays no others. Any thread may add items until
 * {@link #send}, which is called once.
 *
 * @param <I> item of a request
 * @param <R> result at the same index of the response
 */
public final class ForwardedItems<I, R> {
    private final ItemsByLeader<Item<I, R>> items;
    private final Status missing;

    private record Item<I, R>(
            Elsewhere leader, I forwarded, Function<Status, R> failed, Consumer<R> receiver) {}

    /**
     * Creates an empty set.
     *
     * @param maxItems maximum number of items in one call
     * @param missingMessage message of the error for an item that the leader's response lacks
     */
    public ForwardedItems(int maxItems, String missingMessage) {
        this.items = new ItemsByLeader<>(maxItems);
        this.missing =
                Status.newBuilder().setCode(Code.INTERNAL_VALUE).setMessage(missingMessage).build();
    }

    /**
     * Adds an item.
     *
     * @param failed returns the item's result if the leader gives none
     * @param receiver gets the result, after {@link #send}
     */
    public void add(
            Elsewhere leader, I forwarded, Function<Status, R> failed, Consumer<R> receiver) {
        items.add(leader.leaderId(), new Item<>(leader, forwarded, failed, receiver));
    }

    /**
     * Starts all calls at the same time.
     *
     * @param call sends items to the leader of the first one. Its future must not fail
     * @param resultsOf returns the results in a response
     */
    public <A> void send(
            BiFunction<Elsewhere, List<I>, CompletableFuture<ForwardOutcome<A>>> call,
            Function<A, List<R>> resultsOf) {
        ItemsByLeader.Call<Item<I, R>, R> delivering =
                (leaderId, led) ->
                        call.apply(led.get(0).leader(), Lists.transform(led, Item::forwarded))
                                .thenApply(outcome -> deliver(led, outcome, resultsOf));
        var _ = items.askAtOnce(delivering);
    }

    /** Passes a result to each item of a call. Returns the results that came from the leader. */
    private <A> List<R> deliver(
            List<Item<I, R>> led, ForwardOutcome<A> outcome, Function<A, List<R>> resultsOf) {
        List<R> results =
                outcome instanceof ForwardOutcome.Answered<A> answered
                        ? resultsOf.apply(answered.answer())
                        : List.of();
        Status why = outcome instanceof ForwardOutcome.Failed<A> failed ? failed.why() : missing;
        for (int i = 0; i < led.size(); i++) {
            Item<I, R> item = led.get(i);
            item.receiver().accept(i < results.size() ? results.get(i) : item.failed().apply(why));
        }
        return results;
    }
}
