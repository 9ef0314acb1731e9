// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import java.util.UUID;

/**
 * Stored data: recognizes the id of a data directory that exists only in the metadata of older
 * clusters. At feature levels 1 and 2, it took the place of an offline directory for a moment, so
 * that the controllers forgot the failure (P18).
 */
public final class StandInDirectory {
    private StandInDirectory() {}

    /**
     * Returns the id of a directory's stand-in. No random id equals it, because its UUID version
     * differs.
     */
    public static DirectoryId of(DirectoryId directory) {
        UUID id = directory.uuid();
        return new DirectoryId(
                new UUID(~id.getMostSignificantBits(), ~id.getLeastSignificantBits()));
    }

    /**
     * Returns whether a replica was the last member of the ELR when its stand-in took its place,
     * and the partition has had no leader since. Its log then has every committed record.
     */
    public static boolean replacedLastMember(PartitionEntry partition, ReplicaEntry replica) {
        return !partition.lastKnown().isEmpty()
                && partition.lastKnown().get(0).directoryId().equals(of(replica.directoryId()));
    }
}
