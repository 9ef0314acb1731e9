// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

/**
 * Identifies one object that a partition's leader uploads to the object store. No name gets two
 * contents, because a leader epoch has one leader, which takes a new counter for each object (S2).
 */
public record ObjectName(TierId tierId, int leaderEpoch, long counter) {
    /** Returns whether both names are of one tier, and this one was taken first. */
    public boolean isBefore(ObjectName other) {
        return tierId.equals(other.tierId)
                && (leaderEpoch == other.leaderEpoch
                        ? counter < other.counter
                        : leaderEpoch < other.leaderEpoch);
    }
}
