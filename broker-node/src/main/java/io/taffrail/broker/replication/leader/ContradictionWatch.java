// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reacts when followers hold committed records that this leader lacks (I6). The leader's log is
 * then an old copy, for example because a disk was set back to a snapshot. If the leader committed
 * nothing where the logs differ, it asks the controller to elect a follower; otherwise it logs an
 * error and leaves the choice to the operator. Called by one thread.
 */
final class ContradictionWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ContradictionWatch.class);
    private static final long AGAIN_NANOS = 1_000_000_000;

    private final ReplicaEnvironment environment;
    private final PartitionLog log;
    private final LeaderEpoch epoch;
    private final LeaderProgress progress;
    private List<Integer> told = List.of();
    private long yieldAgainAt;

    ContradictionWatch(
            ReplicaEnvironment environment,
            PartitionLog log,
            LeaderEpoch epoch,
            LeaderProgress progress) {
        this.environment = environment;
        this.log = log;
        this.epoch = epoch;
        this.progress = progress;
        this.yieldAgainAt = environment.clock().nanoTime();
    }

    void look() {
        List<Integer> followers = progress.contradictedBy();
        if (epoch.ended().isPresent()) {
            return;
        }
        if (progress.is(LeaderState::yields)) {
            handOver(followers);
        } else if (!followers.equals(told)) {
            told = followers;
            if (!followers.isEmpty()) {
                LOG.error(
                        "{}: brokers {} have committed records that this leader lacks, and this"
                                + " leader has committed other records since. Its disk was probably"
                                + " set back to an earlier state. Choose the broker whose records"
                                + " to keep, with 'taffrail cluster elect --unclean --topic {}"
                                + " --leader ID'. That deletes the other brokers' differing"
                                + " records; until then none are deleted",
                        log.partition(),
                        followers,
                        log.partition().topic());
            }
        }
    }

    /**
     * Reports this leader as suspect, so that the controller makes a follower the leader. Repeats
     * the report every second until that is done.
     */
    private void handOver(List<Integer> followers) {
        long now = environment.clock().nanoTime();
        if (now - yieldAgainAt < 0) {
            return;
        }
        yieldAgainAt = now + AGAIN_NANOS;
        LOG.error(
                "{}: brokers {} have committed records that this leader lacks. Its disk was"
                        + " probably set back to an earlier state. Asking the controller to make"
                        + " one of these brokers the leader",
                log.partition(),
                followers);
        environment
                .faults()
                .reported(
                        new ReplicaFaults.Report(
                                log.partition(),
                                epoch.number(),
                                ReplicaFault.SUSPECT,
                                log.latestEpoch(),
                                log.logEndOffset()));
    }
}
