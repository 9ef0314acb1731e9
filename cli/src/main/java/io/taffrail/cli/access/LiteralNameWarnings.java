// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.model.PlainText;
import io.taffrail.model.access.NamePattern;
import java.util.Optional;

/**
 * Warns of a name in an access rule or quota that is valid and is taken literally, but was probably
 * meant as a list or a pattern.
 */
public final class LiteralNameWarnings {
    private LiteralNameWarnings() {}

    public static Optional<String> warning(NamePattern pattern) {
        return mistake(pattern.text().replaceFirst("^(cert|token):", ""))
                .map(why -> "warning: '" + pattern + "' is taken literally: " + why);
    }

    private static Optional<String> mistake(String name) {
        boolean isSubject = name.contains("="); // of a certificate, such as CN=a,O=b
        if (name.matches(".*[,; ](cert|token|group):.*") || (name.contains(",") && !isSubject)) {
            return Optional.of("it is one name, not a list. Repeat it for each name");
        }
        if (name.contains("*") || name.equals(".")) {
            return Optional.of("the only wildcard is a * at the end");
        }
        if (!name.equals(name.strip()) || name.chars().anyMatch(PlainText::isControl)) {
            return Optional.of("spaces and control characters are part of the name");
        }
        return Optional.empty();
    }
}
