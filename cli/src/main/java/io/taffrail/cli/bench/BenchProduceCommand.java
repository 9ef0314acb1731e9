// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.records.ProduceResultTracker;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code taffrail bench produce}. */
@Command(
        name = "produce",
        description = {
            "Append records as fast as possible, with one producer.",
            "Latency is the time from passing a record to the producer until its acknowledgement."
                    + " At full speed the record spends most of it in the producer's buffer. To"
                    + " measure latency at a steady rate, use 'bench latency'."
        })
final class BenchProduceCommand implements Callable<Integer> {
    private static final long DEFAULT_RECORDS = 1_000_000;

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
            description = "Send N records. Default: " + DEFAULT_RECORDS + ".")
    private Long records;

    @Option(
            names = "--bytes",
            paramLabel = "SIZE",
            converter = QuantityConverters.Bytes.class,
            description = "Send SIZE bytes of values, instead of --records.")
    private Long bytes;

    BenchProduceCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        int recordBytes = options.recordBytes(0);
        long count = count(recordBytes);
        // Reject wrong options before the topic is created.
        ProducerSettings settings = options.settings();
        NewTopic wanted = topic.newTopic();
        try (TaffrailClient client = connection.open()) {
            int partitions = topic.findOrMake(client.admin(), wanted, streams.err()).size();
            try (Producer producer = client.newProducer(settings)) {
                BenchResult figures = measure(producer, count, recordBytes, partitions);
                output.show(figures, streams.out());
            }
        }
        return ExitCode.OK;
    }

    private long count(int recordBytes) {
        if (records != null && bytes != null) {
            throw new ParameterException(
                    spec.commandLine(), "--records and --bytes cannot be used together");
        }
        long count = DEFAULT_RECORDS;
        if (records != null) {
            count = records;
        } else if (bytes != null) {
            count = bytes / Math.max(1, recordBytes);
        }
        if (count < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    (records != null ? "--records" : "--bytes")
                            + " must allow at least one record");
        }
        return count;
    }

    private BenchResult measure(Producer producer, long count, int recordBytes, int partitions)
            throws IOException, InterruptedException {
        BenchPayloads payloads = new BenchPayloads(recordBytes);
        BenchLatencyRecorder latency = new BenchLatencyRecorder();
        ProduceResultTracker answers = new ProduceResultTracker(producer);
        ProgressLine progress = new ProgressLine(streams);
        OptionalDouble cpuBefore = serverCpu.seconds();
        long started = System.nanoTime();
        for (long i = 0; i < count && answers.firstFailure().isEmpty(); i++) {
            long handedOver = System.nanoTime();
            answers.send(
                    ProducerRecord.of(topic.name(), payloads.value(i)),
                    number -> latency.recordSince(handedOver));
            progress.show(nanos -> text(answers, count, recordBytes, nanos));
        }
        answers.awaitAll();
        long nanos = System.nanoTime() - started;
        progress.end();
        OptionalDouble cpuSeconds = serverCpu.since(cpuBefore, streams);
        requireNoFailure(answers);
        return new BenchResult(
                "produce",
                options.text() + ", partitions " + partitions,
                count,
                count * recordBytes,
                nanos,
                Map.of("acknowledged", latency.histogram()),
                cpuSeconds);
    }

    static void requireNoFailure(ProduceResultTracker answers) throws CommandFailedException {
        if (answers.firstFailure().isPresent()) {
            Throwable cause = answers.firstFailure().get().cause();
            throw new CommandFailedException(
                    "record %d was not stored: %s"
                            .formatted(answers.firstFailure().get().number(), cause.getMessage()),
                    cause);
        }
    }

    private static String text(
            ProduceResultTracker answers, long count, int recordBytes, long nanos) {
        long done = answers.acknowledged();
        return String.format(
                Locale.ROOT,
                "%d of %d records, %.1f MB/s",
                done,
                count,
                done * recordBytes * 1e3 / Math.max(nanos, 1));
    }
}
