// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.v1.AddControllerRequest;
import io.taffrail.api.v1.ControllerRef;
import io.taffrail.api.v1.RemoveControllerRequest;
import io.taffrail.api.v1.TransferControllerLeadershipRequest;
import io.taffrail.controller.membership.ControllerIntroduction;
import io.taffrail.controller.membership.IntroductionClient;
import io.taffrail.controller.membership.PeerConnections;
import io.taffrail.controller.membership.QuorumChangeRules;
import io.taffrail.controller.membership.QuorumReconfiguration;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.membership.SingleControllerAddressCheck;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.DirectoryId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler of requests to add or remove a member of the group, or to transfer its leadership. Used
 * on the leader.
 */
public final class QuorumChanges {
    private static final Logger log = LoggerFactory.getLogger(QuorumChanges.class);
    private static final Duration PATIENCE = Duration.ofSeconds(5); // it may have just started

    private final Quorum quorum;
    private final Supplier<QuorumReconfiguration> group;
    private final PeerConnections connections;
    private final PortProbe probe;
    private final QuorumReport report;

    /**
     * @param group returns the changes that the member can make, once there is a member
     * @param connections connections to ask new controllers for their introduction
     * @param probe checks whether a single controller listens at its own Raft address
     */
    public QuorumChanges(
            Quorum quorum,
            Supplier<QuorumReconfiguration> group,
            PeerConnections connections,
            PortProbe probe,
            int nodeId) {
        this.quorum = quorum;
        this.group = group;
        this.connections = connections;
        this.probe = probe;
        this.report = new QuorumReport(quorum, nodeId);
    }

    CompletableFuture<ChangeQuorumResponse> add(AddControllerRequest request) {
        Optional<RaftPeerName> replaced =
                request.hasReplaces()
                        ? Optional.of(name(request.getReplaces(), "replaces"))
                        : Optional.empty();
        return newcomer(request, replaced)
                .thenCompose(added -> add(added, replaced, request.getValidateOnly()));
    }

    private CompletableFuture<ChangeQuorumResponse> add(
            QuorumVoter added, Optional<RaftPeerName> replaced, boolean dryRun) {
        QuorumChangeRules plan = plan();
        List<QuorumVoter> to = plan.add(added, replaced);
        return !dryRun && replaced.equals(Optional.of(plan.leader()))
                ? handOver(plan)
                : change(to, dryRun, "adding " + added.name());
    }

    /** Asks the new controller for its introduction, and checks that it matches the request. */
    private CompletableFuture<QuorumVoter> newcomer(
            AddControllerRequest request, Optional<RaftPeerName> replaced) {
        HostPort address = apiAddress(request, replaced);
        return IntroductionClient.askOnce(connections, address, PATIENCE)
                .handleAsync( // the check of a single controller blocks for a short time
                        (answer, failure) -> {
                            if (failure != null) {
                                throw obstacle(
                                        request.getNodeId(),
                                        LogError.CONTROLLER_UNREACHABLE,
                                        "the new controller does not answer at "
                                                + address
                                                + " ("
                                                + Status.fromThrowable(failure).getCode()
                                                + "): check that it is running");
                            }
                            return checked(request, address, answer);
                        });
    }

    private HostPort apiAddress(AddControllerRequest request, Optional<RaftPeerName> replaced) {
        if (!request.getApiAddress().isEmpty()) {
            return valid("api_address", () -> HostPort.parse(request.getApiAddress()));
        }
        return replaced.flatMap(old ->
                        group.get().peers().stream()
                                .filter(peer -> peer.name().equals(old))
                                .findFirst())
                .or(() -> member(request.getNodeId()))
                .map(QuorumVoter::apiAddress)
                .orElseThrow(() ->
                        invalid("api_address", "set the address of the new controller's API"));
    }

    private Optional<QuorumVoter> member(int nodeId) {
        return group.get().peers().stream()
                .filter(peer -> peer.name().nodeId() == nodeId)
                .findFirst();
    }

    private QuorumVoter checked(
            AddControllerRequest request, HostPort address, ControllerIntroduction newcomer) {
        RaftPeerName name = newcomer.name();
        String directoryId = request.getDirectoryId();
        boolean asNamed =
                directoryId.isEmpty() || directoryId.equals(name.directoryId().toString());
        if (name.nodeId() != request.getNodeId() || !asNamed) {
            throw refusal(
                    LogError.WRONG_CONTROLLER,
                    String.format(
                            "the controller at %s is %s, not the requested one", address, name));
        }
        boolean waits =
                newcomer.running()
                        && newcomer.written()
                                .filter(group ->
                                        group.clusterId().toString().equals(quorum.clusterId()))
                                .isPresent();
        if (!waits && newcomer.written().isPresent()) {
            throw refusal(
                    LogError.CONTROLLER_MISCONFIGURED,
                    String.format(
                            "controller %s is not waiting to join this cluster, %s: start it with"
                                    + " an empty data.dir and the list of this cluster's"
                                    + " controllers",
                            name, quorum.clusterId()));
        }
        checkAlone(newcomer);
        int featureLevel = quorum.state().image().featureLevel();
        if (newcomer.software().maxFeatureLevel() < featureLevel) {
            throw obstacle(
                    name.nodeId(),
                    LogError.NODE_TOO_OLD,
                    String.format(
                            "controller %s supports only feature level %d, but the cluster is at"
                                    + " %d: start a newer version of Taffrail on this node",
                            name, newcomer.software().maxFeatureLevel(), featureLevel));
        }
        if (!waits) {
            throw obstacle(
                    name.nodeId(),
                    LogError.CONTROLLER_NOT_READY,
                    String.format(
                            "controller %s has not found this cluster yet: its list of controllers is %s."
                                    + " If these addresses are right, try again in a few seconds",
                            name, newcomer.controllers()));
        }
        HostPort raft =
                request.getRaftAddress().isEmpty()
                        ? newcomer.self().raftAddress()
                        : valid("raft_address", () -> HostPort.parse(request.getRaftAddress()));
        if (probe.isGone(raft)) { // before Raft gets the address, which it would keep
            throw obstacle(
                    name.nodeId(),
                    LogError.CONTROLLER_UNREACHABLE,
                    "controller %s refuses connections at the Raft address %s: check the address and its raft.listen"
                            .formatted(name, raft));
        }
        return new QuorumVoter(name, raft, address);
    }

    /** Checks that a new member can reach this one, if it is the only one so far. */
    private void checkAlone(ControllerIntroduction newcomer) {
        List<QuorumVoter> peers = group.get().peers();
        if (peers.size() != 1) {
            return;
        }
        QuorumVoter alone = peers.get(0);
        SingleControllerAddressCheck.obstacle(alone, newcomer)
                .ifPresent(why -> {
                    throw refusal(LogError.CONTROLLER_MISCONFIGURED, why);
                });
        if (probe.isGone(alone.raftAddress())) {
            throw refusal(
                    LogError.CONTROLLER_MISCONFIGURED,
                    SingleControllerAddressCheck.notListening(alone));
        }
    }

    CompletableFuture<ChangeQuorumResponse> remove(RemoveControllerRequest request) {
        RaftPeerName removed = name(request.getController(), "controller");
        QuorumChangeRules plan = plan();
        List<QuorumVoter> to = plan.remove(removed);
        if (!request.getValidateOnly() && removed.equals(plan.leader())) {
            return handOver(plan);
        }
        return change(to, request.getValidateOnly(), "removing " + removed);
    }

    /**
     * Transfers leadership, because a leader does not remove itself. The client then asks the next
     * leader, which does.
     */
    private CompletableFuture<ChangeQuorumResponse> handOver(QuorumChangeRules plan) {
        RaftPeerName successor = plan.successor(Optional.empty());
        log.info(
                "removing controller {}: transferring leadership to {} first",
                plan.leader(),
                successor);
        long term = quorum.term();
        return group.get()
                .transferTo(successor)
                .handle((done, failure) -> {
                    throw failure == null
                            ? ControllerCallErrors.notController(quorum)
                            : unlessLost(failure, term);
                });
    }

    /** Makes another controller the active one. Throws if none can take over. */
    public CompletableFuture<ChangeQuorumResponse> transfer(
            TransferControllerLeadershipRequest request) {
        Optional<Integer> nodeId =
                request.hasNodeId() ? Optional.of(request.getNodeId()) : Optional.empty();
        QuorumChangeRules plan = plan();
        if (nodeId.filter(id -> id == plan.leader().nodeId()).isPresent()) {
            return CompletableFuture.completedFuture(response(plan.leader().nodeId()));
        }
        RaftPeerName successor = plan.successor(nodeId);
        if (request.getValidateOnly()) {
            return CompletableFuture.completedFuture(response(successor.nodeId()));
        }
        log.info("transferring leadership to {}", successor);
        long term = quorum.term();
        return group.get()
                .transferTo(successor)
                .handle((done, failure) -> {
                    if (failure == null) {
                        return response(successor.nodeId());
                    }
                    throw unlessLost(failure, term);
                });
    }

    /**
     * Returns the error for a failed transfer. If the leader appends an entry just then, the
     * successor loses its election, and this member its leadership. The client then has to ask the
     * leader that is elected next.
     */
    private RuntimeException unlessLost(Throwable failure, long term) {
        return quorum.isLeader() && quorum.term() == term
                ? new CompletionException(failure)
                : ControllerCallErrors.notController(quorum);
    }

    private CompletableFuture<ChangeQuorumResponse> change(
            List<QuorumVoter> to, boolean dryRun, String what) {
        List<QuorumVoter> from = group.get().peers();
        if (dryRun || from.equals(to)) {
            return CompletableFuture.completedFuture(response(plan().leader().nodeId()));
        }
        log.info("{}: changing the controllers' group to {}", what, to);
        return group.get()
                .change(from.stream().map(QuorumVoter::name).toList(), to)
                .thenApply(done -> response(plan().leader().nodeId()));
    }

    private QuorumChangeRules plan() {
        return new QuorumChangeRules(group.get().peers(), quorum.members(), quorum.commitIndex());
    }

    private ChangeQuorumResponse response(int leaderId) {
        return ChangeQuorumResponse.newBuilder()
                .addAllPeers(report.describe().getPeersList())
                .setLeaderId(leaderId)
                .setTerm(quorum.term())
                .build();
    }

    private static RaftPeerName name(ControllerRef controller, String field) {
        return valid(
                field,
                () ->
                        new RaftPeerName(
                                controller.getNodeId(),
                                DirectoryId.parse(controller.getDirectoryId())));
    }

    private static <T> T valid(String field, Supplier<T> reader) {
        try {
            return reader.get();
        } catch (IllegalArgumentException e) {
            throw invalid(field, e.getMessage());
        }
    }

    private static StatusRuntimeException invalid(String field, String message) {
        return StatusTranslator.toException(LogFailure.invalidArgument(field, message));
    }

    private static StatusRuntimeException obstacle(int nodeId, LogError reason, String message) {
        return StatusTranslator.toException(
                LogFailure.of(reason, message).with("node_ids", nodeId));
    }

    private static StatusRuntimeException refusal(LogError reason, String message) {
        return StatusTranslator.toException(LogFailure.of(reason, message));
    }
}
