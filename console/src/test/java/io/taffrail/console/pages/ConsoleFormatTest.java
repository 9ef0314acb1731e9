// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConsoleFormatTest {
    @Test
    void aLinkInTheTextOfASettingNamesItsPageInThePackage() {
        assertThat(ConsoleFormat.prose("Set `a`. See [traces](../operate/traces.md) (optional)."))
                .isEqualTo("Set a. See traces (docs/operate/traces.md) (optional).");
    }

    @Test
    void aSettingIsNotRounded() {
        assertThat(
                        Stream.of(
                                        Duration.ofHours(60),
                                        Duration.ofMinutes(170),
                                        Duration.ofMillis(1_500),
                                        Duration.ofDays(7))
                                .map(ConsoleFormat::exactly))
                .containsExactly("60 h", "170 min", "1500 ms", "7 d");
    }
}
