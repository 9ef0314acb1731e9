// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

import io.taffrail.model.access.AccessRule;
import java.util.List;

/** Names of the users, and the further rules, of an earlier version of a file. */
record PreviouslyDeclaredAccess(List<String> users, List<AccessRule> rules) {
    static final PreviouslyDeclaredAccess NOTHING =
            new PreviouslyDeclaredAccess(List.of(), List.of());
}
