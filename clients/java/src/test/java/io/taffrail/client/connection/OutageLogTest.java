// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.LoggedHealth;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OutageLogTest {
    private long seconds;
    private final OutageLog log =
            new OutageLog("the brokers", () -> TimeUnit.SECONDS.toNanos(seconds));

    private void failFor(int length) {
        for (int n = 0; n < length; n++, seconds++) {
            log.failed(TaffrailException.of(LogError.RECONNECT, "gone"));
        }
        log.reached();
    }

    @Test
    void reportsOnlyALongOutageAndThenEachMinute() {
        assertThat(LoggedHealth.during(() -> failFor(2))).isEmpty();
        assertThat(LoggedHealth.during(() -> failFor(70)))
                .containsExactly(
                        "cannot reach the brokers for 2 s, still trying: gone",
                        "cannot reach the brokers for 62 s, still trying: gone",
                        "the brokers are reachable again after 70 s");
    }
}
