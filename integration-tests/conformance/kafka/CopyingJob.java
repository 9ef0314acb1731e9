// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies the topic "in" to "out" exactly once, and continues at its last checkpoint.
 *
 * <p>The arguments are the brokers, the request timeout in milliseconds, the strategy for names of
 * transactions, a folder for checkpoints, and a file. Once that exists, the process ends between
 * its next checkpoint and the commit.
 */
public final class CopyingJob {
    /** Hears of a checkpoint before the sink does, which follows it in the same task. */
    private record Halting(String file) implements MapFunction<String, String>, CheckpointListener {
        @Override
        public String map(String value) {
            return value;
        }

        @Override
        public void notifyCheckpointComplete(long checkpointId) {
            if (Files.exists(Path.of(file))) {
                Runtime.getRuntime().halt(1);
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        Path checkpoints = Files.createDirectories(Path.of(arguments[3]));
        Configuration settings = new Configuration();
        settings.setString("parallelism.default", "1");
        settings.setString("rest.bind-address", "127.0.0.1");
        settings.setString("execution.checkpointing.interval", "1s");
        settings.setString("execution.checkpointing.dir", checkpoints.toUri().toString());
        newest(checkpoints)
                .ifPresent(last -> settings.setString("execution.state-recovery.path", last));

        StreamExecutionEnvironment job =
                StreamExecutionEnvironment.getExecutionEnvironment(settings);
        KafkaSource<String> source =
                KafkaSource.<String>builder()
                        .setBootstrapServers(arguments[0])
                        .setProperty("request.timeout.ms", arguments[1])
                        .setTopics("in")
                        .setValueOnlyDeserializer(new SimpleStringSchema())
                        .build();
        KafkaSink<String> sink =
                KafkaSink.<String>builder()
                        .setBootstrapServers(arguments[0])
                        .setProperty("request.timeout.ms", arguments[1])
                        .setProperty("transaction.timeout.ms", "900000")
                        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                        .setTransactionalIdPrefix("copy")
                        .setTransactionNamingStrategy(
                                TransactionNamingStrategy.valueOf(arguments[2]))
                        .setRecordSerializer(
                                KafkaRecordSerializationSchema.builder()
                                        .setTopic("out")
                                        .setValueSerializationSchema(new SimpleStringSchema())
                                        .build())
                        .build();
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "in")
                .map(new Halting(arguments[4]))
                .sinkTo(sink);
        job.execute();
    }

    private static Optional<String> newest(Path checkpoints) throws IOException {
        try (Stream<Path> files = Files.walk(checkpoints)) {
            return files.filter(file -> file.endsWith("_metadata"))
                    .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                    .map(file -> file.getParent().toUri().toString());
        }
    }
}
