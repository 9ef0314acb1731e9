// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SaslAuthenticateHandlerTest {
    @ParameterizedTest
    @CsvSource({"3600000, 3598000", "6000, 4000", "3000, 1500", "1, 1"})
    void aSessionDoesNotOutlastItsToken(long remainingMs, long lifetimeMs) {
        assertThat(SaslAuthenticateHandler.lifetimeMs(remainingMs)).isEqualTo(lifetimeMs);
    }
}
