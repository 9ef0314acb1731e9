// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** File with the answers of a real Kafka to a scenario. */
record RecordedAnswers(String fileName) {
    List<String> lines() throws IOException {
        return Files.readAllLines(path());
    }

    /** Compares them with Kafka's, or records those with {@code -Dtaffrail.docs.write=true}. */
    void check(List<String> ofKafka) throws IOException {
        if (Boolean.getBoolean("taffrail.docs.write")) {
            Files.write(path(), ofKafka);
        }
        assertThat(ofKafka).containsExactlyElementsOf(lines());
    }

    private Path path() {
        return Path.of("src/test/resources/io/taffrail/gateway", fileName);
    }
}
