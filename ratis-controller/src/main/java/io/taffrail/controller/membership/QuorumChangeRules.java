// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a change of the controllers' quorum is safe, and which voters result from it
 * (P5). Only one change at a time is allowed, and only while every other voter is in contact and
 * caught up. Refusals are thrown in the form in which the client gets them.
 *
 * @param peers present voters
 * @param members members as their leader sees them, itself first
 * @param committed index up to which entries are committed
 */
public record QuorumChangeRules(
        List<QuorumVoter> peers, List<QuorumMember> members, long committed) {
    private static final long IN_CONTACT_MS = Duration.ofSeconds(1).toMillis();

    /** Number of entries that a follower may lack. Under load it always lacks some. */
    private static final long CAUGHT_UP_ENTRIES = 100;

    /**
     * Returns the group with {@code added} and without {@code replaced}. Returns the present group
     * if the change was already made.
     */
    public List<QuorumVoter> add(QuorumVoter added, Optional<RaftPeerName> replaced) {
        if (replaced.equals(Optional.of(added.name()))) {
            throw refusal(
                    LogError.WRONG_CONTROLLER,
                    "a controller cannot replace itself: " + added.name());
        }
        boolean isMember = has(added.name());
        boolean replacedIsMember = replaced.map(this::has).orElse(false);
        if (isMember && !replacedIsMember) {
            checkSameAddress(added);
            return peers; // repeated request
        }
        if (replaced.isPresent() && !replacedIsMember) {
            throw noMember(replaced.get());
        }
        for (QuorumVoter peer : peers) {
            if (peer.name().nodeId() == added.name().nodeId()
                    && !replaced.equals(Optional.of(peer.name()))) {
                throw StatusTranslator.toException(
                        LogFailure.of(
                                        LogError.CONTROLLER_EXISTS,
                                        String.format(
                                                "node %d is already a controller, with the directory %s: to change"
                                                        + " its disk, replace this controller",
                                                peer.name().nodeId(), peer.name().directoryId()))
                                .with("directory_id", peer.name().directoryId()));
            }
        }
        replaced.ifPresent(this::checkReplaced);
        checkOthers(replaced);
        List<QuorumVoter> to = without(replaced);
        to.add(added);
        return to;
    }

    /** Refuses a member at another Raft address, because Raft cannot change one. */
    private void checkSameAddress(QuorumVoter added) {
        for (QuorumVoter peer : peers) {
            if (peer.name().equals(added.name())
                    && !peer.raftAddress().equals(added.raftAddress())) {
                throw refusal(
                        LogError.CONTROLLER_MISCONFIGURED,
                        ("controller %s has the Raft address %s, which cannot change to %s:"
                                        + " remove it, start it with an empty data.dir, and add it again")
                                .formatted(peer.name(), peer.raftAddress(), added.raftAddress()));
            }
        }
    }

    /** Returns the group without {@code removed}. */
    public List<QuorumVoter> remove(RaftPeerName removed) {
        if (!has(removed)) {
            throw noMember(removed);
        }
        if (peers.size() == 1) {
            throw refusal(LogError.TOO_FEW_CONTROLLERS, "the last controller cannot be removed");
        }
        checkOthers(Optional.of(removed));
        return without(Optional.of(removed));
    }

    /** Returns the next leader: the requested node, or the most up-to-date of the other voters. */
    public RaftPeerName successor(Optional<Integer> nodeId) {
        List<QuorumMember> followers =
                members.stream().filter(member -> member.sinceContactMs().isPresent()).toList();
        if (nodeId.isPresent()) {
            return followers.stream()
                    .filter(member -> member.voter() && member.name().nodeId() == nodeId.get())
                    .findFirst()
                    .orElseThrow(() ->
                            refusal(
                                    LogError.UNKNOWN_CONTROLLER,
                                    "node " + nodeId.get() + " is not a controller"))
                    .name();
        }
        return followers.stream()
                .filter(member -> member.voter() && isInContact(member))
                .max(Comparator.comparingLong(QuorumMember::matchIndex))
                .orElseThrow(() ->
                        refusal(
                                peers.size() == 1
                                        ? LogError.TOO_FEW_CONTROLLERS
                                        : LogError.CONTROLLER_UNREACHABLE,
                                "no other controller is in contact"))
                .name();
    }

    /** Returns the member that leads. */
    public RaftPeerName leader() {
        return members.get(0).name();
    }

    private boolean has(RaftPeerName name) {
        return peers.stream().anyMatch(peer -> peer.name().equals(name));
    }

    private List<QuorumVoter> without(Optional<RaftPeerName> name) {
        List<QuorumVoter> others = new ArrayList<>(peers);
        name.ifPresent(left -> others.removeIf(peer -> peer.name().equals(left)));
        return others;
    }

    /**
     * Refuses to replace a member of a group of fewer than three. Half of the group would be new,
     * which looks the same as a group that lost its log.
     */
    private void checkReplaced(RaftPeerName replaced) {
        if (peers.size() < 3) {
            throw refusal(
                    LogError.TOO_FEW_CONTROLLERS,
                    String.format(
                            "one of %d controllers cannot be replaced in one change: add the new one first, then"
                                    + " remove %s",
                            peers.size(), replaced));
        }
    }

    private void checkOthers(Optional<RaftPeerName> leaving) {
        for (QuorumMember member : members) {
            if (leaving.equals(Optional.of(member.name())) || !member.voter()) {
                continue;
            }
            if (!isInContact(member)) {
                throw obstacle(
                        member,
                        LogError.CONTROLLER_UNREACHABLE,
                        String.format(
                                "controller %s is out of contact, but the group can be changed only"
                                        + " while all other controllers are in contact: start it,"
                                        + " or remove or replace it first",
                                member.name()));
            }
            if (member.matchIndex() + CAUGHT_UP_ENTRIES < committed) {
                throw obstacle(
                        member,
                        LogError.CONTROLLER_NOT_READY,
                        String.format(
                                "controller %s is still catching up, at entry %d of %d: try again"
                                        + " later",
                                member.name(), member.matchIndex(), committed));
            }
        }
    }

    private static boolean isInContact(QuorumMember member) {
        return member.sinceContactMs().orElse(0) <= IN_CONTACT_MS;
    }

    private static StatusRuntimeException noMember(RaftPeerName name) {
        return refusal(
                LogError.UNKNOWN_CONTROLLER, name + " is not a member of the controllers' group");
    }

    private static StatusRuntimeException obstacle(
            QuorumMember member, LogError reason, String message) {
        return StatusTranslator.toException(
                LogFailure.of(reason, message).with("node_ids", member.name().nodeId()));
    }

    private static StatusRuntimeException refusal(LogError reason, String message) {
        return StatusTranslator.toException(LogFailure.of(reason, message));
    }
}
