// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.testsupport.fake.FakeCluster;
import io.taffrail.testsupport.fake.FakeGroups;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ProcessorTest {
    private static final PartitionRef P0 = PartitionRef.of("t", 0);
    private static final RetrySettings QUICKLY =
            RetrySettings.defaults().withBackoff(Duration.ofMillis(1));

    private final FakeCluster cluster = new FakeCluster(1);
    private final FakeGroups groups = cluster.groups();
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CountDownLatch released = new CountDownLatch(1);
    private final AssignmentListener listener =
            new AssignmentListener() {
                @Override
                public void onRevoked(Set<PartitionRef> partitions) {
                    events.add("revoked " + partitions);
                }

                @Override
                public void onLost(Set<PartitionRef> partitions) {
                    events.add("lost " + partitions);
                }
            };

    @BeforeEach
    void createTopic() {
        cluster.createTopic("t", 2);
    }

    @AfterEach
    void stop() {
        released.countDown();
        try (cluster) {
            client.close();
        }
    }

    private void store(int partition, int count) {
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        for (int n = 0; n < count; n++) {
            batch.append(n, new byte[1], new byte[1], List.of());
        }
        cluster.partition("t", partition).store(batch.build(), 1);
        cluster.broker(0).pumpReaders();
    }

    private Processor processor(RetrySettings retry) {
        return client.newProcessor(
                "g", List.of("t"), retry, GroupConsumerSettings.defaults().withListener(listener));
    }

    private static Future<?> start(
            Processor processor, int concurrency, Processor.Handler handler) {
        FutureTask<?> running =
                new FutureTask<>(() -> {
                    processor.process(concurrency, handler);
                    return null;
                });
        new Thread(running).start();
        return running;
    }

    private void holdPartition1(ConsumerRecord record) throws InterruptedException {
        if (record.partition() == 1) {
            events.add("begun " + record);
            released.await();
            events.add("done " + record);
        }
    }

    private void awaitCommitted(int partition, long offset) {
        Conditions.await("the commit", () -> groups.committed("t", partition) == offset);
    }

    @Test
    void aStopWarnsOfFinishedRecordsThatItCannotCommit() {
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        for (int n = 0; n < 3; n++) {
            batch.append(n, new byte[] {(byte) n}, new byte[1], List.of());
        }
        cluster.partition("t", 0).store(batch.build(), 1);
        Processor processor = processor(QUICKLY);
        Processor.Handler handler =
                record -> {
                    if (record.offset() == 0) {
                        throw new RetryLaterException(Duration.ofHours(1));
                    } else if (record.offset() == 2) {
                        processor.stop();
                    }
                };

        List<String> log =
                LoggedHealth.during(
                        () -> Conditions.await("the end", start(processor, 2, handler)::isDone));

        assertThat(log).filteredOn(line -> line.endsWith("delivered again: 2 of t-0")).hasSize(1);
    }

    @Test
    void aRevokedPartitionWaitsForItsHandlerWhileOthersGoOn() {
        store(1, 5);
        var running = start(processor(QUICKLY), 2, this::holdPartition1);
        Conditions.await("the handler", () -> !events.isEmpty());
        GroupConsumer second = client.newGroupConsumer("g", List.of("t"));
        Conditions.await(
                "the second member",
                () -> second.poll(Duration.ZERO).isEmpty() && groups.members().size() == 2);
        for (int end = 1; end <= 2; end++) { // the first commit's answer follows the revocation
            store(0, 1);
            awaitCommitted(0, end);
        }

        released.countDown();

        assertThat(second.poll(4, Duration.ofMinutes(1)))
                .hasToString("[t-1@1, t-1@2, t-1@3, t-1@4]");
        assertThat(events).containsExactly("begun t-1@0", "done t-1@0", "revoked [t-1]");
        assertThat(running).isNotDone();
    }

    @Test
    void afterAResetTheOldHandlerEndsFirstAndCommitsNothing() {
        store(1, 1);
        Processor processor = processor(QUICKLY);
        var running = start(processor, 2, this::holdPartition1);
        Conditions.await("the handler", () -> !events.isEmpty());
        groups.reset("t", 1, 0);
        Conditions.await("the loss", () -> processor.stats().lostPartitions() == 1);
        store(0, 1);
        awaitCommitted(0, 1);

        released.countDown();

        awaitCommitted(1, 1);
        assertThat(events)
                .containsExactly(
                        "begun t-1@0", "done t-1@0", "lost [t-1]", "begun t-1@0", "done t-1@0");
        assertThat(running).isNotDone();
    }

    @Test
    void aRevocationCancelsTheWaitForARetry() {
        store(1, 1);
        Processor processor = processor(QUICKLY.withOnFailure(OnFailure.STOP).withAttempts(1));
        var running =
                start(
                        processor,
                        1,
                        record -> {
                            throw new IOException(new RetryLaterException(Duration.ofDays(1)));
                        });
        Conditions.await("the wait", () -> processor.stats().retrying() == 1);

        assertThat(client.newGroupConsumer("g", List.of("t")).poll(Duration.ofMinutes(1)))
                .hasToString("[t-1@0]");
        assertThat(running).isNotDone();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aHandlerMayCloseTheClientAndStillSend(int concurrency) throws InterruptedException {
        store(0, 3);
        cluster.createTopic("out", 1);
        Producer producer = client.newProducer();

        processor(QUICKLY)
                .process(
                        concurrency,
                        record -> {
                            client.close();
                            TaffrailClient.await(producer.send(ProducerRecord.of("out", "v")));
                        });

        assertThat(groups.committed("t", 0)).isEqualTo(1);
        assertThatThrownBy(client::newProducer).hasMessageContaining("closed");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void closeLeavesAHandlerBehindAfterItsLimit(int concurrency) throws Exception {
        store(1, 1);
        var running = start(processor(QUICKLY), concurrency, this::holdPartition1);
        Conditions.await("the handler", () -> !events.isEmpty());

        client.close(Duration.ZERO);

        Conditions.await("the member to leave", () -> groups.members().isEmpty());
        released.countDown();
        running.get();
        assertThat(groups.committed("t", 1)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anInterruptReachesTheHandlers(int concurrency) {
        store(1, 1);
        Thread caller = Thread.currentThread();

        assertThatThrownBy(() ->
                        processor(QUICKLY)
                                .process(
                                        concurrency,
                                        record -> {
                                            caller.interrupt();
                                            released.await();
                                        }))
                .isInstanceOf(InterruptedException.class);
        assertThat(groups.committed("t", 1)).isZero();
    }

    @Test
    void anErrorIsNeverSkipped() {
        store(0, 3);
        Processor processor = processor(QUICKLY.withOnFailure(OnFailure.SKIP));

        assertThatThrownBy(() -> processor.process(record -> assertThat(record.offset()).isZero()))
                .isInstanceOf(AssertionError.class);
        assertThat(groups.committed("t", 0)).isEqualTo(1);
        assertThat(processor.stats().healthy()).isFalse();
        assertThatThrownBy(() -> processor.process(record -> {}))
                .hasMessageContaining("started already");
    }

    @Test
    void storedOffsetsAreAskedAgainAndMustBeInTheLog() {
        store(0, 3);
        Processor processor = processor(QUICKLY);
        AtomicInteger calls = new AtomicInteger();
        processor.startAt(assigned -> {
            if (calls.incrementAndGet() < 3) {
                throw new RetryLaterException();
            }
            return Map.of(P0, 4L);
        });

        assertThatThrownBy(() -> processor.process(record -> {}))
                .hasMessageContaining("it ends at 3");
        assertThat(groups.committed("t", 0)).isZero();
    }

    @Test
    void aMissingHandlerIsNoFailedAttempt() {
        assertThatThrownBy(() -> processor(QUICKLY).process(null)).hasMessage("handler");
    }

    @Test
    void anInterruptThatTheHandlerWrapsSkipsNoRecord() {
        store(0, 3);
        Processor.Handler interrupted =
                record -> {
                    Thread.currentThread().interrupt();
                    throw new IOException("interrupted");
                };

        assertThatThrownBy(() ->
                        processor(QUICKLY.withAttempts(1).withOnFailure(OnFailure.SKIP))
                                .process(interrupted))
                .isInstanceOf(InterruptedException.class);
        assertThat(groups.committed("t", 0)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anInterruptAmongTheCausesSkipsNoRecord(int concurrency) {
        store(0, 3);
        Thread caller = Thread.currentThread();
        Processor.Handler wrapping =
                record -> {
                    caller.interrupt();
                    try {
                        released.await();
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                };
        Processor processor = processor(QUICKLY.withAttempts(1).withOnFailure(OnFailure.SKIP));

        assertThatThrownBy(() -> processor.process(concurrency, wrapping))
                .isInstanceOf(InterruptedException.class);
        assertThat(groups.committed("t", 0)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aHandlerThatReturnsAtAnInterruptCommitsNothing(int concurrency) {
        store(0, 1);
        Thread caller = Thread.currentThread();
        Processor.Handler returning =
                record -> {
                    caller.interrupt();
                    try {
                        released.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                };

        assertThatThrownBy(() -> processor(QUICKLY).process(concurrency, returning))
                .isInstanceOf(InterruptedException.class);
        assertThat(groups.committed("t", 0)).isZero();
    }

    @Test
    void aListComesAgainUnchangedAlsoAfterANegativeDelay() throws InterruptedException {
        store(0, 3);
        Processor processor = processor(QUICKLY.withAttempts(1).withOnFailure(OnFailure.STOP));

        processor.processBatches(
                3,
                Duration.ofMinutes(1),
                records -> {
                    events.add(records.size() + " from " + records.get(0).value()[0]);
                    records.remove(0).value()[0] = 7;
                    if (events.size() == 1) {
                        throw new RetryLaterException(Duration.ofSeconds(-1));
                    }
                    processor.stop();
                });

        assertThat(events).startsWith("3 from 0", "3 from 0");
        assertThat(groups.committed("t", 0)).isEqualTo(3);
    }

    @Test
    void aRejectedRecordGetsNoFurtherAttempt() throws InterruptedException {
        store(0, 2);
        Processor skipping = processor(QUICKLY.withOnFailure(OnFailure.SKIP));
        skipping.process(
                1,
                record -> {
                    events.add("at " + record.offset());
                    if (record.offset() == 0) {
                        throw new RejectException("never");
                    }
                    skipping.stop();
                });

        assertThat(events).startsWith("at 0", "at 1");
    }

    @Test
    void aRejectionAsksForADeadLetterTopic() {
        store(0, 1);
        Processor.Handler rejecting =
                record -> {
                    throw new RejectException("never");
                };

        assertThatThrownBy(() -> processor(QUICKLY).process(1, rejecting))
                .hasMessageContaining("no dead-letter topic");
        assertThat(groups.committed("t", 0)).isZero();
    }

    @Test
    void aPartitionThatIsLostWhileTheLastHandlerRunsIsNotRevoked() throws Exception {
        store(1, 1);
        Processor processor = processor(QUICKLY);
        Future<?> running = start(processor, 1, this::holdPartition1);
        Conditions.await("the handler", () -> !events.isEmpty());
        processor.stop();
        groups.takeAll("~1");
        Conditions.await("the loss", () -> processor.stats().lostPartitions() == 2);

        released.countDown();
        running.get();

        assertThat(events)
                .anyMatch(event -> event.startsWith("lost"))
                .noneMatch(event -> event.startsWith("revoked"));
    }

    @Test
    void closeCommitsTheRecordsBeforeAHandlerThatItLeavesBehind() {
        store(1, 6);
        var _ =
                start(
                        processor(QUICKLY),
                        1,
                        record -> {
                            if (record.offset() == 5) {
                                holdPartition1(record);
                            }
                        });
        Conditions.await("the handler", () -> !events.isEmpty());

        client.close(Duration.ZERO);

        awaitCommitted(1, 5);
    }
}
