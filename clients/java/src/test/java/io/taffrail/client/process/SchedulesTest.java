// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class SchedulesTest {
    private static final PartitionRef P0 = PartitionRef.of("t", 0);
    private static final PartitionRef P1 = PartitionRef.of("t", 1);

    private static ConsumerRecord record(
            PartitionRef partition, long offset, byte[] key, byte[] value) {
        return new ConsumerRecord(partition, offset, 0, 0, 0, key, value, List.of());
    }

    private static List<ConsumerRecord> records(PartitionRef partition, int count) {
        return IntStream.range(0, count).mapToObj(n -> record(partition, n, null, null)).toList();
    }

    /** Slow and obvious twin of {@link RecordSchedule}. */
    private static final class Model {
        final List<ConsumerRecord> unfinished = new ArrayList<>();
        final Map<ConsumerRecord, Long> begun = new HashMap<>(); // with the time of the retry
        final List<KeyOrderedWindow.Entry> running = new ArrayList<>();

        List<ConsumerRecord> of(PartitionRef partition) {
            return unfinished.stream()
                    .filter(each -> each.partitionRef().equals(partition))
                    .toList();
        }

        boolean mayBegin(ConsumerRecord record, int concurrency, long now) {
            if (running.size() == concurrency) {
                return false;
            }
            if (begun.containsKey(record)) {
                return begun.get(record) <= now;
            }
            List<ConsumerRecord> all = of(record.partitionRef());
            return all.stream().filter(begun::containsKey).count() < concurrency
                    && all.subList(0, all.indexOf(record)).stream()
                            .noneMatch(older ->
                                    concurrency == 1
                                            || (older.key() != null
                                                    && Arrays.equals(older.key(), record.key())));
        }
    }

    @Property(tries = 60)
    void recordsBeginAndAreCommittedAsInASlowModel(@ForAll long seed) {
        Random random = new Random(seed);
        int concurrency = 1 + random.nextInt(4);
        RecordSchedule schedule = new RecordSchedule(concurrency);
        Model model = new Model();
        long[] ends = new long[3];
        long[] committed = new long[3];
        for (int step = 0; step < 200; step++) {
            long now = step;
            PartitionRef partition = PartitionRef.of("t", random.nextInt(3));
            int action = random.nextInt(5);
            if (action == 0) {
                byte key = (byte) random.nextInt(3);
                ConsumerRecord record =
                        record(
                                partition,
                                ends[partition.partition()]++,
                                key == 0 ? null : new byte[] {key},
                                null);
                model.unfinished.add(record);
                schedule.add(List.of(record), now);
            } else if (action < 3 || model.running.isEmpty()) {
                var allowed =
                        model.unfinished.stream()
                                .filter(each -> model.mayBegin(each, concurrency, now))
                                .toList();
                KeyOrderedWindow.Entry next = schedule.next(now);
                assertThat(next == null).isEqualTo(allowed.isEmpty());
                if (next != null) {
                    assertThat(allowed).containsAll(next.records());
                    model.running.add(next);
                    model.begun.put(next.records().get(0), HandlerSchedule.NEVER);
                }
            } else {
                KeyOrderedWindow.Entry ended =
                        model.running.remove(random.nextInt(model.running.size()));
                if (action == 3) {
                    schedule.finish(ended);
                    model.unfinished.removeAll(ended.records());
                } else {
                    schedule.repeat(
                            ended, new HandlerOutcome.Again(Duration.ofNanos(9), 1, false), now);
                    model.begun.put(ended.records().get(0), now + 9);
                }
            }
            schedule.takeProgress()
                    .forEach(last -> committed[last.partition()] = last.offset() + 1);
            assertThat(committed[partition.partition()])
                    .isEqualTo(
                            model.of(partition).stream()
                                    .mapToLong(ConsumerRecord::offset)
                                    .min()
                                    .orElse(ends[partition.partition()]));
        }
    }

    @Test
    void finishedRecordsBehindAnUnfinishedOneAreCountedOnceTheirPartitionEnds() {
        RecordSchedule schedule = new RecordSchedule(2);
        schedule.add(records(P0, 4), 0);
        KeyOrderedWindow.Entry oldest = schedule.next(0);
        schedule.finish(schedule.next(0));
        KeyOrderedWindow.Entry last = schedule.next(0);
        schedule.repeat(oldest, new HandlerOutcome.Again(Duration.ofNanos(9), 1, false), 0);
        schedule.drop(P0);
        assertThat(schedule.takeProgress()).isEmpty();
        assertThat(schedule.takeRepeats()).isEmpty();

        schedule.finish(last);

        assertThat(schedule.takeProgress()).isEmpty();
        assertThat(schedule.takeRepeats()).isEqualTo(Map.of(P0, 2));
        assertThat(schedule.takeRepeats()).isEmpty();
    }

    @Test
    void anUnfinishedRecordLimitsHowManyPassIt() {
        RecordSchedule schedule = new RecordSchedule(2);
        schedule.add(records(P0, 10_100), 0);
        KeyOrderedWindow.Entry oldest = schedule.next(0);
        for (var next = schedule.next(0); next != null; next = schedule.next(0)) {
            schedule.finish(next);
        }

        assertThat(schedule.wants(P0)).isFalse();
        assertThat(schedule.takeProgress()).isEmpty();
        schedule.finish(oldest);
        assertThat(schedule.takeProgress()).hasToString("[t-0@10000]");
        assertThat(schedule.next(0)).isNotNull();
    }

    @Test
    void aListHasEqualSharesAndIsRepeatedWithoutAPartitionThatMoved() {
        BatchSchedule schedule = new BatchSchedule(4, Duration.ofNanos(100));
        schedule.add(records(P0, 9), 0);
        schedule.add(records(P1, 3), 0);
        var first = schedule.next(0);
        assertThat(first.records()).hasToString("[t-0@0, t-1@0, t-0@1, t-1@1]");

        schedule.repeat(first, new HandlerOutcome.Again(Duration.ofNanos(5), 1, false), 0);
        schedule.drop(P0);
        assertThat(schedule.next(4)).isNull();
        schedule.finish(schedule.next(5));

        assertThat(schedule.takeProgress()).hasToString("[t-1@1]");
        assertThat(schedule.next(99)).isNull();
        assertThat(schedule.next(100).records()).hasToString("[t-1@2]");
    }

    @Test
    void largeRecordsCompleteAListEarly() {
        BatchSchedule schedule = new BatchSchedule(500, Duration.ofDays(1));
        schedule.add(Collections.nCopies(40, record(P0, 0, null, new byte[1 << 20])), 0);

        assertThat(schedule.wants(P1)).isFalse();
        assertThat(schedule.next(0).records()).hasSize(32);
    }
}
