// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.groups;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.taffrail.client.GroupConsumer;
import io.taffrail.client.OnFailure;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Processor;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.RejectException;
import io.taffrail.client.RetrySettings;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.model.batch.Compression;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.workload.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the Java client finishes an input only after its output is stored. */
@ExtendWith(SharedNode.class)
@Timeout(60)
@Tag("processes")
class OutputsIT {
    private final String name = "outputs-" + UUID.randomUUID();
    private final String out = name + "-out";
    private TaffrailClient client;
    private Producer producer;

    @BeforeEach
    void storeOneInput(NodeProcess node) {
        client = TaffrailClient.connect(node.api().toString());
        await(client.admin().createTopic(NewTopic.named(name).withPartitionCount(1)));
        await(
                client.admin()
                        .createTopic(
                                NewTopic.named(out)
                                        .withPartitionCount(1)
                                        .withConfig("cleanup.policy", "compact")
                                        .withConfig("max.message.bytes", "10000")
                                        .withConfig("message.timestamp.after.max.ms", "3600000")));
        await(client.newProducer().send(ProducerRecord.of(name, "input")));
        producer =
                client.newProducer(ProducerSettings.defaults().withLinger(Duration.ofSeconds(80)));
        assertThat(producer.partitionCount(out)).isOne();
    }

    @AfterEach
    void close() {
        var _ = catchThrowable(client::close); // the failures that were not flushed
    }

    /** Sends a record that the broker refuses for its time, which the client does not check. */
    private CompletableFuture<RecordMetadata> sendWrong() {
        long tomorrowMs = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
        return producer.send(ProducerRecord.of(out, "key", "early").withTimestampMs(tomorrowMs));
    }

    private long lag() {
        return await(client.admin().describeGroup(name))
                .partitions()
                .get(0)
                .lagRecords()
                .orElseThrow();
    }

    private GroupConsumer pollInput() {
        GroupConsumer consumer = client.newGroupConsumer(name, List.of(name));
        assertThat(consumer.poll(1, Duration.ofSeconds(50))).hasSize(1);
        return consumer;
    }

    @Test
    void aCommitWaitsForEarlierRecords() {
        try (GroupConsumer consumer = pollInput()) {
            var output = producer.send(ProducerRecord.of(out, "key", "value"));
            consumer.commit();
            assertThat(output).isCompleted();
        }
    }

    @Test
    void aFailureEndsAProcessorWithoutACommit() {
        Processor processor = client.newProcessor(name, List.of(name));
        Processor.Handler handler =
                record -> {
                    var _ = sendWrong();
                };
        assertThatThrownBy(() -> processor.process(1, handler))
                .hasMessageContainingAll(out, "is not committed");
        assertThat(lag()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"too large", "no key", "no topic", "no partition"})
    void aRecordThatCanNeverBeStoredIsAFailedAttempt(String fault) throws InterruptedException {
        ProducerRecord wrong =
                switch (fault) {
                    case "too large" -> ProducerRecord.of(out, "key", "x".repeat(10_000));
                    case "no key" -> ProducerRecord.of(out, "v");
                    case "no topic" -> ProducerRecord.of(out + "-missing", "v");
                    default -> ProducerRecord.of(out, "key", "v").withPartition(1);
                };
        PartitionRef partition = PartitionRef.of(wrong.topic(), wrong.partition().orElse(0));
        Processor processor =
                client.newProcessor(
                        name,
                        List.of(name),
                        RetrySettings.defaults().withOnFailure(OnFailure.SKIP).withAttempts(1));

        assertThatThrownBy(() -> producer.send(wrong)).hasMessageContaining(fault);
        assertThatThrownBy(() -> producer.append(partition, List.of(wrong), OptionalLong.empty()))
                .hasMessageContaining(fault);
        processor.process(
                1,
                _ -> {
                    processor.stop();
                    var _ = producer.send(wrong);
                });

        assertThat(lag()).isZero();
        assertThat(producer.stats().bufferedBytes()).isZero();
        producer.flush();
    }

    @Test
    void theLimitAppliesAfterCompressionAndFollowsTheTopic() throws Exception {
        ProducerRecord large = ProducerRecord.of(out, "key", "x".repeat(20_000));
        await(
                client.newProducer(ProducerSettings.defaults().withCompression(Compression.ZSTD))
                        .send(large));

        await(client.admin().alterTopicConfig(out, Map.of("max.message.bytes", "30000"), Set.of()));
        Deadline.await(
                "the client has the new limit",
                () -> catchThrowable(() -> producer.send(large)) == null);
    }

    @Test
    void aRecordWithoutAKeyFailsAlone() {
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        for (int n = 0; n < 100; n++) {
            if (n == 50) {
                assertThatThrownBy(() -> producer.sendAndWait(ProducerRecord.of(out, "v")))
                        .hasMessageContaining("no key");
            } else {
                sent.add(producer.send(ProducerRecord.of(out, "key", "v")));
            }
        }

        producer.flush();
        assertThat(sent.stream().map(each -> each.join().offset().orElseThrow()))
                .containsExactlyElementsOf(LongStream.range(0, 99).boxed().toList());
    }

    @Test
    void theFailureOfACallThatWaitsIsAFailedAttempt() throws InterruptedException {
        Processor processor = client.newProcessor(name, List.of(name));
        AtomicInteger calls = new AtomicInteger();
        processor.process(
                1,
                record -> {
                    if (calls.incrementAndGet() == 1) {
                        producer.sendAndWait(ProducerRecord.of(out, "no key"));
                    }
                    processor.stop();
                });
        assertThat(calls).hasValue(2);
        assertThat(lag()).isZero();
    }

    @Test
    void aSkippedInputDependsOnItsOutputs() {
        Processor processor =
                client.newProcessor(
                        name,
                        List.of(name),
                        RetrySettings.defaults().withOnFailure(OnFailure.SKIP));
        Processor.Handler handler =
                record -> {
                    var _ = sendWrong();
                    throw new RejectException("invalid");
                };
        assertThatThrownBy(() -> processor.process(1, handler))
                .hasMessageContainingAll(out, "is not committed");
        assertThat(lag()).isOne();
    }

    @Test
    void aCallbackMayCommit() {
        try (GroupConsumer consumer = pollInput()) {
            var committed =
                    producer.send(ProducerRecord.of(out, "key", "value"))
                            .thenRun(() -> {
                                var _ = producer.send(ProducerRecord.of(out, "key", "next"));
                                consumer.commit();
                            });
            producer.flush();
            assertThat(committed).isCompleted();
        }
        assertThat(lag()).isZero();
    }

    @Test
    void aWorkerReleasesTheTaskWhoseOutputHasFailed(NodeProcess node, @TempDir Path folder)
            throws Exception {
        new Taffrail(folder, node.api())
                .runHere("queue", "create", name, "--topic", name)
                .requireDone();
        assertThatThrownBy(() ->
                        client.work(
                                name,
                                task -> {
                                    var _ = sendWrong();
                                },
                                1))
                .hasMessageContaining(out);
        assertThatThrownBy(producer::flush).hasMessageContaining("timestamp");

        AtomicInteger attempt = new AtomicInteger();
        client.work(
                name,
                task -> {
                    attempt.set(task.attempt());
                    client.close();
                },
                1);
        assertThat(attempt).hasValue(1);
    }
}
