// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.testing.TaffrailNode;
import io.taffrail.node.Distribution;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the JUnit extension with the distribution, as an application uses it. */
@Tag("clients")
class JavaTestNodeIT {
    private static Path distribution;

    @RegisterExtension final TaffrailNode node = new TaffrailNode(distribution, Map.of());

    @BeforeAll
    static void unpack(@TempDir Path folder) throws IOException {
        distribution = Distribution.unpack(folder);
    }

    @Test
    void theNodeStoresARecord() {
        try (TaffrailClient client = TaffrailClient.connect(node.bootstrap())) {

            var sent = client.newProducer().send(ProducerRecord.of(node.newTopic(1), "lamp"));
            assertThat(TaffrailClient.await(sent).offset()).hasValue(0);
        }
        assertThat(node.http()).startsWith("127.0.0.1:").isNotEqualTo(node.bootstrap());
    }

    @AfterAll
    static void theNodeHasEnded() {
        assertThat(
                        ProcessHandle.current()
                                .descendants()
                                .flatMap(each -> each.info().commandLine().stream()))
                .noneMatch(line -> line.contains(distribution.toString()));
    }
}
