// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.examples.FirstSteps;
import io.taffrail.client.examples.SharedWork;
import io.taffrail.testsupport.fake.FakeCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExamplesTest {
    private static final Path EXAMPLES = Path.of("src/test/java/io/taffrail/client/examples");
    private static final Path DOCUMENTATION =
            Path.of("src/main/java/io/taffrail/client/package-info.java");

    @ParameterizedTest
    @ValueSource(strings = {"FirstSteps.java", "SharedWork.java"})
    void theDocumentedExampleIsTheOneThatIsCompiled(String example) throws IOException {
        List<String> lines = Files.readAllLines(EXAMPLES.resolve(example));
        String code =
                lines
                        .subList(
                                lines.indexOf("        // begin") + 1,
                                lines.indexOf("        // end"))
                        .stream()
                        .map(line -> line.isEmpty() ? " *" : " * " + line.substring(8))
                        .collect(Collectors.joining("\n"));

        assertThat(Files.readString(DOCUMENTATION)).contains("{@code\n" + code + "\n * }");
    }

    @Test
    void theDocumentedExampleRuns() {
        try (FakeCluster cluster = new FakeCluster(1)) {
            cluster.createTopic("greetings", 3);

            FirstSteps.run(cluster.bootstrap());

            assertThat(cluster.values("greetings")).contains(List.of("hello"));
        }
    }

    @Test
    void theExampleOfAGroupRuns() {
        try (FakeCluster cluster = new FakeCluster(1);
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap())) {
            cluster.createTopic("orders", 1);
            TaffrailClient.await(client.newProducer().send(ProducerRecord.of("orders", "a", "b")));
            List<ConsumerRecord> processed = new ArrayList<>();

            SharedWork.run(cluster.bootstrap(), processed::isEmpty, processed::add);

            assertThat(processed).hasSize(1);
            assertThat(cluster.groups().committed("orders", 0)).isEqualTo(1);
        }
    }
}
