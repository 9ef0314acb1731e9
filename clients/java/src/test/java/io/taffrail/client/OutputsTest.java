// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.testsupport.fake.FakeCluster;
import java.time.Duration;
import java.util.List;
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
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a consumer commits an input only if its output is stored, or its failure seen. */
@Timeout(60)
class OutputsTest {
    /** Number of stored outputs at the time of each transaction. */
    private final Queue<Long> transactions = new ConcurrentLinkedQueue<>();

    private final FakeCluster cluster =
            new FakeCluster(1, new FakeTransactions(this::noteTransaction));
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
    private Producer producer;
    private GroupConsumer consumer;

    private interface Question {
        Object ask(CompletableFuture<RecordMetadata> output) throws Exception;
    }

    @BeforeEach
    void storeTwoInputs() {
        cluster.createTopic("in", 1);
        cluster.createTopic("out", 1);
        producer =
                client.newProducer(ProducerSettings.defaults().withLinger(Duration.ofSeconds(80)));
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
        client.close();
        cluster.close();
    }

    /** Polls one input, and sends an output that lingers. */
    private CompletableFuture<RecordMetadata> forward() {
        assertThat(consumer.poll(1, Duration.ofSeconds(30))).hasSize(1);
        return producer.send(ProducerRecord.of("out", "v"));
    }

    private void refuseNextBatch() {
        cluster.broker(0).misdeeds().closings.add(LogFailure.of(LogError.INVALID_BATCH, "refused"));
    }

    static Stream<Named<Question>> earlyQuestions() {
        return Stream.of(
                named("isCompletedExceptionally", CompletableFuture::isCompletedExceptionally),
                named("getNow", output -> output.getNow(null)),
                named("get that times out", output -> output.get(1, MILLISECONDS)),
                named(
                        "get that is interrupted",
                        output -> {
                            Thread.currentThread().interrupt();
                            return output.get();
                        }),
                named("thenAccept", output -> output.thenAccept(stored -> {}).isDone()),
                named(
                        "stages for success only",
                        output -> output.thenApplyAsync(stored -> 1).thenRun(() -> {}).isDone()),
                named("orTimeout", output -> output.orTimeout(1, HOURS).isDone()),
                named(
                        "completeOnTimeout",
                        output -> output.completeOnTimeout(null, 1, HOURS).isDone()));
    }

    @ParameterizedTest
    @MethodSource("earlyQuestions")
    void aQuestionBeforeTheFailureDoesNotHideIt(Question question) {
        var output = forward();
        var unused = catchThrowable(() -> question.ask(output));
        refuseNextBatch();

        assertThatThrownBy(consumer::commit).hasMessageContaining("is not committed");
    }

    static Stream<Named<Question>> lateQuestions() {
        return Stream.of(
                named("isCompletedExceptionally", CompletableFuture::isCompletedExceptionally),
                named("getNow", output -> output.getNow(null)),
                named("get with a timeout", output -> output.get(1, MILLISECONDS)),
                named("get", CompletableFuture::get),
                named("join", CompletableFuture::join),
                named("join of a stage", output -> output.thenRun(() -> {}).join()),
                named("await", TaffrailClient::await));
    }

    @ParameterizedTest
    @MethodSource("lateQuestions")
    void aFailureThatTheProgramHasSeenStopsNothing(Question question) {
        var output = forward();
        refuseNextBatch();
        producer.flush();
        var unused = catchThrowable(() -> question.ask(output));

        consumer.commit();
        assertThat(cluster.groups().committed("in", 0)).isOne();
    }

    static Stream<Named<Question>> handlers() {
        return Stream.of(
                named("whenComplete", output -> output.whenComplete((stored, why) -> {}).isDone()),
                named(
                        "exceptionally after a stage",
                        output -> output.thenRun(() -> {}).exceptionally(why -> null).isDone()),
                named(
                        "allOf over a stage",
                        output -> CompletableFuture.allOf(output.thenRun(() -> {})).isDone()));
    }

    @ParameterizedTest
    @MethodSource("handlers")
    void aFailureThatAStageGetsStopsNothing(Question question) throws Exception {
        var unused = question.ask(forward());
        refuseNextBatch();

        consumer.commit();
        assertThat(cluster.groups().committed("in", 0)).isOne();
    }

    @Test
    void aLongChainOfStagesHidesNoFailure() {
        CompletableFuture<?> tail = forward();
        for (int i = 0; i < 50_000; i++) {
            tail = tail.thenRun(() -> {});
        }
        refuseNextBatch();

        assertThatThrownBy(consumer::commit).hasMessageContaining("is not committed");
    }

    @Test
    void aStageHidesNoFailureOfTheRecordThatItSends() {
        var first = forward();
        producer.flush();
        var unused = first.thenCompose(stored -> producer.send(ProducerRecord.of("out", "w")));
        refuseNextBatch();

        assertThatThrownBy(consumer::commit).hasMessageContaining("is not committed");
    }

    @Test
    void aFlushHidesNoFailureOfAFinishedInput() {
        var unused = forward();
        var last = forward();
        refuseNextBatch();
        CompletableFuture.runAsync(producer::flush).join();
        producer.flush();
        assertThatThrownBy(last::join).hasMessageContaining("refused");

        assertThatThrownBy(consumer::commit).hasMessageContaining("is not committed");
        consumer.close();
        assertThat(cluster.groups().committed("in", 0)).isLessThan(1);
    }

    @Test
    void aTransactionWaitsForRecordsOutsideOfIt() {
        try (TransactionalProducer transactional = client.newTransactionalProducer(consumer)) {
            var unused = forward();
            transactional.commit();
        }
        assertThat(transactions).containsExactly(1L);
    }

    @Test
    void anUnseenFailureEndsALoopOfTransactions() {
        try (TransactionalProducer transactional = client.newTransactionalProducer(consumer)) {
            var unused = forward();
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
