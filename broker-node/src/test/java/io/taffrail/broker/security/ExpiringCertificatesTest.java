// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpiringCertificatesTest {
    private final SimulatedClock clock = new SimulatedClock();
    private final ExpiringCertificates expiring = new ExpiringCertificates(clock);

    private void connect(String subject, int ageHours, int hoursLeft) {
        Instant now = Instant.ofEpochMilli(clock.wallMs());
        expiring.onUse(
                subject,
                now.minus(Duration.ofHours(ageHours)),
                now.plus(Duration.ofHours(hoursLeft)));
    }

    @ParameterizedTest
    @CsvSource({
        "2000, 337, 0",
        "2000, 335, 1",
        "0, 72, 0",
        "480, 240, 0",
        "600, 120, 1",
        "12, 12, 0",
        "20, 4, 1"
    })
    void countsTheLastTwoWeeksOrTheEndOfAShortLife(int ageHours, int hoursLeft, int count) {
        connect("a", ageHours, hoursLeft);

        assertThat(expiring.count()).isEqualTo(count);
    }

    @Test
    void forgetsARenewedSubjectSoonerThanASilentOne() {
        connect("renewed", 1000, 100);
        connect("silent", 1000, 100);
        connect("renewed", 0, 1000);

        assertThat(expiring.count()).isEqualTo(2);
        clock.advance(Duration.ofHours(2));
        assertThat(expiring.count()).isEqualTo(1);
        clock.advance(Duration.ofDays(1));
        assertThat(expiring.count()).isZero();
    }
}
