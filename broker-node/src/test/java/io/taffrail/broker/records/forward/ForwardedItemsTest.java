// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Code;
import com.google.rpc.Status;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ForwardedItemsTest {
    private final ForwardedItems<String, String> items = new ForwardedItems<>(2, "no result");
    private final Map<String, CompletableFuture<ForwardOutcome<List<String>>>> calls =
            new LinkedHashMap<>();
    private final List<String> received = new ArrayList<>();

    @BeforeEach
    void sendToTwoLeaders() {
        add(2, "a");
        add(1, "x");
        add(2, "b");
        add(2, "c");
        items.send(this::call, response -> response);
    }

    @Test
    void addressesEachCallToTheLeaderOfItsFirstItem() {
        assertThat(calls.keySet()).containsExactly("x[x]", "a[a, b]", "c[c]");
    }

    @Test
    void deliversResultsWhileOtherCallsAreInProgress() {
        calls.get("a[a, b]").complete(new ForwardOutcome.Answered<>(List.of("A", "B")));

        assertThat(received).containsExactly("a: A", "b: B");
    }

    @Test
    void failsOnlyTheItemsOfAFailedCall() {
        Status why = Status.newBuilder().setCode(Code.UNAVAILABLE_VALUE).setMessage("down").build();

        calls.get("a[a, b]").complete(new ForwardOutcome.Failed<>(why));
        calls.get("c[c]").complete(new ForwardOutcome.Answered<>(List.of("C")));

        assertThat(received).containsExactly("a: UNAVAILABLE down", "b: UNAVAILABLE down", "c: C");
    }

    @Test
    void failsAnItemThatTheResponseLacks() {
        calls.get("a[a, b]").complete(new ForwardOutcome.Answered<>(List.of("A")));

        assertThat(received).containsExactly("a: A", "b: INTERNAL no result");
    }

    private void add(int leaderId, String topic) {
        TopicPartition partition = new TopicPartition(topic, new TopicId(1, 1), 0);
        items.add(
                new Elsewhere(partition, leaderId, new HostPort("leader.invalid", 9650), 1),
                topic,
                why -> Code.forNumber(why.getCode()) + " " + why.getMessage(),
                result -> received.add(topic + ": " + result));
    }

    private CompletableFuture<ForwardOutcome<List<String>>> call(
            Elsewhere leader, List<String> led) {
        return calls.computeIfAbsent(
                leader.partition().topic() + led, call -> new CompletableFuture<>());
    }
}
