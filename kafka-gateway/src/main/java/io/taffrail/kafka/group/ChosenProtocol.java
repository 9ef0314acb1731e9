// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.Optional;

/** Protocol that a member expects its group to use. Older clients do not name it (KIP-559). */
public record ChosenProtocol(Optional<String> type, Optional<String> name) {
    boolean matches(String actualType, String actualName) {
        return type.orElse(actualType).equals(actualType)
                && name.orElse(actualName).equals(actualName);
    }
}
