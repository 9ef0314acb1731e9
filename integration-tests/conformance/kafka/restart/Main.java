// SPDX-License-Identifier: Apache-2.0
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.Stores;

/** Java's producer, and Kafka Streams with a versioned store, as KafkaRestartIT describes them. */
public final class Main {
    private static final Serde<String> TEXT = Serdes.String();

    private static final class Printer extends ContextualProcessor<String, String, Void, Void> {
        @Override
        public void process(Record<String, String> record) {
            var place = context().recordMetadata().orElseThrow();
            System.out.println(
                    "read %d %d %s %s"
                            .formatted(
                                    place.partition(),
                                    place.offset(),
                                    record.key(),
                                    record.value()));
        }
    }

    public static void main(String[] arguments) {
        String topic = arguments[1];
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        arguments[0],
                        "application.id",
                        topic,
                        "state.dir",
                        "state");
        StreamsBuilder builder = new StreamsBuilder();
        builder.table(
                        topic,
                        Consumed.with(TEXT, TEXT),
                        Materialized.as(
                                Stores.persistentVersionedKeyValueStore(
                                        "versions", Duration.ofHours(1))))
                .toStream()
                .process(Printer::new);
        try (var streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
                var producer =
                        new KafkaProducer<>(settings, TEXT.serializer(), TEXT.serializer())) {
            streams.start();
            for (Scanner words = new Scanner(System.in, StandardCharsets.UTF_8);
                    words.hasNext(); ) {
                var record = new ProducerRecord<>(topic, words.next(), words.next());
                producer.send(
                        record,
                        (stored, error) ->
                                System.out.println(
                                        (error == null ? "sent " : "failed ") + record.value()));
            }
        }
    }
}
