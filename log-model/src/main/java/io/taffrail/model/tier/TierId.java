// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;

/**
 * Identifies a tier, which is the folder in the object store that holds the objects of one topic. A
 * topic gets a new one each time that tiering is turned on, and when it is restored or recovered.
 */
public record TierId(UUID value) implements Comparable<TierId> {
    /** Returns an id that depends only on {@code seed}, so that all controllers get the same. */
    public static TierId derivedFrom(String seed) {
        return new TierId(UUID.nameUUIDFromBytes(seed.getBytes(UTF_8)));
    }

    /** Returns the id with this text form, or empty if the text is not exactly such a form. */
    public static Optional<TierId> parse(String text) {
        return text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
                ? Optional.of(new TierId(UUID.fromString(text)))
                : Optional.empty();
    }

    @Override
    public int compareTo(TierId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value.toString();
    }
}
