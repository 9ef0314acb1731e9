// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.replication.ReplicaCounts;
import io.taffrail.broker.replication.lifecycle.BrokerLifecycle;
import io.taffrail.broker.replication.lifecycle.FaultReporter;
import io.taffrail.broker.replication.lifecycle.PeerReachabilityCheck;
import io.taffrail.broker.state.metadata.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides whether a broker is ready, and says what is missing if not. It is ready when the
 * controllers count it as alive, its disk works, its logs are open, and, once since the start, the
 * other brokers have reached it and all its replicas have been in sync. Because of the last two
 * conditions, a rolling restart can continue with the next broker as soon as this one is ready.
 * Thread-safe.
 */
final class BrokerReadiness {
    private final ClusterState cluster;
    private final BrokerLifecycle session;
    private final FaultReporter faults;
    private final ReplicaCounts replicas;
    private final PeerReachabilityCheck reach;
    private final BooleanSupplier lacksController;
    private final Supplier<Optional<String>> diskProblem;
    private volatile boolean inEffect; // the first image since the registration is applied
    private volatile boolean wasInSync; // all replicas, once since the start
    private volatile boolean joined;
    private volatile boolean stopping;

    /**
     * @param lacksController returns whether the controllers' group has this node as a member, but
     *     the node does not have the role controller
     * @param diskProblem returns the reason if the disk hangs or the directory is offline
     */
    BrokerReadiness(
            ClusterState cluster,
            BrokerLifecycle session,
            FaultReporter faults,
            ReplicaCounts replicas,
            PeerReachabilityCheck reach,
            BooleanSupplier lacksController,
            Supplier<Optional<String>> diskProblem) {
        this.cluster = cluster;
        this.session = session;
        this.faults = faults;
        this.replicas = replicas;
        this.reach = reach;
        this.lacksController = lacksController;
        this.diskProblem = diskProblem;
    }

    /** Called when an image is completely applied. Returns whether it is the first one. */
    boolean onInEffect() {
        boolean first = !inEffect;
        inEffect = true;
        return first;
    }

    /** Called when the broker begins to stop. It is not ready from then on. */
    void onStopping() {
        stopping = true;
    }

    boolean isStopping() {
        return stopping;
    }

    /** Returns whether all logs are open and a controller has the reports of all faults. */
    boolean isRecovered() {
        return inEffect && faults.allReported();
    }

    /**
     * Returns whether the broker has been alive with its leaderships, once since the start. Unlike
     * readiness, that depends on no other broker.
     */
    boolean hasJoined() {
        if (inEffect
                && !session.fenced()
                && cluster.image().version().index() >= session.unfencedIndex()) {
            joined = true;
        }
        return joined;
    }

    /** Returns the reason why the broker is not ready, or an empty list if it is. */
    List<String> missing() {
        return firstMissing().map(List::of).orElse(List.of());
    }

    private Optional<String> firstMissing() {
        if (stopping) {
            return Optional.of("the broker is stopping");
        }
        if (cluster.clusterId().isEmpty()) {
            return Optional.of(session.whyUnregistered());
        }
        Optional<String> disk = diskProblem.get();
        if (disk.isPresent()) {
            return disk;
        }
        if (!inEffect) {
            return Optional.of("the logs are being opened");
        }
        if (!faults.allReported()) {
            return Optional.of(
                    "waiting for a controller to receive the reports about faulty replicas");
        }
        if (session.fenced()) {
            return Optional.of("waiting for the controllers to count this broker as alive");
        }
        if (cluster.image().version().index() < session.unfencedIndex()) {
            return Optional.of("waiting for metadata about the partitions that this broker leads");
        }
        joined = true;
        Optional<String> unreached = reach.check(); // goes on while the replicas catch up
        return (wasInSync
                        ? Optional.<String>empty()
                        : replicas.openingFailure().or(this::notInSync))
                .or(() -> unreached)
                .or(this::missingVote);
    }

    /**
     * Returns a reason while the controllers lack this node's vote. It stops a rolling restart that
     * takes the role from several controllers before they are removed. They would lose their
     * majority otherwise.
     */
    private Optional<String> missingVote() {
        return lacksController.getAsBoolean()
                ? Optional.of(
                        "this node is a member of the controllers' group, but does not have the"
                                + " role controller: run 'taffrail cluster remove-controller', or"
                                + " set the role again")
                : Optional.empty();
    }

    private Optional<String> notInSync() {
        int behind = replicas.notInSync();
        wasInSync = behind == 0;
        return behind == 0
                ? Optional.empty()
                : Optional.of(behind + " replicas are not in sync with their leaders yet");
    }
}
