// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.ControllerHost;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.RaftTls;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumFormation.Stage;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.QuorumEvents;
import io.taffrail.controller.quorum.RaftPeerName;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;

/**
 * Builds and starts this controller's Ratis server from its stored {@link QuorumFormation}. It
 * first refuses a folder that has lost the end of its log or the list of its members.
 */
public final class RaftStart {
    private final ControllerSettings settings;
    private final RaftDirectory directory;
    private final QuorumEvents events;
    private final ControllerHost home;
    private final FormatFence fence;
    private final RaftFolders.Disk disk;

    public RaftStart(
            ControllerSettings settings,
            RaftDirectory directory,
            QuorumEvents events,
            ControllerHost home) {
        this(settings, directory, events, home, RaftFolders.Disk.REAL);
    }

    /**
     * @param disk forces Raft's folders, so that the names in them are durable
     */
    RaftStart(
            ControllerSettings settings,
            RaftDirectory directory,
            QuorumEvents events,
            ControllerHost home,
            RaftFolders.Disk disk) {
        this.home = home;
        this.fence = new FormatFence(home);
        this.settings = settings;
        this.directory = directory;
        this.events = events;
        this.disk = disk;
    }

    /**
     * Starts this node's member. It may neither lead nor follow yet when this method returns.
     *
     * @param formation formation that is stored already (P5)
     * @param known members of the group with their present addresses, as far as they answered.
     *     Ratis keeps the first address of a member that it gets. A new member needs the present
     *     ones, because the log that it copies may begin with addresses from a time when the group
     *     had one member
     * @throws ControllerStartException if its files are damaged, missing or belong to another
     *     controller
     */
    public RaftMember start(
            QuorumFormation formation, Collection<QuorumVoter> known, Optional<RaftTls> tls)
            throws ControllerStartException {
        Path group = directory.path().resolve(formation.clusterId().toString());
        requireAppliedEntries(group);
        if (formation.stage() == Stage.FORMED && !formation.peers().isEmpty()) {
            requireMembers(group);
        }
        home.makeRoom(0);
        ControllerStateMachine machine =
                new ControllerStateMachine(
                        events,
                        new RaftFolders(disk),
                        home::makeRoom,
                        () -> writeFormed(formation));
        MajorityCheck majority = new MajorityCheck();
        RaftServer server = null;
        try {
            server = build(formation, machine, majority, tls);
            server.getServerRpc().addRaftPeers(known.stream().map(RaftStart::peer).toList());
            server.start();
            return new RaftMember(
                    settings.raftListen(),
                    peer(present(formation.self())),
                    server,
                    server.getDivision(groupId(formation)),
                    machine,
                    majority,
                    fence);
        } catch (IOException | RuntimeException e) {
            machine.expectClose();
            closeQuietly(server);
            throw refused(e);
        }
    }

    /** Refuses a log that has lost its end. Ratis would continue it, and use its indexes again. */
    private void requireAppliedEntries(Path group) throws ControllerStartException {
        long applied;
        long last;
        try {
            applied = AppliedIndex.read(group);
            last = applied < 0 ? applied : StoppedControllerState.lastIndex(group);
        } catch (IOException | IllegalStateException e) {
            throw refused(e);
        }
        if (last < applied) {
            throw new ControllerStartException(
                    ("the controllers' log in %s has lost its end: its last entry is %d, but this controller has"
                                    + " applied entry %d. If other controllers have the state, replace this controller by a newly"
                                    + " formatted node. Otherwise restore the folder from a backup of this disk, or continue with"
                                    + " 'taffrail recovery', which finds the topics in the brokers' logs")
                            .formatted(group, last, applied));
        }
    }

    /**
     * Refuses a folder that no longer names the members. Ratis would take those that formed the
     * group, so a controller that began alone would elect itself beside the others.
     */
    private void requireMembers(Path group) throws ControllerStartException {
        try {
            if (StoppedControllerState.hasLostMembers(group)) {
                throw new ControllerStartException(
                        ("the file %s in %s, which names the controllers, is missing or damaged."
                                        + " If other controllers have the state, replace this controller by a newly formatted node."
                                        + " Otherwise restore the file from a backup, or continue with 'taffrail recovery'")
                                .formatted(RaftDirectory.CONFIGURATION, group.resolve("current")));
            }
        } catch (IOException | IllegalStateException e) {
            throw refused(e);
        }
    }

    /** Stores that the group is formed. From now on Raft's log must exist. */
    private void writeFormed(QuorumFormation formation) throws IOException {
        if (formation.stage() == Stage.FORMING) {
            directory.store(formation.as(Stage.FORMED));
        }
    }

    private RaftServer build(
            QuorumFormation formation,
            ControllerStateMachine machine,
            MajorityCheck majority,
            Optional<RaftTls> tls)
            throws IOException {
        RaftProperties properties = RaftSettings.of(settings);
        Parameters parameters = parameters(formation.self(), machine, tls);
        ObservedGrpc.use(properties, parameters, majority, fence, tls);
        return RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(formation.self().toString()))
                .setGroup(RaftGroup.valueOf(groupId(formation), peers(formation)))
                .setProperties(properties)
                .setParameters(parameters)
                .setStateMachineRegistry(groupId -> machine)
                .setOption(RaftStorage.StartupOption.RECOVER) // the default would format
                .build();
    }

    private Parameters parameters(
            RaftPeerName self, ControllerStateMachine machine, Optional<RaftTls> tls) {
        Parameters parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> {
                    if (tls.isPresent()) {
                        builder.protocolNegotiator(new RaftNegotiator(tls.get()));
                    }
                    return builder.intercept(new DurableVotes(machine::forceVote))
                            .intercept(new SnapshotMemberFilter(machine::division))
                            .intercept(new RaftDiskSpaceInterceptor(home::makeRoom))
                            .intercept(new AddresseeCheck(self, fence));
                });
        return parameters;
    }

    /**
     * Returns the members that formed the group. Raft uses them until there is a configuration in
     * the log. A member that was added later knows no others until a leader contacts it.
     */
    private List<RaftPeer> peers(QuorumFormation formation) {
        if (formation.peers().size() == 1) {
            return List.of(peer(present(formation.self())));
        }
        return formation.peers().stream().map(this::asListed).map(RaftStart::peer).toList();
    }

    /**
     * Returns the peer with its present addresses if it is the only controller, because that one
     * may change its addresses.
     */
    private QuorumVoter asListed(QuorumVoter peer) {
        return settings.peers().size() == 1 && peer.name().nodeId() == settings.nodeId()
                ? present(peer.name())
                : peer;
    }

    private QuorumVoter present(RaftPeerName self) {
        return new QuorumVoter(self, settings.self().raftAddress(), settings.self().apiAddress());
    }

    /** Returns the peer in Ratis's form. The API address is what Ratis calls the client address. */
    static RaftPeer peer(QuorumVoter peer) {
        return RaftPeer.newBuilder()
                .setId(peer.name().toString())
                .setAddress(peer.raftAddress().toString())
                .setClientAddress(peer.apiAddress().toString())
                .build();
    }

    private static RaftGroupId groupId(QuorumFormation formation) {
        return RaftGroupId.valueOf(formation.clusterId());
    }

    private ControllerStartException refused(Exception e) {
        Throwable cause = e;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return new ControllerStartException(
                "the controller cannot start with the folder "
                        + directory.path()
                        + " and the address "
                        + settings.raftListen()
                        + ": "
                        + why(cause),
                e);
    }

    private static String why(Throwable cause) {
        if (cause instanceof OverlappingFileLockException
                || String.valueOf(cause.getMessage()).contains("already locked")) {
            return "another process uses that folder. Stop it, or give each node its own data.dir.";
        }
        if (cause instanceof BindException) {
            return "this node cannot listen on the address ("
                    + cause.getMessage()
                    + "). Free the port, or set another raft.listen.";
        }
        return (cause.getMessage() == null ? cause : cause.getMessage())
                + ". If a file is damaged, restore it from a backup of this disk. If other"
                + " controllers have the state, replace this controller by a newly formatted node"
                + " instead.";
    }

    private static void closeQuietly(RaftServer server) {
        if (server == null) {
            return;
        }
        try {
            server.close();
        } catch (IOException e) {
            // Ignore it: the caller reports why the start failed.
        }
    }
}
