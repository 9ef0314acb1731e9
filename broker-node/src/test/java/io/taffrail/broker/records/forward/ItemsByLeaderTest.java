// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class ItemsByLeaderTest {
    private final ItemsByLeader<String> items = new ItemsByLeader<>(2);
    private final Map<String, CompletableFuture<List<String>>> calls = new LinkedHashMap<>();

    @Test
    void completesAtOnceWithoutItems() {
        assertThat(items.askAtOnce(this::send)).isCompletedWithValue(List.of());
        assertThat(calls).isEmpty();
    }

    @Test
    void callsAndMergesInTheOrderOfBrokersEvenIfTheyAnswerInAnother() {
        add(16, "c", "a");
        add(1, "x");
        add(16, "b");

        var results = items.askAtOnce(this::send);

        assertThat(calls.keySet()).containsExactly("1[x]", "16[c, a]", "16[b]");
        answer("16[b]", "B");
        answer("16[c, a]", "C", "A");
        assertThat(results).isNotDone();
        answer("1[x]", "X");
        assertThat(results).isCompletedWithValue(List.of("X", "C", "A", "B"));
    }

    @Test
    void sendsTheNextCallInTurnWithoutWaitingForOtherLeaders() {
        add(1, "x");
        add(2, "a", "b", "c");

        var results = items.askInTurn(this::send, ItemsByLeaderTest::unanswered);

        assertThat(calls.keySet()).containsExactly("1[x]", "2[a, b]");
        answer("2[a, b]", "A", "B");
        answer("2[c]", "C");
        answer("1[x]", "X");
        assertThat(results).isCompletedWithValue(List.of("X", "A", "B", "C"));
    }

    @Test
    void keepsEarlierResultsAndOmitsLaterCallsOfALeaderThatFails() {
        add(1, "a", "b", "c", "d", "e");
        add(2, "x");
        var results = items.askInTurn(this::send, ItemsByLeaderTest::unanswered);

        answer("1[a, b]", "A", "B");
        calls.get("1[c, d]").completeExceptionally(new TimeoutException("late"));
        answer("2[x]", "X");

        assertThat(calls).doesNotContainKey("1[e]");
        assertThat(results)
                .isCompletedWithValue(List.of("A", "B", "c late", "d late", "e late", "X"));
    }

    private void add(int leaderId, String... added) {
        List.of(added).forEach(item -> items.add(leaderId, item));
    }

    private CompletableFuture<List<String>> send(int leaderId, List<String> led) {
        return calls.computeIfAbsent(leaderId + led.toString(), call -> new CompletableFuture<>());
    }

    private void answer(String call, String... results) {
        calls.get(call).complete(List.of(results));
    }

    private static String unanswered(String item, Throwable why) {
        return item + " " + why.getMessage();
    }
}
