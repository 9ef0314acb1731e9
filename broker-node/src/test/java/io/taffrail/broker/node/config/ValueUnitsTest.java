// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.config.TopicSetting;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that settings of a node take the units of the command line. */
class ValueUnitsTest {
    @Test
    void readsUnits() {
        assertThat(ConfigValueType.bytes(0, 1 << 20).parse("1MiB")).isEqualTo(1 << 20);
        assertThat(ConfigValueType.millis(Duration.ZERO, Duration.ofHours(1)).parse("1.5m"))
                .hasSeconds(90);
        assertThat(ConfigValueType.topicSetting(TopicSetting.RETENTION_MS).parse("7d"))
                .isEqualTo("604800000");
        assertThat(
                        ConfigTable.named("replica.catch.up.bytes.per.second")
                                .orElseThrow()
                                .problemWith("50MB/s"))
                .isEmpty();
    }

    @Test
    void checksTheRangeAfterTheUnit() {
        assertThatThrownBy(() -> ConfigValueType.bytes(0, 10).parse("1kB"))
                .hasMessage("0 to 10 bytes");
        assertThatThrownBy(
                        () -> ConfigValueType.topicSetting(TopicSetting.SEGMENT_BYTES).parse("1kB"))
                .hasMessage("at least 1024");
    }
}
