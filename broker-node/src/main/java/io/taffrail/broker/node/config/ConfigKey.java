// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.util.Optional;

/**
 * Defines one setting of a node's configuration, with its name, type, default and documentation,
 * and checks a value for it.
 *
 * @param builtIn default value
 * @param documentation description of the value, for operators
 */
record ConfigKey<T>(String name, ConfigValueType<T> type, String builtIn, String documentation) {
    /**
     * Returns what is wrong with a value, as a sentence that names the key, or empty if it is
     * valid.
     */
    Optional<String> problemWith(String value) {
        try {
            type.parse(value);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(name + " is '" + value + "': allowed is " + e.getMessage());
        }
    }
}
