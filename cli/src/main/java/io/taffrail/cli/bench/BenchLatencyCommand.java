// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.records.ProduceResultTracker;
import io.taffrail.client.Consumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code taffrail bench latency}. */
@Command(
        name = "latency",
        description = {
            "Measure latencies while records are appended at a steady rate and consumed.",
            "'acknowledged' is the time until a record is acknowledged, 'consumed' the time until a"
                    + " consumer has received it. Both start when the record was due, so that"
                    + " delays behind a slow record are counted too. Both include the time in"
                    + " a batch: set --linger-ms to 0 to send each record at once."
        })
final class BenchLatencyCommand implements Callable<Integer> {
    private static final Duration LAST_RECORDS_WITHIN = Duration.ofSeconds(30);

    private static final long WARM_UP_RATE = 3000;

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private BenchTopic topic;

    @Mixin private ProducerOptions options;

    @Mixin private ServerCpu serverCpu;

    @Mixin private BenchOutput output;

    @Option(
            names = {"-n", "--records"},
            paramLabel = "N",
            defaultValue = "10000",
            description = "Send N records. Default: ${DEFAULT-VALUE}.")
    private long records;

    @Option(
            names = "--rate",
            paramLabel = "RATE",
            converter = QuantityConverters.Rate.class,
            defaultValue = "1000",
            description = "Send RATE records per second. Default: ${DEFAULT-VALUE}.")
    private long rate;

    @Option(
            names = "--warm-up",
            paramLabel = "N",
            defaultValue = "30000",
            description =
                    "First send N records that are not measured, "
                            + WARM_UP_RATE
                            + " per second, so that Java compiles its code. Default: ${DEFAULT-VALUE}.")
    private long warmUp;

    BenchLatencyCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (records < 1 || rate < 1) {
            throw new ParameterException(
                    spec.commandLine(), "--records and --rate must be at least 1");
        }
        if (warmUp < 0) {
            throw new ParameterException(spec.commandLine(), "--warm-up must not be negative");
        }
        int recordBytes = options.recordBytes(StampedValues.STAMP_BYTES);
        // Reject wrong options before the topic is created.
        ProducerSettings settings = options.settings();
        NewTopic wanted = topic.newTopic();
        try (TaffrailClient client = connection.open()) {
            List<PartitionRef> partitions = topic.findOrMake(client.admin(), wanted, streams.err());
            try (Producer producer = client.newProducer(settings);
                    Consumer consumer = client.newConsumer()) {
                consumer.endOffsets(partitions)
                        .forEach((ref, end) -> consumer.assign(ref, StartFrom.offset(end)));
                if (warmUp > 0) {
                    measure(producer, consumer, recordBytes, warmUp, WARM_UP_RATE);
                }
                BenchResult figures = measure(producer, consumer, recordBytes, records, rate);
                output.show(figures, streams.out());
            }
        }
        return ExitCode.OK;
    }

    private BenchResult measure(
            Producer producer, Consumer consumer, int recordBytes, long records, long rate)
            throws IOException, InterruptedException {
        long run = ThreadLocalRandom.current().nextLong();
        TailReader tail = new TailReader(consumer, run, records);
        Thread reading = Thread.ofPlatform().daemon().name("tail").start(tail);
        OptionalDouble cpuBefore = serverCpu.seconds();
        long started = System.nanoTime();
        BenchLatencyRecorder acknowledged =
                send(producer, new StampedValues(run, recordBytes), records, rate);
        reading.join(LAST_RECORDS_WITHIN.toMillis());
        long nanos = System.nanoTime() - started;
        OptionalDouble cpuSeconds = serverCpu.since(cpuBefore, streams);
        tail.stop();
        reading.join();
        requireAllSeen(tail, records);
        Map<String, Histogram> latencies = new LinkedHashMap<>();
        latencies.put("acknowledged", acknowledged.histogram());
        latencies.put("consumed", tail.latency().histogram());
        return new BenchResult(
                "latency",
                options.text()
                        + ", partitions "
                        + consumer.assignment().size()
                        + ", rate "
                        + rate
                        + "/s",
                records,
                records * recordBytes,
                nanos,
                latencies,
                cpuSeconds);
    }

    /** Sends each record when it is due, and waits until all are acknowledged. */
    private BenchLatencyRecorder send(
            Producer producer, StampedValues values, long records, long rate)
            throws IOException, InterruptedException {
        BenchLatencyRecorder latency = new BenchLatencyRecorder();
        ProduceResultTracker answers = new ProduceResultTracker(producer);
        ProgressLine progress = new ProgressLine(streams);
        long started = System.nanoTime();
        for (long i = 0; i < records && answers.firstFailure().isEmpty(); i++) {
            long due = started + i * 1_000_000_000 / rate;
            awaitTime(due);
            answers.send(
                    ProducerRecord.of(topic.name(), values.value(i, due)),
                    number -> latency.recordSince(due));
            progress.show(nanos -> answers.acknowledged() + " of " + records + " records");
        }
        answers.awaitAll();
        progress.end();
        BenchProduceCommand.requireNoFailure(answers);
        return latency;
    }

    private static void awaitTime(long nanoTime) {
        for (long left = nanoTime - System.nanoTime();
                left > 0;
                left = nanoTime - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    private static void requireAllSeen(TailReader tail, long records)
            throws CommandFailedException {
        if (tail.failure().isPresent()) {
            throw tail.failure().get();
        }
        if (tail.seen() < records) {
            throw new CommandFailedException(
                    "%d records are stored, but only %d of them were consumed within %d s"
                            .formatted(records, tail.seen(), LAST_RECORDS_WITHIN.toSeconds()));
        }
    }
}
