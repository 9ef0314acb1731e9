// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * Names a variant of SCRAM, the SASL mechanism with which users sign in by password (RFC 5802, RFC
 * 7677).
 */
public enum ScramVariant {
    SCRAM_SHA_256(32),
    SCRAM_SHA_512(64);

    private final int keyBytes;

    ScramVariant(int keyBytes) {
        this.keyBytes = keyBytes;
    }

    /** Returns the size of its hashes and keys. */
    public int keyBytes() {
        return keyBytes;
    }

    /** Reads the form that {@link #toString} writes. */
    public static Optional<ScramVariant> named(String name) {
        return Stream.of(values()).filter(each -> each.toString().equals(name)).findFirst();
    }

    /** Returns its name in SASL. */
    @Override
    public String toString() {
        return name().replace('_', '-');
    }
}
