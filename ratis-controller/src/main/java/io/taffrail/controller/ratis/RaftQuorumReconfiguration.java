// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.membership.QuorumChangeException;
import io.taffrail.controller.membership.QuorumReconfiguration;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.NotActiveException;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.Futures;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.server.RaftServer;

/**
 * Changes the members or the leader of the controllers' quorum, by requests to the Ratis server in
 * this process.
 */
final class RaftQuorumReconfiguration implements QuorumReconfiguration {
    private final RaftServer server;
    private final Supplier<Collection<RaftPeer>> current;
    private final RaftCalls calls;
    private final Map<RaftPeerName, HostPort> tried = new ConcurrentHashMap<>();

    /**
     * @param current returns the present members with their present addresses
     */
    RaftQuorumReconfiguration(
            RaftServer server, Supplier<Collection<RaftPeer>> current, RaftCalls calls) {
        this.server = server;
        this.current = current;
        this.calls = calls;
    }

    @Override
    public List<QuorumVoter> peers() {
        return current.get().stream()
                .map(peer ->
                        new QuorumVoter(
                                RaftPeerName.parse(peer.getId().toString()),
                                HostPort.parse(peer.getAddress()),
                                HostPort.parse(peer.getClientAddress())))
                .toList();
    }

    @Override
    public CompletableFuture<Void> change(List<RaftPeerName> from, List<QuorumVoter> to) {
        for (QuorumVoter peer : to) {
            if (!from.contains(peer.name())) {
                HostPort first = tried.computeIfAbsent(peer.name(), name -> peer.raftAddress());
                if (!first.equals(peer.raftAddress())) {
                    return CompletableFuture.failedFuture(triedBefore(peer.name(), first));
                }
            }
        }
        List<RaftPeer> expected = from.stream().map(RaftQuorumReconfiguration::named).toList();
        List<RaftPeer> wanted = to.stream().map(RaftStart::peer).toList();
        try {
            return done(server.setConfigurationAsync(calls.compareAndSet(expected, wanted)));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(failure(e));
        }
    }

    /**
     * Returns the refusal of a corrected address. Ratis calls a peer's first one until it stops.
     */
    private static QuorumChangeException triedBefore(RaftPeerName name, HostPort first) {
        return new QuorumChangeException(
                LogError.QUORUM_CHANGE_FAILED,
                ("an earlier attempt gave controller %s the Raft address %s, which the active controller keeps:"
                                + " restart the active controller, then try again")
                        .formatted(name, first),
                null);
    }

    /** Returns a peer for comparisons, which use only its id. */
    private static RaftPeer named(RaftPeerName name) {
        return RaftPeer.newBuilder().setId(name.toString()).build();
    }

    @Override
    public CompletableFuture<Void> transferTo(RaftPeerName name) {
        return transfer(calls.transfer(RaftPeerId.valueOf(name.toString())));
    }

    @Override
    public CompletableFuture<Void> stepDown() {
        return transfer(calls.stepDown());
    }

    private CompletableFuture<Void> transfer(TransferLeadershipRequest request) {
        try {
            return done(server.transferLeadershipAsync(request));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(failure(e));
        }
    }

    private static CompletableFuture<Void> done(CompletableFuture<RaftClientReply> replies) {
        return replies.handle((reply, failure) -> {
            if (failure != null) {
                throw new CompletionException(failure(failure));
            }
            if (!reply.isSuccess()) {
                throw new CompletionException(failure(reply.getException()));
            }
            return null;
        });
    }

    private static Exception failure(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof NotLeaderException
                || cause instanceof LeaderNotReadyException
                || cause instanceof LeaderSteppingDownException
                || cause instanceof ServerNotReadyException) {
            return new NotActiveException(
                    "this controller has not made the change: " + cause, cause);
        }
        if (cause instanceof ReconfigurationInProgressException) {
            return new QuorumChangeException(
                    LogError.QUORUM_CHANGE_FAILED,
                    "another change of the controllers' group is in progress: try again later",
                    cause);
        }
        if (cause instanceof ReconfigurationTimeoutException) {
            return new QuorumChangeException(
                    LogError.CONTROLLER_UNREACHABLE,
                    "the new controller does not answer at its Raft address, or does not catch up:"
                            + " nothing was changed",
                    cause);
        }
        if (cause instanceof TransferLeadershipException) {
            return new QuorumChangeException(
                    LogError.QUORUM_CHANGE_FAILED,
                    "leadership was not transferred to the chosen controller; try again: "
                            + cause.getMessage(),
                    cause);
        }
        return new QuorumChangeException(
                LogError.QUORUM_CHANGE_FAILED, String.valueOf(cause.getMessage()), cause);
    }
}
