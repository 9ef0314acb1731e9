// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Checks the syntax of object names (keys) and folder names in an {@code ObjectStore}. No valid key
 * leads out of a directory.
 */
public final class ObjectKeys {
    private static final Pattern PART = Pattern.compile("(?!\\.\\.?$)[a-z0-9.-]+");

    private ObjectKeys() {}

    public static boolean isKey(String text) {
        return Arrays.stream(text.split("/", -1)).allMatch(PART.asMatchPredicate());
    }

    /** Returns the key, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireKey(String key) {
        if (!isKey(key)) {
            throw new IllegalArgumentException(
                    "expected parts of a-z 0-9 . - with / between them, but found '" + key + "'");
        }
        return key;
    }

    /** Returns the folder, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireFolder(String folder) {
        if (!folder.isEmpty() && !(folder.endsWith("/") && isKey(folder + "x"))) {
            throw new IllegalArgumentException(
                    "expected an empty text or a key followed by /, but found '" + folder + "'");
        }
        return folder;
    }
}
