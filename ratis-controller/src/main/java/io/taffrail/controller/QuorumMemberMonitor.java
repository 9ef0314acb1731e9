// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.CommitStallWatch;
import io.taffrail.controller.membership.FollowerContactWatch;
import io.taffrail.controller.membership.FollowerStallWatch;
import io.taffrail.controller.membership.QuorumChangeRules;
import io.taffrail.controller.membership.QuorumLeaderWatch;
import io.taffrail.controller.membership.QuorumReconnectWatch;
import io.taffrail.controller.membership.QuorumRemovalCheck;
import io.taffrail.controller.membership.SuccessorClusterCheck;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.RaftMember;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks this node's member of the controllers' quorum periodically: whether it is alive, and
 * whether it has caught up since its start. On the leader, it also checks whether a follower or the
 * whole log makes no progress. Runs on the controller's thread, except {@link #caughtUp} and {@link
 * #leaderless}.
 */
final class QuorumMemberMonitor implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumMemberMonitor.class);

    private static final int IDLE_PATIENCES = 6; // about half a minute with the usual timeouts
    private static final long SILENT_MS = 1_000;
    private static final Duration MIN_LEADER_PATIENCE = Duration.ofSeconds(5);

    private final RaftMember member;
    private final QuorumRemovalCheck removal;
    private final SuccessorClusterCheck successors;
    private final Clock clock;
    private final Consumer<List<QuorumMember>> onMembers;
    private final FollowerStallWatch watch = new FollowerStallWatch();
    private final FollowerContactWatch contacts = new FollowerContactWatch();
    private final CommitStallWatch commits;
    private final QuorumLeaderWatch leaders;
    private final QuorumReconnectWatch connections;
    private final Executor blocking;
    private final long idleAtMost;
    private CompletableFuture<Void> dropping = CompletableFuture.completedFuture(null);
    private long lastIndex = -1;
    private long idleSince;
    private OptionalLong target = OptionalLong.empty();
    private volatile boolean caughtUp;

    /**
     * @param blocking executor for tasks that block
     * @param patience maximum time that a leader may commit nothing, and that an election may take
     * @param onMembers receives the members as this one sees them; an empty list if it does not
     *     lead
     */
    QuorumMemberMonitor(
            RaftMember member,
            QuorumRemovalCheck removal,
            SuccessorClusterCheck successors,
            Clock clock,
            Executor blocking,
            Duration patience,
            Consumer<List<QuorumMember>> onMembers) {
        this.member = member;
        this.removal = removal;
        this.successors = successors;
        this.clock = clock;
        this.blocking = blocking;
        this.connections = new QuorumReconnectWatch(clock.nanoTime());
        this.commits = new CommitStallWatch(patience);
        this.idleAtMost = patience.multipliedBy(IDLE_PATIENCES).toNanos();
        Duration leaderPatience =
                patience.compareTo(MIN_LEADER_PATIENCE) < 0 ? MIN_LEADER_PATIENCE : patience;
        this.leaders = new QuorumLeaderWatch(leaderPatience, clock.nanoTime());
        this.onMembers = onMembers;
    }

    /**
     * Returns whether this member has applied everything that was committed when it first knew a
     * leader, and at least one entry. Without an entry its vote does not count once others have
     * committed something (P5).
     */
    boolean caughtUp() {
        return caughtUp;
    }

    /** Returns whether this member has not known a leader for longer than an election takes. */
    boolean leaderless() {
        return leaders.missing();
    }

    @Override
    public void run() {
        try {
            member.checkAlive();
            lookWhetherRemoved();
            lookForASuccessor();
            lookWhetherCaughtUp();
            lookForALeader();
            lookAtTheConnections();
            lookAtTheGroup();
        } catch (RuntimeException | Error e) {
            LOG.error(
                    "the periodic check of the controllers' group failed; it will be repeated", e);
        }
    }

    private void lookWhetherRemoved() {
        if (member.isBeingRemoved()) {
            removal.look(member.configuration(), member.apiAddresses().values(), 1);
        } else if (leaders.missing()) {
            // A single member may have a configuration that was never committed.
            Collection<HostPort> all = member.apiAddresses().values();
            removal.look(member.configuration(), all, all.size() / 2 + 1);
        }
    }

    /**
     * Asks the members that may belong to a recovered cluster by now: all others while there is no
     * leader, and on the leader those that do not answer it.
     */
    private void lookForASuccessor() {
        if (!member.isLeader() && member.hasLeader()) {
            return;
        }
        Map<Integer, HostPort> others = new TreeMap<>(member.apiAddresses());
        for (QuorumMember each : member.members()) { // only this member, unless it leads
            if (each.sinceContactMs().orElse(0) < SILENT_MS) {
                others.remove(each.name().nodeId());
            }
        }
        successors.look(others.values(), clock.nanoTime());
    }

    private void lookForALeader() {
        boolean fine = member.hasLeader() || !member.isMember();
        leaders.look(fine, clock.nanoTime()).ifPresent(LOG::warn);
    }

    private void lookAtTheConnections() {
        if (dropping.isDone()
                && connections.look(member.connectionRole(), member.term(), clock.nanoTime())) {
            dropping = CompletableFuture.runAsync(member::dropConnections, blocking);
            whenDone(dropping, "the connections to the other controllers could not be closed");
        }
    }

    private void lookWhetherCaughtUp() {
        if (caughtUp || member.leaderNodeId().isEmpty()) {
            return;
        }
        if (target.isEmpty()) {
            target = OptionalLong.of(member.commitIndex());
        }
        MetadataVersion applied = member.state().image().version();
        caughtUp = !applied.equals(MetadataVersion.NONE) && applied.index() >= target.getAsLong();
    }

    private void lookAtTheGroup() {
        if (!member.isLeader()) {
            watch.reset();
            contacts.reset();
            commits.reset();
            onMembers.accept(List.of());
            return;
        }
        List<QuorumMember> members = member.members();
        onMembers.accept(members);
        contacts.look(members).forEach(LOG::warn);
        if (commits.standsStill(member.commitIndex(), member.lastLogIndex(), clock.nanoTime())) {
            commits.reset();
            stepDown();
            return;
        }
        tryTheLog(members.size());
        Optional<RaftPeerName> stuck = watch.look(members, member.commitIndex(), clock.nanoTime());
        if (stuck.isPresent()) {
            watch.reset();
            handOver(stuck.get(), members);
        }
    }

    /**
     * Appends an entry to a log that has been idle for long. Only this reveals a disk that hangs,
     * or a follower that accepts heartbeats but no entries. If the problem is found now, it delays
     * no request.
     */
    private void tryTheLog(int members) {
        long now = clock.nanoTime();
        if (member.lastLogIndex() != lastIndex) {
            lastIndex = member.lastLogIndex();
            idleSince = now;
        } else if (members > 1 && now - idleSince >= idleAtMost) {
            idleSince = now;
            whenDone(
                    member.submit(new MetadataCommand.ProveMajority(), clock.wallMs()),
                    "a test entry was not committed to the controllers' log");
        }
    }

    /**
     * Ends this member's leadership and lets the others elect. A transfer would need messages that
     * may not get through.
     */
    private void stepDown() {
        LOG.warn(
                "this controller leads but cannot commit entries after {}; stepping down so that"
                        + " another controller can be elected",
                member.commitIndex());
        whenDone(member.changes().stepDown(), "this controller could not step down");
    }

    private static void whenDone(CompletableFuture<?> change, String elseSay) {
        var _ =
                change.whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.warn(elseSay, failure);
                    }
                });
    }

    /**
     * Transfers leadership. This leader's sender to the follower may hang forever, and another
     * leader uses a new one.
     */
    private void handOver(RaftPeerName stuck, List<QuorumMember> members) {
        QuorumChangeRules plan =
                new QuorumChangeRules(member.changes().peers(), members, member.commitIndex());
        RaftPeerName successor = plan.successor(Optional.empty());
        LOG.warn(
                "controller {} is reachable but has received no entries for a minute; transferring"
                        + " leadership to {}",
                stuck,
                successor);
        whenDone(member.changes().transferTo(successor), "leadership could not be transferred");
    }
}
