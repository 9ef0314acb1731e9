// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;

/**
 * Derives the new id that a cluster gets when an operator rebuilds it from its surviving nodes. The
 * first half of that id is a hash of the former id. So a controller of the former cluster
 * recognises its successor by the id alone (P24).
 */
public final class ClusterLineage {
    private ClusterLineage() {}

    /**
     * Returns the id of a cluster that is recovered from {@code formerId}.
     *
     * @param recovery text that distinguishes this recovery from others of the same cluster
     */
    public static UUID successor(String formerId, String recovery) {
        return new UUID(
                hash(formerId).getMostSignificantBits(), hash(recovery).getLeastSignificantBits());
    }

    /** Returns whether the cluster {@code id} was recovered from the cluster {@code formerId}. */
    public static boolean succeeds(UUID id, String formerId) {
        return id.getMostSignificantBits() == hash(formerId).getMostSignificantBits();
    }

    private static UUID hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(UTF_8));
    }
}
