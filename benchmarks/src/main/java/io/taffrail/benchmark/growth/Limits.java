// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.AdminServiceGrpc.getAlterAccessMethod;
import static io.taffrail.benchmark.growth.Site.USUAL;
import static io.taffrail.benchmark.growth.Site.each;
import static io.taffrail.benchmark.growth.Site.repeat;

import com.google.common.base.VerifyException;
import com.google.common.collect.ImmutableMap;
import com.google.common.math.Quantiles;
import com.google.errorprone.annotations.FormatMethod;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.client.Credentials;
import io.taffrail.gateway.Wire;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Rows that fill a node with a heap of 1 GiB. Each prints a figure, and passes or fails. */
final class Limits {
    static final Map<String, Callable<Boolean>> ALL =
            ImmutableMap.of(
                    "connections",
                    Limits::connections,
                    "groups",
                    Limits::groups,
                    "rules",
                    Limits::rules,
                    "batch",
                    Limits::batch,
                    "neighbour",
                    Limits::neighbour,
                    "settle",
                    Limits::settle);

    private static final int MIB = 1 << 20;

    private Limits() {}

    @FormatMethod
    private static boolean report(boolean passed, String figures, Object... values) {
        System.out.println(figures.formatted(values) + (passed ? ": passed" : ": FAILED"));
        return passed;
    }

    private static boolean connections() throws Exception {
        try (Site site = Site.start(USUAL, false)) {
            site.topic("out", 1);
            AtomicInteger served = new AtomicInteger();
            each(
                    0,
                    11_000,
                    _ -> {
                        try {
                            Wire wire = site.keep(new Wire(site.kafkaAddress));
                            if (wire.call(
                                                            new ApiVersionsRequestData(),
                                                            2,
                                                            new ApiVersionsResponseData())
                                                    .errorCode()
                                            == 0
                                    && Site.produce(
                                            wire,
                                            MemoryRecords.withRecords(
                                                    Compression.NONE,
                                                    new SimpleRecord(new byte[100])))) {
                                served.incrementAndGet();
                            }
                        } catch (EOFException | SocketException _) {
                            // The node has closed the connection.
                        }
                    });
            return report(
                    served.get() >= 10_000,
                    "connections: %,d of 11,000 served, live heap %d MB",
                    served.get(),
                    site.liveHeap());
        }
    }

    private static boolean groups() throws Exception {
        try (Site site = Site.start(USUAL, false)) {
            site.topic("busy", 100);
            site.topic("other", 100);
            int count = 0;
            while (isAccepted(site, "g" + count, "busy")) {
                count++;
            }
            boolean other = isAccepted(site, "other", "other");
            return report(
                    other,
                    "groups: %,d of 100 positions, live heap %d MB, a group on another topic is %s",
                    count,
                    site.liveHeap(),
                    other ? "accepted" : "refused");
        }
    }

    private static boolean isAccepted(Site site, String group, String topic) throws IOException {
        try {
            return GroupRows.commit(site, group, topic, 100, 0);
        } catch (StatusRuntimeException e) {
            verify(e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED, "%s", e);
            return false;
        }
    }

    private static boolean rules() throws Exception {
        try (Site site = Site.start(USUAL, true)) {
            AccessRows.addAcls(site, 0, 250_000);
            verify(site.node.terminate() == 0);
            site.node.start();
            int listed = site.kafka.describeAcls(AclBindingFilter.ANY).values().get().size();
            return report(
                    listed == 250_000,
                    "rules: %,d of 250,000 listed after a restart, live heap %d MB",
                    listed,
                    site.liveHeap());
        }
    }

    private static boolean batch() throws Exception {
        try (Site site = Site.start(USUAL, false)) {
            site.topic("out", 1, "max.message.bytes", "" + (32 * MIB - 4_096));
            var settings = site.kafkaSettings(Credentials.NONE);
            var producer = site.keep(producer(settings));
            var consumer =
                    site.keep(
                            new KafkaConsumer<>(
                                    settings,
                                    new ByteArrayDeserializer(),
                                    new ByteArrayDeserializer()));
            consumer.assign(List.of(new TopicPartition("out", 0)));
            consumer.seekToBeginning(consumer.assignment());
            int largest = 0;
            try {
                while (largest < 31) {
                    byte[] value = new byte[(largest + 1) * MIB];
                    ThreadLocalRandom.current().nextBytes(value);
                    producer.send(new ProducerRecord<>("out", value)).get();
                    var read = consumer.poll(Duration.ofSeconds(20)).iterator();
                    verify(
                            read.hasNext() && Arrays.equals(read.next().value(), value),
                            "not read back");
                    largest++;
                }
            } catch (ExecutionException | KafkaException | VerifyException e) {
                System.out.println("batch: " + (largest + 1) + " MiB: " + e);
            }
            return report(largest >= 20, "batch: %d MiB written and read", largest);
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        settings.putAll(
                Map.of(
                        "max.request.size",
                        32 * MIB,
                        "linger.ms",
                        0,
                        "delivery.timeout.ms",
                        30_000));
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static boolean neighbour() throws Exception {
        try (Site site = Site.start(USUAL, true)) {
            site.topic("out", 1);
            site.call(
                    getAlterAccessMethod(),
                    "added_rules {principal {text: 'cert:app-' prefix: true} operation: ACL_OPERATION_WRITE resource_kind: ACL_RESOURCE_KIND_TOPIC resource_name {text: 'out'}} %s",
                    repeat(
                            1,
                            4,
                            i ->
                                    "quotas {principal {text: 'cert:app-"
                                            + i
                                            + "'} bytes_in_per_second: 500000}"));
            var record = new ProducerRecord<byte[], byte[]>("out", new byte[20_000]);
            var free =
                    site.keep(
                            producer(
                                    site.kafkaSettings(
                                            site.security.authority().issueClient("app-0"))));
            var _ = medianSend(free, record); // warms up
            double alone = medianSend(free, record);
            AtomicInteger sent = new AtomicInteger();
            for (int i = 1; i < 4; i++) {
                var limited =
                        producer(
                                site.kafkaSettings(
                                        site.security.authority().issueClient("app-" + i)));
                site.opened.push(() -> limited.close(Duration.ZERO));
                Thread.startVirtualThread(() -> {
                    try {
                        while (true) {
                            var _ =
                                    limited.send(
                                            record,
                                            (_, error) -> sent.addAndGet(error == null ? 1 : 0));
                        }
                    } catch (KafkaException | IllegalStateException _) {
                        // The producer is closed.
                    }
                });
            }
            var _ = medianSend(free, record); // the others spend their bursts
            sent.set(0);
            double beside = medianSend(free, record);
            double rate = sent.get() * 20.0 / 3 / 8;
            return report(
                    beside <= 2 * alone && rate > 250 && rate < 1_000,
                    "neighbour: %.2f ms alone, %.2f ms beside three producers at %.0f KB/s each",
                    alone,
                    beside,
                    rate);
        }
    }

    /** Sends one record at a time for eight seconds, and returns the median in milliseconds. */
    private static double medianSend(
            KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record)
            throws Exception {
        List<Long> nanos = new ArrayList<>();
        for (long start = System.nanoTime(); System.nanoTime() - start < 8e9; Thread.sleep(2)) {
            long begin = System.nanoTime();
            producer.send(record).get();
            nanos.add(System.nanoTime() - begin);
        }
        return Quantiles.median().compute(nanos) / 1e6;
    }

    private static boolean settle() throws Exception {
        double classic = 0;
        double consumer = 0;
        for (int pauseMs : new int[] {19, 22, 24}) {
            double ofClassic = secondsToSettle(true, pauseMs);
            double ofConsumer = secondsToSettle(false, pauseMs);
            System.out.printf(
                    "  last start after %.2f s: consumer %.2f s, classic %.2f s%n",
                    399 * pauseMs / 1e3, ofConsumer, ofClassic);
            classic += ofClassic / 3;
            consumer += ofConsumer / 3;
        }
        return report(
                Double.isFinite(classic) && consumer <= classic,
                "settle: %.2f s with group.protocol=consumer, %.2f s with classic",
                consumer,
                classic);
    }

    private static double secondsToSettle(boolean classic, int pauseMs) throws Exception {
        try (Site site = Site.start(USUAL, false);
                var members = new KafkaMembers(site, "big", 1_000)) {
            site.topic("big", 1_000);
            long begin = System.nanoTime();
            return members.settle(400, classic, pauseMs)
                    ? (System.nanoTime() - begin) / 1e9
                    : Double.POSITIVE_INFINITY;
        }
    }
}
