// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;

class LingerScheduleTest {
    private record Task(long dueMs, Runnable work) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMs));
    private final List<String> departed = new ArrayList<>();
    private long nowMs;
    private LingerSchedule departures = departures(Duration.ofMillis(5));

    private LingerSchedule departures(Duration linger) {
        return new LingerSchedule(
                linger,
                () -> 4_000,
                () -> MILLISECONDS.toNanos(nowMs),
                (delay, work) -> tasks.add(new Task(nowMs + Math.max(0, delay.toMillis()), work)));
    }

    private final class Batch implements LingerSchedule.Partition {
        private final String name;
        private OptionalLong sinceNanos = OptionalLong.of(MILLISECONDS.toNanos(nowMs));

        private boolean unanswered;
        private int bytes = 1;

        Batch(String name) {
            this.name = name;
        }

        @Override
        public OptionalLong unsentSinceNanos() {
            return sinceNanos;
        }

        @Override
        public int unsentBytes() {
            return bytes;
        }

        @Override
        public boolean hasUnanswered() {
            return unanswered;
        }

        @Override
        public void depart() {
            departed.add(name + " at " + nowMs);
        }
    }

    private Batch startAt(long ms, String name) {
        runUntil(ms);
        Batch batch = new Batch(name);
        departures.add(batch, batch.sinceNanos.getAsLong());
        return batch;
    }

    private void runUntil(long ms) {
        while (!tasks.isEmpty() && tasks.element().dueMs() <= ms) {
            nowMs = tasks.element().dueMs();
            tasks.remove().work().run();
        }
        nowMs = ms;
    }

    @Test
    void batchesLeaveTogetherWhenTheOldestHasLingered() {
        startAt(0, "a");
        startAt(4, "b");
        startAt(6, "c");
        runUntil(100);

        assertThat(departed).containsExactly("a at 5", "b at 5", "c at 11");
    }

    @Test
    void aBatchForAnIdleBrokerLeavesAtOnce() {
        startAt(10, "first");
        runUntil(10);
        departures.sent(1, 0);
        startAt(11, "soon after");
        runUntil(16);
        departures.sent(1, 0);
        startAt(30, "unanswered");
        runUntil(40);
        departures.answered(MILLISECONDS.toNanos(35));
        startAt(50, "idle again");
        runUntil(100);

        assertThat(departed)
                .containsExactly(
                        "first at 10", "soon after at 16", "unanswered at 35", "idle again at 50");
    }

    @Test
    void aBrokerThatGetsFullBatchesIsNotIdle() {
        runUntil(10);
        departures.sent(1, 0);
        startAt(11, "a");
        runUntil(100);

        assertThat(departed).containsExactly("a at 16");
    }

    @Test
    void aLongLingerTimeAppliesToAnIdleBrokerToo() {
        departures = departures(Duration.ofMillis(6));
        startAt(50, "a");
        runUntil(100);

        assertThat(departed).containsExactly("a at 56");
    }

    @Test
    void aBatchThatLeftFullDoesNotShortenTheLingeringOfOthers() {
        startAt(0, "a").sinceNanos = OptionalLong.empty();
        startAt(4, "b");
        runUntil(100);

        assertThat(departed).containsExactly("b at 9");
    }

    private void departWithEightBatches() {
        for (int i = 0; i < 8; i++) {
            startAt(i < 4 ? 0 : 10, "earlier");
        }
        runUntil(20);
        departed.clear();
    }

    @Test
    void batchesKeepGrowingWhileEightAreUnanswered() {
        departWithEightBatches();
        startAt(20, "c");
        startAt(21, "d");
        runUntil(60);
        departures.answered(MILLISECONDS.toNanos(5));
        runUntil(1_000);

        assertThat(departed).containsExactly("c at 60", "d at 60");
    }

    @Test
    void aFewUnansweredBatchesDelayNoOthers() {
        for (int ms = 0; ms <= 30; ms += 10) {
            startAt(ms, "a");
            startAt(ms, "b");
        }
        runUntil(100);

        assertThat(departed).hasSize(8).endsWith("a at 35", "b at 35");
    }

    @Test
    void partitionsThatHangDelayOthersOnlyForAWhile() {
        departWithEightBatches();
        startAt(20, "c");
        startAt(21, "d");
        runUntil(600);
        departures.answered(MILLISECONDS.toNanos(520));
        startAt(600, "e");
        startAt(600, "f");
        runUntil(1_000);

        assertThat(departed).containsExactly("c at 520", "d at 520", "e at 600", "f at 605");
    }

    @Test
    void aSlowBrokerGetsNoFurtherSmallBatchesOfThePartitionsThatItOwesAnAnswer() {
        departWithEightBatches();
        startAt(20, "c").unanswered = true;
        startAt(20, "d").unanswered = true;
        startAt(21, "e");
        runUntil(2_000);
        departures.answered(MILLISECONDS.toNanos(521));
        runUntil(3_000);

        assertThat(departed).containsExactly("e at 521", "c at 2000", "d at 2000");
    }

    @Test
    void aSinglePartitionWaitsOnlyForItsLingerTime() {
        departWithEightBatches();
        startAt(20, "c");
        runUntil(1_000);

        assertThat(departed).containsExactly("c at 25");
    }

    /** Starts ten portions of ten batches, and lets the first ones leave. */
    private void startBacklog() {
        for (int i = 0; i < 100; i++) {
            startAt(0, "p" + i).bytes = 100;
        }
        runUntil(100);
    }

    @Test
    void onlyTheOldestBatchesOfABacklogLeaveUntilTheBrokerAnswers() {
        startBacklog();
        assertThat(departed).hasSize(40).endsWith("p39 at 5");

        runUntil(400);
        departures.answered(MILLISECONDS.toNanos(5));
        runUntil(899);

        assertThat(departed).hasSize(80).endsWith("p79 at 400");
    }

    @Test
    void fullBatchesKeepTheirPlacesWhileTheWindowIsFull() {
        departures = departures(Duration.ofMinutes(1));
        Batch full = startAt(0, "full");
        full.bytes = 999;
        startAt(1, "open");
        assertThat(departures.keeps(full)).as("at an idle broker").isFalse();

        departures.sent(1 << 20, MILLISECONDS.toNanos(nowMs));
        assertThat(departures.keeps(full)).isTrue();
        runUntil(100);
        assertThat(departed).isEmpty();
        departures.answered(MILLISECONDS.toNanos(1));
        runUntil(101);

        assertThat(departed).containsExactly("full at 100", "open at 100");
    }

    @Test
    void aFullBatchPassesPartitionsThatHang() {
        departures = departures(Duration.ofMinutes(1));
        departures.sent(1 << 20, MILLISECONDS.toNanos(nowMs));
        Batch full = startAt(0, "full");
        full.bytes = 999;
        startAt(1, "open");

        assertThat(departures.keeps(full)).isTrue();
        runUntil(1_000);

        assertThat(departed).contains("full at 500");
    }

    @Test
    void aBusyPartitionThatFillsTheWindowDelaysNoQuietOnes() {
        departures.sent(1 << 20, 0);
        startAt(0, "a");
        startAt(1, "b");
        runUntil(10);

        assertThat(departed).containsExactly("a at 5", "b at 5");
    }

    @Test
    void aFullBatchIsKeptForASecondAtMostAlthoughTheBrokerAnswers() {
        departures.sent(1 << 20, 0);
        Batch full = startAt(0, "full");
        full.bytes = 999;
        startAt(1, "open");
        for (long ms = 100; ms < 1_000; ms += 100) {
            runUntil(ms);
            departures.sent(1 << 20, MILLISECONDS.toNanos(ms));
            departures.answered(MILLISECONDS.toNanos(ms - 100));
            assertThat(departures.keeps(full)).isTrue();
        }
        runUntil(1_000);

        assertThat(departures.keeps(full)).isFalse();
    }

    @Test
    void aBacklogPassesPartitionsThatHang() {
        startBacklog();
        runUntil(500);

        assertThat(departed).hasSize(100).endsWith("p99 at 500");
    }

    @Test
    void aFullBufferEndsTheLingeringOfThePresentBatches() {
        startAt(0, "a");
        runUntil(1);
        departures.hurry(MILLISECONDS.toNanos(1));
        startAt(2, "b");
        runUntil(100);

        assertThat(departed).containsExactly("a at 1", "b at 7");
    }

    @Test
    void aHurriedBatchThatComesLateDoesNotLingerBehindYoungerOnes() {
        departures = departures(Duration.ofHours(1));
        Batch late = new Batch("late");
        departures.hurry(0);
        startAt(2, "young").bytes = 1_000;
        runUntil(3);

        departures.add(late, 0);
        runUntil(100);

        assertThat(departed).containsExactly("young at 3", "late at 3");
    }
}
