// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Locale;

/** Action that a rule allows on a resource. */
public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    /** Seeing that a resource exists, and its state. Every other operation includes it. */
    DESCRIBE,
    /** All operations. */
    ADMIN;

    boolean includes(Operation other) {
        return this == other || this == ADMIN || other == DESCRIBE;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
