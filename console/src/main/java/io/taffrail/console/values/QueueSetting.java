// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import io.taffrail.client.admin.QueueSettings;
import io.taffrail.model.config.Quantity;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * Lists the settings of a work queue that can be changed, and parses and formats their values as
 * command-line options, files and the console's forms write them.
 */
public enum QueueSetting {
    MAX_ATTEMPTS("maxAttempts"),
    BACKOFF("backoff"),
    MAX_BACKOFF("maxBackoff"),
    TIMEOUT("timeout"),
    DELAY("delay"),
    MAX_OPEN("maxOpen");

    private static final String UNLIMITED = "unlimited";

    private final String key;

    QueueSetting(String key) {
        this.key = key;
    }

    /** Returns the name in the file of {@code taffrail apply}, and in the console's form. */
    public String key() {
        return key;
    }

    /**
     * Returns the change that a text asks for. The cluster checks the upper limits.
     *
     * @throws IllegalArgumentException with a message that continues "the value must be"
     */
    public UnaryOperator<QueueSettings> parse(String text) {
        UnaryOperator<QueueSettings> change =
                settings ->
                        switch (this) {
                            case MAX_ATTEMPTS ->
                                    settings.withMaxAttempts(
                                            text.equals(UNLIMITED)
                                                    ? QueueSettings.UNLIMITED
                                                    : count(text));
                            case BACKOFF -> withBackoff(settings, time(text, 1));
                            case MAX_BACKOFF -> settings.withMaxBackoff(time(text, 1));
                            case TIMEOUT ->
                                    settings.withTimeout(
                                            text.equals(UNLIMITED)
                                                    ? QueueSettings.NO_TIMEOUT
                                                    : time(text, 1_000));
                            case DELAY ->
                                    settings.withDelay(
                                            text.equals("0") ? Duration.ZERO : time(text, 0));
                            case MAX_OPEN -> settings.withMaxOpen(count(text));
                        };
        var _ = change.apply(QueueSettings.of("")); // so that a wrong text fails now
        return change;
    }

    /** Raises the longest back-off too, if that would be shorter. */
    private static QueueSettings withBackoff(QueueSettings settings, Duration backoff) {
        boolean fits =
                backoff.compareTo(settings.maxBackoff()) <= 0 || settings.maxBackoff().isZero();
        return (fits ? settings : settings.withMaxBackoff(backoff)).withBackoff(backoff);
    }

    private int count(String text) {
        if (!text.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException("a whole number from 1" + orUnlimited());
        }
        return Integer.parseInt(text);
    }

    /** Reads a time. It needs a unit, because a number alone could be seconds. */
    private Duration time(String text, long leastMs) {
        if (!Quantity.hasUnit(text) || Quantity.MILLISECONDS.parse(text) < leastMs) {
            throw new IllegalArgumentException(
                    "a time with a unit, such as 30s or 5m, from %d ms%s"
                            .formatted(leastMs, orUnlimited()));
        }
        return Duration.ofMillis(Quantity.MILLISECONDS.parse(text));
    }

    private String orUnlimited() {
        return this == MAX_ATTEMPTS || this == TIMEOUT ? ", or " + UNLIMITED : "";
    }

    /** Returns the value for people. */
    public String text(QueueSettings settings) {
        return switch (this) {
            case MAX_ATTEMPTS ->
                    settings.maxAttempts() == QueueSettings.UNLIMITED
                            ? UNLIMITED
                            : String.valueOf(settings.maxAttempts());
            case BACKOFF -> Quantity.inWords(settings.backoff().toMillis());
            case MAX_BACKOFF -> Quantity.inWords(settings.maxBackoff().toMillis());
            case TIMEOUT ->
                    settings.timeout().isNegative()
                            ? UNLIMITED
                            : Quantity.inWords(settings.timeout().toMillis());
            case DELAY ->
                    settings.delay().isZero()
                            ? "none"
                            : Quantity.inWords(settings.delay().toMillis());
            case MAX_OPEN -> String.valueOf(settings.maxOpen());
        };
    }
}
