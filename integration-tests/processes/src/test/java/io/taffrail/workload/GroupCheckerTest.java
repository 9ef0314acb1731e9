// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.workload.Anomaly.Kind;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the history checker finds what a consumer group must not do. */
class GroupCheckerTest {
    /**
     * Checks a script of events in a log of three records. Each begins with the member, followed by
     * an offset, {@code +} for assigned, {@code -} for revoked or {@code !} for lost.
     */
    private static List<Kind> check(String script) {
        History history = new History();
        history.readingInGroup();
        for (int offset = 0; offset < 3; offset++) {
            history.healed();
            history.sent(0, "producer", "v" + offset);
            history.acknowledged(0, "v" + offset, OptionalLong.of(offset));
            history.contains(0, offset, "v" + offset);
        }
        Stream.of(script.split(" "))
                .forEach(
                        word -> history.inGroup(0, event(word.substring(0, 1), word.substring(1))));
        return HistoryChecker.check(history).stream().map(Anomaly::kind).toList();
    }

    private static GroupEvent event(String member, String action) {
        return switch (action) {
            case "+" -> new GroupEvent.Assigned(member);
            case "-" -> new GroupEvent.Revoked(member);
            case "!" -> new GroupEvent.Lost(member);
            default ->
                    new GroupEvent.Processed(
                            member, new History.Place(Long.parseLong(action), "v" + action));
        };
    }

    @Test
    void acceptsHandOversAndRepetitionsAfterALoss() {
        assertThat(check("a+ a0 a- b+ b1 b2")).isEmpty();
        assertThat(check("a+ a0 b+ b0 a1 a! b1 b2")).isEmpty();
        assertThat(check("a+ a0 b+ b0 a- a! b1 b2")).isEmpty();
    }

    @Test
    void findsASkippedRecord() {
        assertThat(check("a+ a0 a- b+ b2")).containsExactly(Kind.SKIPPED);
    }

    @Test
    void findsTwoOwners() {
        assertThat(check("a+ a0 b+ a- b1 b2")).containsExactly(Kind.TWO_OWNERS);
        assertThat(check("a+ a0 b+ a- b1 b- a+ a2 a!")).containsExactly(Kind.TWO_OWNERS);
        assertThat(check("a+ b+ b0 b1 b2")).containsExactly(Kind.TWO_OWNERS);
        assertThat(check("a+ a0 a- b+ a1 b1 b2")).containsExactly(Kind.TWO_OWNERS);
    }

    @Test
    void findsAGroupThatStopsEarly() {
        assertThat(check("a+ a0 a1")).containsExactly(Kind.STUCK);
    }
}
