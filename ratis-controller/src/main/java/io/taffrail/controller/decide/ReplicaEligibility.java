// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which replicas may lead a partition or join its ISR, given the present state of their
 * brokers and disks.
 */
record ReplicaEligibility(MetadataImage image, Set<DirectoryId> slow) {
    /** Fitness of a replica to lead, best first. */
    enum Fitness {
        FIT,
        /** Read-only or slow: leads only if no fit replica can (P10). */
        RELUCTANT,
        /** Damaged: serves its intact records if no better replica is left (P19). */
        DAMAGED,
        UNFIT
    }

    Fitness fitness(ReplicaEntry replica) {
        if (!serves(replica)
                || replica.fault() == ReplicaFault.LOST
                || replica.fault() == ReplicaFault.SUSPECT) {
            return Fitness.UNFIT;
        }
        if (replica.fault() == ReplicaFault.CORRUPT) {
            return Fitness.DAMAGED;
        }
        boolean reluctant =
                broker(replica).orElseThrow().readOnly() || slow.contains(replica.directoryId());
        return reluctant ? Fitness.RELUCTANT : Fitness.FIT;
    }

    /**
     * Returns whether the replica's broker is alive and not shutting down, and its directory is
     * online.
     */
    boolean serves(ReplicaEntry replica) {
        return broker(replica)
                .filter(broker -> broker.active() && broker.online(replica.directoryId()))
                .isPresent();
    }

    private Optional<BrokerEntry> broker(ReplicaEntry replica) {
        return image.broker(replica.brokerId());
    }
}
