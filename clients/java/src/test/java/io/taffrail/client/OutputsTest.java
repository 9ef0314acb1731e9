// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.testsupport.fake.FakeCluster;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a consumer commits an input only if the buffered records are stored. */
@Timeout(60)
class OutputsTest {
    private static final Duration LONG = Duration.ofSeconds(80);

    /** Number of stored outputs at the time of each transaction. */
    private final Queue<Long> transactions = new ConcurrentLinkedQueue<>();

    private final FakeCluster cluster =
            new FakeCluster(1, new FakeTransactions(this::noteTransaction));
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
    private Producer producer;
    private GroupConsumer consumer;

    interface Question {
        Object ask(CompletableFuture<RecordMetadata> output) throws Exception;
    }

    @BeforeEach
    void storeTwoInputs() {
        cluster.createTopic("in", 1);
        cluster.createTopic("out", 1);
        producer = client.newProducer(ProducerSettings.defaults().withLinger(LONG));
        var unused = producer.send(ProducerRecord.of("in", "a"));
        unused = producer.send(ProducerRecord.of("in", "b"));
        producer.flush();
        assertThat(producer.partitionCount("out")).isOne();
        consumer =
                client.newGroupConsumer(
                        "g", List.of("in"), GroupConsumerSettings.defaults().withAutoCommit(false));
    }

    @AfterEach
    void stop() {
        var _ = catchThrowable(client::close); // the failures that a test has not flushed
        cluster.close();
    }

    /** Polls one input, and sends an output that lingers. */
    private CompletableFuture<RecordMetadata> forward() {
        poll();
        return send();
    }

    private void poll() {
        assertThat(consumer.poll(1, Duration.ofSeconds(30))).hasSize(1);
    }

    private CompletableFuture<RecordMetadata> send() {
        return producer.send(ProducerRecord.of("out", "v"));
    }

    /** For handlers, because an earlier refusal would hit the processor's fetch. */
    private CompletableFuture<RecordMetadata> sendRefused() {
        refuseNextBatch();
        return send();
    }

    private void refuseNextBatch() {
        cluster.broker(0).misdeeds().closings.add(LogFailure.of(LogError.INVALID_BATCH, "refused"));
    }

    static Stream<Named<Question>> questions() {
        return Stream.of(
                named("nothing", output -> null),
                named("join", CompletableFuture::join),
                named(
                        "whenComplete",
                        output -> output.whenComplete((stored, failure) -> {}).isDone()),
                named("exceptionally", output -> output.exceptionally(failure -> null).join()));
    }

    @ParameterizedTest
    @MethodSource("questions")
    void aFailureEndsTheConsumerWhoeverHasLookedAtIt(Question question) {
        var output = forward();
        refuseNextBatch();
        assertThatThrownBy(producer::flush).hasMessageContaining("refused");
        var _ = catchThrowable(() -> question.ask(output));

        assertThatThrownBy(consumer::commit)
                .hasMessageContainingAll("is not committed", "sendAndWait");
        consumer.close();
        assertThat(cluster.groups().committed("in", 0)).isLessThan(1);
    }

    @Test
    void aRefusalThatOnlyTheFutureGetsEndsTheConsumer() {
        var inCallback =
                forward()
                        .thenCompose(
                                _ -> producer.send(ProducerRecord.of("out", "v").withPartition(7)));
        assertThatThrownBy(producer::flush).hasMessageContaining("no partition 7");
        assertThat(inCallback).isCompletedExceptionally();

        assertThatThrownBy(consumer::commit).hasMessageContaining("is not committed");
    }

    @Test
    void theFailureOfACallThatWaitsBelongsOnlyToItsCaller() {
        ProducerRecord record = ProducerRecord.of("out", "v");
        poll();
        refuseNextBatch();
        assertThatThrownBy(() -> producer.sendAndWait(record)).hasMessageContaining("refused");
        assertThatThrownBy(() -> producer.sendAndWait(record.withPartition(7)))
                .hasMessageContaining("no partition 7");
        refuseNextBatch();
        assertThatThrownBy(() ->
                        producer.appendAndWait(
                                PartitionRef.of("out", 0), List.of(record), OptionalLong.empty()))
                .hasMessageContaining("refused");

        consumer.commit();
        producer.close();
        assertThat(cluster.groups().committed("in", 0)).isOne();
    }

    @Test
    void aCallThatWaitsEndsTheLingerAndKeepsItsPlace() {
        var _ = send();

        assertThat(producer.sendAndWait(ProducerRecord.of("out", "w")).offset()).hasValue(1);
    }

    @Test
    void aCallThatWaitsDoesNotHideTheBufferedRecordInItsBatch() {
        refuseNextBatch(); // in case the first record leaves alone
        var _ = sendRefused();
        assertThatThrownBy(() -> producer.sendAndWait(ProducerRecord.of("out", "w")))
                .hasMessageContaining("refused");

        assertThatThrownBy(producer::close).hasMessageContaining("1 buffered record failed");
    }

    @Test
    void flushThrowsAFailureOnceAndNoLaterConsumerGetsIt() {
        var _ = sendRefused();
        assertThatThrownBy(producer::flush).hasMessageContaining("refused");
        producer.flush();

        assertThatThrownBy(consumer::close).hasMessageContaining("not committed");
        consumer = client.newGroupConsumer("g", List.of("in"));
        poll();
        consumer.commit();
        assertThat(cluster.groups().committed("in", 0)).isOne();
    }

    @Test
    void closeThrowsAFailureThatNoPollHasThrown() {
        var _ = forward();
        refuseNextBatch();
        var commit = consumer.commitAsync();

        assertThatThrownBy(consumer::close).hasMessageContaining("is not committed");
        assertThatThrownBy(commit::join).hasMessageContaining("is not committed");
    }

    @ParameterizedTest
    @CsvSource({"1, stop", "4, stop", "1, close", "4, close"})
    void aProcessorThatEndsThrowsTheFailure(int concurrency, String end) {
        Processor processor = client.newProcessor("g", List.of("in"));
        Processor.Handler handler =
                record -> {
                    if (record.offset() == 0) {
                        var _ = sendRefused();
                        Runnable ending = end.equals("stop") ? processor::stop : client::close;
                        ending.run();
                    }
                };

        assertThatThrownBy(() -> processor.process(concurrency, handler))
                .hasMessageContaining("is not committed");
        assertThat(cluster.groups().committed("in", 0)).isLessThan(1);
    }

    @Test
    void anInterruptHidesNoFailureOfAProcessor() {
        Processor.Handler handler =
                record -> {
                    if (record.offset() == 1) {
                        throw new InterruptedException();
                    }
                    var _ = sendRefused();
                };

        Throwable thrown =
                catchThrowable(() -> client.newProcessor("g", List.of("in")).process(handler));

        boolean _ = Thread.interrupted();
        assertThat(thrown).hasMessageContaining("is not committed");
    }

    @Test
    void aTransactionWaitsForRecordsOutsideOfIt() {
        try (TransactionalProducer transactional = client.newTransactionalProducer(consumer)) {
            var _ = forward();
            transactional.commit();
        }
        assertThat(transactions).containsExactly(1L);
    }

    @Test
    void aFailureEndsALoopOfTransactions() {
        try (TransactionalProducer transactional = client.newTransactionalProducer(consumer)) {
            var _ = forward();
            refuseNextBatch();
            assertThatThrownBy(transactional::commit).hasMessageContaining("is not committed");
            transactional.abort();
            assertThatThrownBy(() -> consumer.poll(Duration.ZERO))
                    .hasMessageContaining("is not committed");
        }
        assertThat(transactions).isEmpty();
    }

    private void noteTransaction() {
        transactions.add(cluster.partition("out", 0).endOffset());
    }
}
