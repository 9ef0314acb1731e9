// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forces a replica's whole log to disk after its topic has changed to {@code flush=commit}, and
 * reports that to the controllers. Records that were acknowledged before the change may not be on
 * disk. So the replica counts as fsynced only once the log was forced and the controllers know it
 * (P21). Called on the metadata thread, and does not block it.
 */
final class FlushPolicySwitch {
    private static final Logger LOG = LoggerFactory.getLogger(FlushPolicySwitch.class);

    private final ReplicaEnvironment environment;

    FlushPolicySwitch(ReplicaEnvironment environment) {
        this.environment = environment;
    }

    /** Forces the log and reports it, if that has not been proven yet. */
    void give(LocalReplica replica, PartitionLog log) {
        if (isDue(replica, log)) {
            environment.blocking().execute(() -> force(replica, log));
        }
    }

    private boolean isDue(LocalReplica replica, PartitionLog log) {
        ReplicaEntry entry = replica.entry().replicaOn(environment.brokerId()).orElseThrow();
        return log.config().flush() == FlushPolicy.COMMIT
                && !entry.flushProven()
                && entry.fault() == ReplicaFault.NONE
                && replica.health().fault() == ReplicaFault.NONE;
    }

    private static void force(LocalReplica replica, PartitionLog log) {
        try {
            log.flush();
            replica.health().flushProven();
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not fsync the log after the change to flush=commit",
                    replica.partition(),
                    e);
        }
    }
}
