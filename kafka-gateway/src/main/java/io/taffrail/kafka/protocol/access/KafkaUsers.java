// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import io.taffrail.model.access.NamePattern;

/**
 * Converts between the user names in Kafka's ACLs and quotas and Taffrail's principals, which begin
 * with {@code cert:} or {@code token:}. Each principal has exactly one name, so a name reads back
 * as it was written.
 */
final class KafkaUsers {
    private KafkaUsers() {}

    /**
     * Returns the principal of a name without "User:".
     *
     * @throws IllegalArgumentException if it would not read back as it is written
     */
    static NamePattern principalOf(String name) {
        if (name.equals("*")) {
            return NamePattern.ALL;
        }
        if (name.endsWith("*")) {
            throw new IllegalArgumentException(
                    "a user's name cannot end with *; 'taffrail acl add' takes prefixes");
        }
        String kind =
                hasKind(name)
                        ? ""
                        : name.contains("=") ? NamePattern.CERTIFICATE : NamePattern.TOKEN;
        NamePattern principal = new NamePattern(kind + name, false);
        if (!nameOf(principal).equals(name)) {
            throw new IllegalArgumentException("write this user as " + nameOf(principal));
        }
        return principal;
    }

    /** Returns the principal to which a listing can be limited, or an empty text. */
    static String filterFor(String nameOrNull) {
        try {
            return nameOrNull == null ? "" : principalOf(nameOrNull).text();
        } catch (IllegalArgumentException e) {
            return ""; // such as a prefix, which only the whole listing shows
        }
    }

    private static boolean hasKind(String name) {
        return name.startsWith(NamePattern.CERTIFICATE) || name.startsWith(NamePattern.TOKEN);
    }

    /** Leaves out cert: before a subject, and token: before all other names. */
    static String nameOf(NamePattern principal) {
        String whole = principal.toString();
        String name = whole.substring(whole.indexOf(':') + 1);
        boolean isUsual = whole.startsWith(NamePattern.CERTIFICATE) == name.contains("=");
        return isUsual && !hasKind(name) && !name.equals("*") ? name : whole;
    }
}
