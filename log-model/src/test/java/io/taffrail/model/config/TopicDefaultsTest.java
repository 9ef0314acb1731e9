// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TopicDefaultsTest {
    @ParameterizedTest
    @CsvSource({
        "true, 604800000, true",
        "true, 900000, false",
        "false, 604800000, false",
        "true, soon, false"
    })
    void warnsOnlyOfATieredTopicWithLongSegments(String tiered, String ms, boolean warns) {
        Optional<String> warning =
                TopicDefaults.lateUploads(
                        "orders", Map.of("segment.ms", ms, "remote.storage.enable", tiered));

        assertThat(warning.isPresent()).isEqualTo(warns);
        warning.ifPresent(
                text -> assertThat(text).contains("'orders'", "segment.ms", "10080 minutes"));
    }
}
