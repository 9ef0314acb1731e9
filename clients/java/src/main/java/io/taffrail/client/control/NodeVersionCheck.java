// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;

/**
 * Refuses an answer that lacks a field which every supported node sets. Such an answer comes from a
 * node that is too old, and would look valid but be wrong.
 */
final class NodeVersionCheck {
    private NodeVersionCheck() {}

    /** Throws NODE_TOO_OLD if an answer lacks a field that every supported node sets. */
    static void require(boolean isPresent, String field) {
        if (!isPresent) {
            throw TaffrailException.of(
                    LogError.NODE_TOO_OLD,
                    "the answer lacks " + field + ": upgrade all nodes to 1.1.0 or later");
        }
    }
}
