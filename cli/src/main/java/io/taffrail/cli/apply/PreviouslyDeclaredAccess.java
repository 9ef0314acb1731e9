// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

import io.taffrail.model.access.AccessRule;
import java.util.List;

/**
 * Holds the user names and the additional access rules of an earlier version of the file for {@code
 * taffrail apply}. The command needs them to remove what the file no longer names.
 */
record PreviouslyDeclaredAccess(List<String> users, List<AccessRule> rules) {
    static final PreviouslyDeclaredAccess NOTHING =
            new PreviouslyDeclaredAccess(List.of(), List.of());
}
