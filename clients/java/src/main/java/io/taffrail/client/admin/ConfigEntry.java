// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Setting of a topic with its current value.
 *
 * @param inheritedValue value that would apply if the topic did not set one
 * @param readOnly whether the setting cannot be changed after the topic was created
 * @param documentation description for people: meaning, unit and range
 */
public record ConfigEntry(
        String name,
        String value,
        Source source,
        String inheritedValue,
        boolean readOnly,
        String documentation) {
    /** Origins of a value. */
    public enum Source {
        UNKNOWN,
        /** The topic's own setting. */
        TOPIC,
        /** The cluster's default. */
        CLUSTER,
        /** The default built into Taffrail. */
        DEFAULT
    }
}
