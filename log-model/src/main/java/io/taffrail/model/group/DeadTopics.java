// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

/**
 * Names the dead-letter topic of a work queue: the name that was requested, or else the queue's
 * name followed by {@code .dead}. Pure.
 */
public final class DeadTopics {
    private DeadTopics() {}

    /** Returns the dead topic that a request names, or the default for an empty name. */
    public static String of(String queue, String named) {
        return named.isEmpty() ? queue + ".dead" : named;
    }
}
