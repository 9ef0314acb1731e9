// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.GroupEntry;
import java.util.OptionalLong;

/** Entries of new groups, for the tests of other packages. */
public final class GroupEntries {
    private GroupEntries() {}

    public static GroupEntry created(OptionalLong idleSinceMs) {
        return GroupEntry.created(idleSinceMs);
    }
}
