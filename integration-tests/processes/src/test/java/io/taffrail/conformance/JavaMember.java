// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Processor;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.RetrySettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.model.LogError;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Member in the {@link JavaAdapter}: a loop over polls, or a processor if it has to retry. */
final class JavaMember {
    private final JsonNode terms;
    private final PrintStream events;
    private final CountDownLatch released = new CountDownLatch(1);
    private final CompletableFuture<Runnable> stopper = new CompletableFuture<>();
    private volatile GroupConsumer consumer;
    private volatile boolean stopped;
    private boolean hasFailed;

    JavaMember(JsonNode terms, PrintStream events) {
        this.terms = terms;
        this.events = events;
    }

    void run(TaffrailClient client) throws InterruptedException {
        String group = terms.get("group").asText();
        List<String> topics = List.of(terms.get("topic").asText());
        GroupConsumerSettings settings =
                GroupConsumerSettings.defaults()
                        .withAutoCommit(!terms.has("manual") && !terms.has("output"))
                        .withRejoinTimeout(
                                Duration.ofMillis(terms.path("rejoinTimeoutMs").asInt(500)));
        if (terms.has("retry")) {
            JsonNode retry = terms.get("retry");
            Processor processor =
                    client.newProcessor(
                            group,
                            topics,
                            new RetrySettings(
                                    retry.get("attempts").asInt(),
                                    Duration.ofMillis(retry.get("backoffMs").asInt()),
                                    Optional.ofNullable(retry.path("deadLetter").textValue())),
                            settings);
            stopper.complete(processor::stop);
            processor.run(this::handle);
            return;
        }
        try (GroupConsumer member = client.newGroupConsumer(group, topics, settings)) {
            consumer = member;
            stopper.complete(member::wakeup);
            if (terms.has("output")) {
                TransactionSettings named =
                        TransactionSettings.defaults().withName(terms.path("name").asText(""));
                try (TransactionalProducer producer =
                        client.newTransactionalProducer(member, named)) {
                    if (terms.has("name")) {
                        producer.fence();
                    }
                    while (!stopped) {
                        transform(member.poll(Duration.ofSeconds(1)), producer);
                    }
                }
            } else {
                poll();
            }
        }
    }

    private void transform(Iterable<ConsumerRecord> records, TransactionalProducer producer)
            throws InterruptedException {
        try {
            for (ConsumerRecord record : records) {
                producer.send(
                        ProducerRecord.of(
                                terms.get("output").asText(), record.key(), record.value()));
                handle(record);
            }
            producer.commit();
        } catch (IllegalStateException e) { // of the handler
            producer.abort();
        } catch (TaffrailException e) {
            if (!e.is(LogError.TRANSACTION_ABORTED) && !e.maybeStored()) {
                throw e;
            }
            producer.abort();
        }
    }

    private void poll() throws InterruptedException {
        Map<PartitionRef, ConsumerRecord> done = new HashMap<>();
        try {
            while (!stopped) {
                done.clear();
                for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(1))) {
                    if (stopped) {
                        break;
                    }
                    handle(record);
                    done.put(record.partitionRef(), record);
                }
            }
        } finally {
            if (!terms.has("manual")) {
                done.values().forEach(consumer::commit);
            }
        }
    }

    private void handle(ConsumerRecord record) throws InterruptedException {
        String value = record.value() == null ? "" : new String(record.value(), UTF_8);
        if (value.equals("poison") || (value.equals("flaky") && !hasFailed)) {
            hasFailed = true;
            report("failed", record);
            throw new IllegalStateException("cannot handle this");
        }
        if (value.equals("hold") || terms.has("holdAll")) {
            report("held", record);
            released.await();
        } else if (value.equals("commit")) {
            consumer.commit(record);
        }
        TimeUnit.MILLISECONDS.sleep(terms.path("handlerMs").asInt());
        report("done", record);
    }

    private void report(String event, ConsumerRecord record) {
        events.println(
                Json.of(
                        "event",
                        event,
                        "member",
                        terms.get("member"),
                        "record",
                        JavaAdapter.toJson(record)));
    }

    void control(JsonNode command) {
        PartitionRef partition =
                PartitionRef.of(terms.get("topic").asText(), command.path("partition").asInt());
        switch (command.get("op").asText()) {
            case "release" -> released.countDown();
            case "commit" -> consumer.commit();
            case "pause" -> consumer.pause(List.of(partition));
            case "resume" -> consumer.resume(List.of(partition));
            case "seek" ->
                    consumer.seek(partition, StartFrom.offset(command.get("offset").asLong()));
            default -> {
                stopped = true;
                stopper.join().run();
            }
        }
    }
}
