// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

/** Rule for the names of the dead topics of work queues. Pure. */
public final class DeadTopics {
    private DeadTopics() {}

    /** Returns the dead topic that a request names, or the default for an empty name. */
    public static String of(String queue, String named) {
        return named.isEmpty() ? queue + ".dead" : named;
    }
}
