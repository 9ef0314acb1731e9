// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.config.Quantity;
import java.util.HashMap;
import java.util.Map;

/**
 * Conversion of a topic's settings such as 7d and 512MiB to the numbers that controllers accept.
 */
public final class SettingUnits {
    /** Longer values are no valid numbers, and would be slow to parse. */
    private static final int MAX_LENGTH = 40;

    private SettingUnits() {}

    /** Returns the settings that have a unit, as numbers. Refuses an unknown unit. */
    public static Map<String, String> converted(Map<String, String> configs) {
        Map<String, String> numbers = new HashMap<>();
        configs.forEach((key, value) -> {
            if (value.length() <= MAX_LENGTH && Quantity.hasUnit(value)) {
                numbers.put(key, plain(key, value));
            }
        });
        return numbers;
    }

    private static String plain(String key, String value) {
        try {
            return Quantity.plain(key, value);
        } catch (IllegalArgumentException e) {
            String message = "%.249s is '%s', but must be %s".formatted(key, value, e.getMessage());
            throw StatusTranslator.toException(
                    LogFailure.of(LogError.INVALID_CONFIG, message).inField("configs"));
        }
    }
}
