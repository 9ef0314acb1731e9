// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaSubscriptionResolverTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "orders-.*",
                "(a|b)-\\d{4}-\\d{2}-\\d{2}-[a-f0-9]{8}-([a-f0-9]{4}-){3}[a-f0-9]{12}"
            })
    void acceptsUsualPatterns(String pattern) {
        assertThat(KafkaSubscriptionResolver.objection(pattern)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[",
                "(a)\\1",
                "(((a{1000}){1000}){1000}){1000}",
                "((((a{1,999})+){999,})?){999}",
                "(a{1000}){50}",
                "((a{1000})\\Q\\E{1000})\\Q\\E{1000}"
            })
    void refusesPatternsThatAreWrongOrWouldFillTheHeap(String pattern) {
        assertThat(KafkaSubscriptionResolver.objection(pattern)).isPresent();
    }

    @Test
    void aCostlyPatternSharesTheThread() {
        Queue<Runnable> thread = new ArrayDeque<>();
        List<String> names =
                IntStream.range(0, 20).mapToObj(n -> "a-topic-with-the-number-" + n).toList();
        var found =
                KafkaSubscriptionResolver.matching(
                        com.google.re2j.Pattern.compile("(?:.*){1000}7"),
                        names.iterator(),
                        thread::add);
        int turns = 1;
        for (; !thread.isEmpty(); turns++) {
            thread.remove().run();
        }

        assertThat(turns).isGreaterThanOrEqualTo(10);
        assertThat(found.join()).containsExactly(names.get(7), names.get(17));
    }
}
