// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.model.LogPosition;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the window, its pace and its drain with clients of different habits and an endless log. */
class ConsumeWindowTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", new TopicId(1, 1), 0);
    private static final int RECORD_BYTES = 128;
    private static final int FULL = (1 << 20) / RECORD_BYTES;
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Queue<Long> responseEnds = new ArrayDeque<>();
    private ConsumeWindow window =
            new ConsumeWindow(ConsumeOptions.of(ConsumeOpen.getDefaultInstance()));
    private long delivered;
    private long committed;
    private long now;

    ConsumeWindowTest() throws RefusedException {}

    @Test
    void aSlowClientHasAboutTwoSecondsOfWork() {
        work(100, 50);

        assertThat(uncommitted()).isBetween(40L, 45L);
    }

    @Test
    void aPacedClientWithMoreBytesStillHasAboutTwoSecondsOfWork() throws RefusedException {
        ConsumeOpen.Builder open = ConsumeOpen.newBuilder().setMaxUncommittedBytes(8 << 20);
        window = new ConsumeWindow(ConsumeOptions.of(open.setPaced(true).build()));

        work(100, 50);

        assertThat(uncommitted()).isBetween(40L, 45L);
    }

    @Test
    void aFastClientFarAwayGetsAllBytesAfterAFewRoundTrips() {
        for (int i = 0; i < 8; i++) {
            pass(100);
            commitEachResponse();
        }

        assertThat(uncommitted()).isGreaterThanOrEqualTo(FULL);
    }

    @Test
    void theWindowFollowsAClientThatBecomesSlowAndFastAgain() {
        work(100, 0);
        work(20, 50);
        assertThat(uncommitted()).isLessThan(50);

        work(60, 0);
        assertThat(uncommitted()).isGreaterThanOrEqualTo(FULL);
    }

    @Test
    void aLongRecordDoesNotFloodAClientThatCommitsEachResponse() {
        work(100, 50);

        pass(60_000);

        assertThat(uncommitted() * 50).as("milliseconds of work").isLessThan(30_000);
    }

    @Test
    void aClientThatBeginsToCollectRecordsGetsThem() {
        work(10, 1);

        pass(5_500);

        assertThat(uncommitted()).isGreaterThan(1_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 5_000, 60_000})
    void aClientThatCommitsByATimerGetsAllBytes(int intervalMs) {
        for (int i = 0; i < 10; i++) {
            pass(intervalMs);
            commit(delivered);
        }

        assertThat(uncommitted()).isGreaterThanOrEqualTo(FULL);
    }

    @Test
    void aClientThatCommitsEachResponseAfterALateFlushGetsAllBytes() {
        for (int i = 0; i < 10; i++) {
            pass(5_000);
            commitEachResponse();
        }

        assertThat(uncommitted()).isGreaterThanOrEqualTo(FULL);
    }

    @Test
    void aClientThatNeverCommitsGetsAllBytesAndANewStreamInTheEnd() {
        pass(7_000);
        assertThat(uncommitted()).isGreaterThanOrEqualTo(FULL);
        ConsumeStreamDrain drain = ConsumeStreamDrain.patient(window, now);

        pass(TimeUnit.MINUTES.toMillis(29));
        assertThat(drain.isOverdue(now)).isFalse();
        pass(TimeUnit.MINUTES.toMillis(1));
        assertThat(drain.isOverdue(now)).isTrue();
    }

    @Test
    void onlyACutOffBrokerStopsWaitingForASingleRecord() throws RefusedException {
        window =
                new ConsumeWindow(
                        ConsumeOptions.of(
                                ConsumeOpen.newBuilder().setMaxUncommittedRecords(1).build()));
        ConsumeStreamDrain old = ConsumeStreamDrain.patient(window, now);
        ConsumeStreamDrain cutOff = ConsumeStreamDrain.urgent(window, now);

        pass(5_000);
        assertThat(cutOff.isOverdue(now)).isTrue();
        pass(TimeUnit.HOURS.toMillis(2));
        old.onTick(now);
        assertThat(old.isOverdue(now)).isFalse();
        assertThat(uncommitted()).isOne();
    }

    private long uncommitted() {
        return delivered - committed;
    }

    /** Processes and commits responses one by one. */
    private void work(int responses, int recordMs) {
        deliver();
        for (int i = 0; i < responses; i++) {
            long end = responseEnds.element();
            pass((end - committed) * recordMs);
            commit(end);
        }
    }

    private void commitEachResponse() {
        List.copyOf(responseEnds).forEach(this::commit);
    }

    private void commit(long offset) {
        responseEnds.removeIf(end -> end <= offset);
        committed = offset;
        window.committed(List.of(at(offset)), now);
        deliver();
    }

    private void pass(long ms) {
        deliver();
        long end = now + TimeUnit.MILLISECONDS.toNanos(ms);
        for (now += TICK_NANOS - now % TICK_NANOS; now <= end; now += TICK_NANOS) {
            window.onTick(now);
            deliver();
        }
        now = end;
    }

    private void deliver() {
        while (window.hasRoom()) {
            long records = Math.min(window.pace().responseRecords(), FULL / 4);
            delivered += records;
            responseEnds.add(delivered);
            window.delivered(at(delivered), records * RECORD_BYTES, records, now);
        }
    }

    private static GrantedPosition at(long offset) {
        return new GrantedPosition(ORDERS, 1, new LogPosition(offset, OptionalInt.empty()));
    }
}
