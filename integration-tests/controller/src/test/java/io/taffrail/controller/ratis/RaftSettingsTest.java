// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.TestSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;

/** Tests settings whose effect would take too long to test. */
class RaftSettingsTest {
    @Test
    void aMemberSurvivesAPauseOfDays() {
        long seconds =
                RaftServerConfigKeys.closeThreshold(
                                RaftSettings.of(TestSettings.alone(Path.of("unused"))))
                        .toLong(TimeUnit.SECONDS);
        assertThat(Duration.ofSeconds(seconds)).isGreaterThan(Duration.ofDays(365));
    }
}
