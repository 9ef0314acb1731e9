// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.records.AcksNames;
import io.taffrail.cli.records.CompressionNames;
import io.taffrail.client.ProducerSettings;
import io.taffrail.model.Acks;
import io.taffrail.model.batch.Compression;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options of a benchmark's producer. */
final class ProducerOptions {
    @Spec(Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--record-bytes",
            paramLabel = "SIZE",
            converter = QuantityConverters.IntBytes.class,
            defaultValue = "1024",
            description = "Size of each record's value in bytes. Default: ${DEFAULT-VALUE}.")
    private int recordBytes;

    @Option(
            names = "--batch-bytes",
            paramLabel = "SIZE",
            converter = QuantityConverters.IntBytes.class,
            defaultValue = "262144",
            description = "Send a batch when it reaches SIZE bytes. Default: ${DEFAULT-VALUE}.")
    private int batchBytes;

    @Option(
            names = "--linger-ms",
            paramLabel = "MS",
            converter = QuantityConverters.Millis.class,
            defaultValue = "5",
            description =
                    "Let a batch wait up to MS milliseconds for more records. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int lingerMs;

    @Option(
            names = {"-z", "--compression"},
            paramLabel = "CODEC",
            defaultValue = "none",
            completionCandidates = CompressionNames.class,
            description =
                    "Compress batches with this codec: ${COMPLETION-CANDIDATES}. The values are"
                            + " random letters. Default: ${DEFAULT-VALUE}.")
    private Compression compression;

    @Option(
            names = "--acks",
            paramLabel = "ACKS",
            defaultValue = "all",
            completionCandidates = AcksNames.class,
            description =
                    "Replicas that must store a record before it is acknowledged:"
                            + " ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Acks acks;

    /** Returns the record size, which must be at least {@code least}. */
    int recordBytes(int least) {
        if (recordBytes < least) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--record-bytes is " + recordBytes + ", but must be at least " + least);
        }
        return recordBytes;
    }

    ProducerSettings settings() {
        try {
            return ProducerSettings.defaults()
                    .withAcks(acks)
                    .withBatchBytes(batchBytes)
                    .withLinger(Duration.ofMillis(lingerMs))
                    .withCompression(compression);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--batch-bytes %d with --linger-ms %d: %s"
                            .formatted(batchBytes, lingerMs, e.getMessage()));
        }
    }

    /** Returns the options as text, to print with the results. */
    String text() {
        return "%d-byte records, batches of %d bytes, linger %d ms, compression %s, acks %s"
                .formatted(
                        recordBytes,
                        batchBytes,
                        lingerMs,
                        compression.name().toLowerCase(Locale.ROOT),
                        acks.name().toLowerCase(Locale.ROOT));
    }
}
