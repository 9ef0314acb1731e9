// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.controller.decide.BackupRequest;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import io.taffrail.controller.placement.ReplicaCensus;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.cluster.TopicEntry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Check that commands add no more replicas than the nodes have room for. It precedes the log, so it
 * works at every feature level, and replicas that exist are never refused. Such commands are
 * proposed one at a time, because each check must see the result of the last. Thread-safe.
 */
final class ReplicaAdmission {
    private static final int MAX_WAITING = 10_000;

    private final CommandProposer proposer;
    private final int nodeId;
    private final ReplicaLimits own;
    private final ReportedLimits reported;
    private final Executor executor;
    private final Semaphore places = new Semaphore(MAX_WAITING);
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null); // guarded by this

    /**
     * @param own limits of this node, which also apply to brokers that have reported none
     * @param executor runs the checks, which visit every partition
     */
    ReplicaAdmission(
            CommandProposer proposer,
            int nodeId,
            ReplicaLimits own,
            ReportedLimits reported,
            Executor executor) {
        this.proposer = proposer;
        this.nodeId = nodeId;
        this.own = own;
        this.reported = reported;
        this.executor = executor;
    }

    /**
     * Proposes a command like {@link CommandProposer#propose}, unless {@link #requireRoom} refuses
     * it.
     */
    CompletableFuture<AppliedCommand> propose(MetadataCommand command) {
        if (!mayAddReplicas(command)) {
            return proposer.propose(command);
        }
        if (!places.tryAcquire()) {
            return CompletableFuture.failedFuture(
                    StatusTranslator.toException(
                            LogFailure.of(
                                    LogError.OVERLOADED,
                                    MAX_WAITING
                                            + " requests for new replicas wait at the active controller: try again later")));
        }
        synchronized (this) {
            CompletableFuture<AppliedCommand> applied =
                    last.thenComposeAsync(before -> checkAndPropose(command), executor);
            last =
                    applied.handle((result, failure) -> {
                        places.release();
                        return null;
                    });
            return applied;
        }
    }

    private CompletableFuture<AppliedCommand> checkAndPropose(MetadataCommand command) {
        if (!proposer.active()) {
            throw ControllerCallErrors.notController(proposer);
        }
        requireRoom(command);
        return proposer.propose(command);
    }

    private static boolean mayAddReplicas(MetadataCommand command) {
        return command instanceof MetadataCommand.CreateTopic
                || command instanceof MetadataCommand.CreatePartitions
                || command instanceof MetadataCommand.ReassignPartitions
                || command instanceof MetadataCommand.DecommissionBroker
                || command instanceof MetadataCommand.DrainBroker
                || command instanceof MetadataCommand.GrowTopics
                || (command instanceof MetadataCommand.ChangeTiers change
                        && isRestore(change.request()));
    }

    private static boolean isRestore(TierRequest request) {
        return request instanceof TierRequest.Restore
                || (request instanceof TierRequest.Backup backup
                        && backup.request() instanceof BackupRequest.Restore);
    }

    /**
     * Checks a command against the present state. The topic of the consumer groups always has room.
     *
     * @throws StatusRuntimeException TOO_MANY_REPLICAS if a number would grow and be above its
     *     limit
     */
    void requireRoom(MetadataCommand command) {
        if (!mayAddReplicas(command)
                || (command instanceof MetadataCommand.CreateTopic create
                        && create.name().equals(TopicEntry.GROUPS))) {
            return;
        }
        ControllerState state = proposer.state();
        ReplicaCensus from = new ReplicaCensus(state.image());
        if (command instanceof MetadataCommand.CreateTopic create
                && fitsAnywhere(create, from, state)) {
            return; // saves a trial of the decision, which visits every partition several times
        }
        ControllerState result = after(state, command);
        if (command instanceof MetadataCommand.DecommissionBroker leaving) {
            result =
                    after(
                            result,
                            new MetadataCommand.DrainBroker(leaving.brokerId(), Integer.MAX_VALUE));
        }
        ReplicaCensus to = new ReplicaCensus(result.image());
        requireMetadataRoom(from, to, nodeId, own);
        for (BrokerEntry broker : state.image().brokers()) {
            int id = broker.brokerId();
            Optional<ReplicaLimits> limits = reported.of(id);
            limits.ifPresent(known -> requireMetadataRoom(from, to, id, known));
            int limit = limits.orElse(own).broker();
            if (to.on(id) > Math.max(from.on(id), limit)) {
                throw refusal(
                        "broker " + id,
                        to.on(id),
                        "broker.max.replicas",
                        limit,
                        limits.isPresent() ? id : nodeId);
            }
        }
    }

    /** Returns whether a topic would fit even if every broker had a replica of each partition. */
    private boolean fitsAnywhere(
            MetadataCommand.CreateTopic topic, ReplicaCensus from, ControllerState state) {
        long partitions = Math.max(topic.partitions(), topic.assignments().size());
        long inCluster = from.inCluster() + partitions * state.image().brokers().size();
        for (BrokerEntry broker : state.image().brokers()) {
            ReplicaLimits limits = reported.of(broker.brokerId()).orElse(own);
            if (inCluster > limits.cluster()
                    || from.on(broker.brokerId()) + partitions > limits.broker()) {
                return false;
            }
        }
        return inCluster <= own.cluster();
    }

    private ControllerState after(ControllerState state, MetadataCommand command) {
        MetadataVersion next =
                new MetadataVersion(proposer.term(), state.image().version().index() + 1);
        return state.after(state.decide(command, next, state.ledger().lastTimeMs()), next);
    }

    private static void requireMetadataRoom(
            ReplicaCensus from, ReplicaCensus to, int node, ReplicaLimits limits) {
        if (to.inCluster() > Math.max(from.inCluster(), limits.cluster())) {
            throw refusal(
                    "the cluster", to.inCluster(), "cluster.max.replicas", limits.cluster(), node);
        }
    }

    private static StatusRuntimeException refusal(
            String holder, int replicas, String setting, int limit, int node) {
        return StatusTranslator.toException(
                LogFailure.of(
                                LogError.TOO_MANY_REPLICAS,
                                String.format(
                                        "%s would have %d replicas, but %s is %d on node %d. Use fewer"
                                                + " partitions, delete topics, or raise the setting, which by"
                                                + " default follows the node's heap",
                                        holder, replicas, setting, limit, node))
                        .with("setting", setting)
                        .with("limit", limit)
                        .with("node_id", node));
    }
}
