// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Rule for the names of consumer groups. */
public final class GroupIds {
    /** Maximum length in UTF-8. */
    public static final int MAX_BYTES = 255;

    private GroupIds() {}

    /** Throws {@link IllegalArgumentException} if no group can have this name. */
    public static void require(String groupId) {
        int bytes = groupId.getBytes(UTF_8).length;
        if (bytes < 1 || bytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "a group's name must have 1 to " + MAX_BYTES + " bytes, found " + bytes);
        }
    }
}
