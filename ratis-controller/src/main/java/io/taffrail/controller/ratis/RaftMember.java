// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.QuorumConfiguration;
import io.taffrail.controller.membership.QuorumReconfiguration;
import io.taffrail.controller.membership.QuorumReconnectWatch;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.CommandTooLargeException;
import io.taffrail.controller.quorum.NotActiveException;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.Futures;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's member of the controllers' Raft group. Thread-safe. */
public final class RaftMember implements Quorum, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);
    private static final String ELECTION_THREAD = "-LeaderElection";

    /**
     * Number of checks in a row that must find no election. A candidate without a thread is normal
     * for a moment, which lasts seconds on a machine without free CPU time.
     */
    private static final int CHECKS_WITHOUT_ELECTION = 15;

    private final HostPort listen;
    private final RaftPeer self;
    private final RaftServer server;
    private final RaftServer.Division division;
    private final ControllerStateMachine machine;
    private final MajorityCheck majority;
    private final FormatFence fence;
    private final RaftCalls calls;
    private final QuorumReconfiguration changes;
    private int endedChecks; // in a row; only the thread that calls checkAlive

    /**
     * @param self this member with its present addresses
     */
    RaftMember(
            HostPort listen,
            RaftPeer self,
            RaftServer server,
            RaftServer.Division division,
            ControllerStateMachine machine,
            MajorityCheck majority,
            FormatFence fence) {
        this.listen = listen;
        this.self = self;
        this.server = server;
        this.division = division;
        this.machine = machine;
        this.majority = majority;
        this.fence = fence;
        this.calls = new RaftCalls(server.getId(), division.getMemberId().getGroupId());
        this.changes = new RaftQuorumReconfiguration(server, this::currentPeers, calls);
        machine.askWhetherExcluded(this::excluded);
    }

    /**
     * Returns whether the newest configuration, committed or not, excludes this member. If so, it
     * does nothing after a restart until a leader contacts it.
     */
    public boolean excluded() {
        Collection<RaftPeer> current = division.getRaftConf().getCurrentPeers();
        return !current.isEmpty()
                && current.stream().noneMatch(peer -> peer.getId().equals(server.getId()));
    }

    /**
     * Returns whether this member runs, and the newest configuration that it knows is about to
     * remove it.
     */
    public boolean isBeingRemoved() {
        return info().isAlive() && isMember() && excluded();
    }

    /** Reports that the group continues without this member. Only the first report counts. */
    public void leave() {
        machine.leave();
    }

    /**
     * Returns whether this member belongs to the group, as far as it knows. If not, it waits until
     * the group adds it.
     */
    public boolean isMember() {
        return division.getRaftConf().getPeer(server.getId()) != null;
    }

    @Override
    public String clusterId() {
        return division.getMemberId().getGroupId().getUuid().toString();
    }

    @Override
    public ControllerState state() {
        return machine.state();
    }

    @Override
    public long term() {
        return info().getCurrentTerm();
    }

    @Override
    public boolean isLeader() {
        return info().isLeaderReady();
    }

    /** Returns this member's role by its name in Ratis, such as {@code FOLLOWER}. */
    public String role() {
        return info().getCurrentRole().name();
    }

    /**
     * Reports that this member cannot continue, because Ratis does not always do so. Must be called
     * regularly, by one thread. Reports only a problem that it finds several times in a row.
     */
    public void checkAlive() {
        if (!info().isAlive() || server.getLifeCycleState().isClosingOrClosed()) {
            endedChecks++;
            if (endedChecks > 1) {
                machine.die("Raft has stopped this controller: " + info().getLifeCycleState());
            }
        } else if (info().isCandidate() && !isElectionRunning()) {
            endedChecks++;
            if (endedChecks >= CHECKS_WITHOUT_ELECTION) {
                machine.die(
                        "Raft stopped an election after an error and will not start another one."
                                + " Look for the error in the log above, such as a full disk or too"
                                + " many open files");
            }
        } else {
            endedChecks = 0;
        }
    }

    /**
     * Returns whether a candidate still tries to be elected. Ratis ends the thread that does so at
     * the first error, for example when its vote cannot be written, and starts no other one.
     */
    private boolean isElectionRunning() {
        ThreadGroup group = division.getThreadGroup();
        Thread[] threads = new Thread[group.activeCount() + 10];
        int count = group.enumerate(threads);
        return count == threads.length // the array may be too small for all of them
                || Arrays.stream(threads, 0, count)
                        .anyMatch(thread -> thread.getName().contains(ELECTION_THREAD));
    }

    @Override
    public OptionalInt leaderNodeId() {
        RaftPeerId leader = info().getLeaderId();
        return leader == null
                ? OptionalInt.empty()
                : OptionalInt.of(RaftPeerName.parse(leader.toString()).nodeId());
    }

    /**
     * Returns whether there is a leader, as far as this member knows. If this member was elected
     * but cannot commit anything, it does not count as leader.
     */
    public boolean hasLeader() {
        return info().isLeader() ? isLeader() : info().getLeaderId() != null;
    }

    /** Returns the role that decides whether this member uses connections to the others. */
    public QuorumReconnectWatch.Role connectionRole() {
        if (info().isLeader()) {
            return QuorumReconnectWatch.Role.LEADER;
        }
        return hasLeader()
                ? QuorumReconnectWatch.Role.FOLLOWER
                : QuorumReconnectWatch.Role.WITHOUT_LEADER;
    }

    /**
     * Closes the connections to the other members. The next request opens new ones. Blocks for some
     * seconds if requests are in progress.
     */
    public void dropConnections() {
        var connections = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
        for (RaftPeer peer : division.getRaftConf().getAllPeers()) {
            if (!info().isLeader()) { // it may have been elected meanwhile
                connections.resetProxy(peer.getId());
            }
        }
    }

    /**
     * Returns the voting members. The addresses of a single controller may have changed since they
     * were written to the log, so its present addresses count.
     */
    private Collection<RaftPeer> currentPeers() {
        Collection<RaftPeer> current = division.getRaftConf().getCurrentPeers();
        return isAlone(current) ? List.of(self) : current;
    }

    private boolean isAlone(Collection<RaftPeer> peers) {
        return peers.size() == 1 && peers.iterator().next().getId().equals(self.getId());
    }

    @Override
    public Optional<HostPort> apiAddress(int nodeId) {
        Collection<RaftPeer> known = division.getRaftConf().getAllPeers();
        return (isAlone(known) ? List.of(self) : known)
                .stream()
                        .filter(peer -> name(peer).nodeId() == nodeId)
                        .flatMap(peer -> apiAddress(peer).stream())
                        .findFirst();
    }

    private static RaftPeerName name(RaftPeer peer) {
        return RaftPeerName.parse(peer.getId().toString());
    }

    private static Optional<HostPort> apiAddress(RaftPeer peer) {
        return Optional.ofNullable(peer.getClientAddress())
                .filter(address -> !address.isEmpty())
                .map(HostPort::parse);
    }

    @Override
    public SortedMap<Integer, HostPort> apiAddresses() {
        SortedMap<Integer, HostPort> addresses = new TreeMap<>();
        for (RaftPeer peer : currentPeers()) {
            apiAddress(peer).ifPresent(address -> addresses.put(name(peer).nodeId(), address));
        }
        return addresses;
    }

    @Override
    public long commitIndex() {
        return division.getRaftLog().getLastCommittedIndex();
    }

    @Override
    public long lastLogIndex() {
        return division.getRaftLog().getNextIndex() - 1;
    }

    @Override
    public OptionalLong snapshotIndex() {
        SnapshotInfo snapshot = machine.getLatestSnapshot();
        return snapshot == null ? OptionalLong.empty() : OptionalLong.of(snapshot.getIndex());
    }

    @Override
    public int memberCount() {
        return division.getRaftConf().getCurrentPeers().size();
    }

    /** Returns the newest configuration in this member's log. */
    public QuorumConfiguration configuration() {
        RaftConfiguration newest = division.getRaftConf();
        return new QuorumConfiguration(
                newest.getLogEntryIndex(),
                newest.getAllPeers().stream().map(RaftMember::name).toList());
    }

    @Override
    public List<QuorumMember> members() {
        List<QuorumMember> members = new ArrayList<>();
        members.add(member(server.getId(), address(), lastLogIndex(), OptionalLong.empty()));
        long[] matchIndices = info().getFollowerMatchIndices();
        if (matchIndices == null) { // it does not lead
            return members;
        }
        List<ServerRpcProto> followers =
                info().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        for (int i = 0; i < Math.min(followers.size(), matchIndices.length); i++) {
            ServerRpcProto follower = followers.get(i);
            members.add(
                    member(
                            RaftPeerId.valueOf(follower.getId().getId()),
                            follower.getId().getAddress(),
                            matchIndices[i],
                            OptionalLong.of(follower.getLastRpcElapsedTimeMs())));
        }
        return members;
    }

    private QuorumMember member(
            RaftPeerId id, String raftAddress, long matchIndex, OptionalLong sinceContactMs) {
        RaftPeerName name = RaftPeerName.parse(id.toString());
        return new QuorumMember(
                name,
                raftAddress,
                apiAddress(name.nodeId()).map(HostPort::toString).orElse(""),
                division.getRaftConf().getPeer(id) != null,
                matchIndex,
                sinceContactMs);
    }

    /**
     * Returns this member's address as the group knows it, or where it listens if the group knows
     * no port.
     */
    private String address() {
        return currentPeers().stream()
                .filter(peer -> peer.getId().equals(self.getId()))
                .map(RaftPeer::getAddress)
                .filter(address -> !address.endsWith(":0"))
                .findFirst()
                .orElseGet(() ->
                        listen.withPort(server.getServerRpc().getInetSocketAddress().getPort())
                                .toString());
    }

    private DivisionInfo info() {
        return division.getInfo();
    }

    @Override
    public int format() {
        return fence.format();
    }

    @Override
    public CompletableFuture<AppliedCommand> submit(MetadataCommand command, long timeMs) {
        Optional<String> obstacle =
                command instanceof MetadataCommand.Migrate
                        ? fence.prepareMigration(state().image())
                        : Optional.empty();
        if (obstacle.isPresent()) {
            machine.die(obstacle.get());
            return CompletableFuture.failedFuture(new NotActiveException(obstacle.get(), null));
        }
        return submit(CommandCodec.encode(command, timeMs).asReadOnlyByteBuffer());
    }

    @Override
    public CompletableFuture<?> proveMajority(long timeMs) {
        long term = term();
        return majority.ask(accepted -> isLeader() && term() == term && isMajority(accepted));
    }

    /**
     * Returns whether the followers that accepted are enough. While the group changes, a leader
     * needs a majority of both the old and the new members.
     */
    private boolean isMajority(Set<RaftPeerId> accepted) {
        RaftConfiguration newest = division.getRaftConf();
        return Stream.of(newest.getCurrentPeers(), newest.getPreviousPeers())
                .filter(peers -> !peers.isEmpty())
                .map(peers -> peers.stream().map(RaftPeer::getId).toList())
                .allMatch(peers -> MajorityCheck.isMajority(peers, server.getId(), accepted));
    }

    /**
     * Submits an encoded command. Checks its size first, because a leader that gets too much data
     * loses its leadership in Ratis.
     */
    CompletableFuture<AppliedCommand> submit(ByteBuffer entry) {
        if (entry.remaining() > RaftSettings.MAX_COMMAND_BYTES) {
            return CompletableFuture.failedFuture(
                    new CommandTooLargeException(
                            entry.remaining(), RaftSettings.MAX_COMMAND_BYTES));
        }
        RaftClientRequest request =
                calls.write(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)));
        try {
            return server.submitClientRequestAsync(request)
                    .handle((reply, failure) -> {
                        if (failure != null) {
                            throw notCommitted(failure);
                        }
                        return applied(reply);
                    });
        } catch (IOException e) {
            return CompletableFuture.failedFuture(new NotActiveException(e.toString(), e));
        }
    }

    private static AppliedCommand applied(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw notCommitted(reply.getException());
        }
        if (reply.getMessage() instanceof AppliedMessage message) {
            return message.applied();
        }
        throw new IllegalStateException(
                "the command was committed but could not be applied; see the controller's log");
    }

    private static CompletionException notCommitted(Throwable failure) {
        Throwable cause = Futures.causeOf(failure);
        if (cause instanceof StateMachineException) { // another leader would refuse it too
            return new CompletionException(
                    new IllegalStateException("Raft refused this command: " + cause, cause));
        }
        return new CompletionException(
                new NotActiveException(
                        "this controller has not committed the command: " + cause, cause));
    }

    /** Returns the changes of the group that this member can make while it leads. */
    public QuorumReconfiguration changes() {
        return changes;
    }

    @Override
    public void close() {
        machine.expectClose();
        try {
            server.close();
        } catch (IOException e) {
            LOG.warn("Raft did not stop cleanly", e);
        }
    }
}
