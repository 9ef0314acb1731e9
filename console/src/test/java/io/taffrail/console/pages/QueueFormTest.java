// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.StartFrom;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests that each field of a new queue takes effect, or is refused by its label. */
class QueueFormTest {
    private static final HttpParameters LEAST =
            new HttpParameters(Map.of("name", " mail ", "topic", "orders", "timeout", " "));

    @Test
    void emptyFieldsLeaveTheDefaultsToTheBrokers() {
        assertThat(QueueForm.read(LEAST))
                .isEqualTo(new QueueForm("mail", QueueSettings.of("orders"), StartFrom.earliest()));
    }

    @Test
    void everyFieldTakesEffect() {
        QueueForm form =
                QueueForm.read(
                        LEAST.with("deadTopic", "failed")
                                .with("order", "key")
                                .with("from", "latest")
                                .with("maxAttempts", "3")
                                .with("backoff", "2s")
                                .with("maxBackoff", "4m")
                                .with("timeout", "unlimited")
                                .with("delay", "1h")
                                .with("maxOpen", "50"));

        assertThat(form.start()).isEqualTo(StartFrom.latest());
        assertThat(form.settings())
                .isEqualTo(
                        new QueueSettings(
                                "orders",
                                "failed",
                                true,
                                3,
                                Duration.ofSeconds(2),
                                Duration.ofMinutes(4),
                                QueueSettings.NO_TIMEOUT,
                                Duration.ofHours(1),
                                50));
    }

    @Test
    void aLimitBelowTheBackoffIsNotRaisedInSilence() {
        QueueForm form = QueueForm.read(LEAST.with("backoff", "1m").with("maxBackoff", "1s"));

        assertThat(form.settings().maxBackoff()).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void aWrongValueIsRefusedWithItsField() {
        assertRefused("maxAttempts", "0", "Attempts is '0', but must be a whole number from 1");
        assertRefused("backoff", "5", "First back-off is '5', but must be a time with a unit");
        assertRefused("order", "yes", "for 'order', found 'yes'");
        assertRefused("from", "7", "for 'from', found '7'");
        assertRefused("topic", "", "The topic is missing");
    }

    private static void assertRefused(String field, String value, String message) {
        assertThatThrownBy(() -> QueueForm.read(LEAST.with(field, value)))
                .isInstanceOf(ConsoleRequestException.class)
                .hasMessageContaining(message);
    }
}
