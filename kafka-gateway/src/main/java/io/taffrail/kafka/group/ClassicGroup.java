// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Runs the rebalances of a group under Kafka's classic protocol (JoinGroup and SyncGroup), in which
 * the members compute their own assignment. A rebalance has two barriers: all members join, and
 * then wait for the assignment of their leader. Each rebalance begins a generation. Callbacks must
 * not call this object; for one thread.
 */
public final class ClassicGroup implements KafkaGroupMembership {
    static final int MIN_SESSION_MS = 1_000;
    static final int MAX_SESSION_MS = 30 * 60_000;
    static final int MAX_MEMBERS = 10_000;
    static final int MAX_PROTOCOLS = 32;

    /** Time that a new group waits after each join, because members often start together. */
    static final int FIRST_DELAY_MS = 500;

    /** Step of the rebalance. */
    public enum State {
        EMPTY,
        PREPARING_REBALANCE,
        COMPLETING_REBALANCE,
        STABLE
    }

    private final ClassicGroupMembers members = new ClassicGroupMembers();

    /**
     * Ids that were given to clients which have not joined with them yet, with the time at which
     * they expire.
     */
    private final Map<String, Long> offeredIds = new LinkedHashMap<>();

    private State state = State.EMPTY;
    private int generation;
    private long revision;
    private String protocolType = "";
    private String protocol = "";
    private String leaderId = "";
    private long notBeforeMs = Long.MIN_VALUE;
    private long barrierEndMs;

    /**
     * Adds a member, or takes the new terms of one. Answers when the generation is complete.
     *
     * @param newId id for the sender if it needs one
     */
    public void join(
            long nowMs,
            KafkaMemberIdentity sender,
            ClassicJoinRequest terms,
            String newId,
            Consumer<JoinAnswer> reply) {
        KafkaGroupError verdict = checkJoin(nowMs, sender, terms);
        Optional<ClassicMember> known = members.withId(sender.memberId());
        KafkaMemberIdentity named =
                new KafkaMemberIdentity(newId, sender.instanceId(), sender.principal());
        if (verdict != KafkaGroupError.NONE) {
            reply.accept(JoinAnswer.refusal(verdict, sender.memberId()));
        } else if (known.isPresent()) {
            rejoin(nowMs, known.get(), terms, reply);
        } else if (members.instanceOf(sender).isPresent()) {
            replace(
                    nowMs,
                    members.instanceOf(sender).get(),
                    new ClassicMember(named, terms),
                    reply);
        } else if (offeredIds.remove(sender.memberId()) != null) {
            add(nowMs, new ClassicMember(sender, terms), reply);
        } else if (terms.expectsId() && sender.instanceId().isEmpty()) {
            offeredIds.put(newId, nowMs + terms.sessionTimeoutMs());
            reply.accept(JoinAnswer.refusal(KafkaGroupError.MEMBER_ID_REQUIRED, newId));
        } else {
            add(nowMs, new ClassicMember(named, terms), reply);
        }
    }

    private KafkaGroupError checkJoin(
            long nowMs, KafkaMemberIdentity sender, ClassicJoinRequest terms) {
        if (terms.sessionTimeoutMs() < MIN_SESSION_MS
                || terms.sessionTimeoutMs() > MAX_SESSION_MS) {
            return KafkaGroupError.INVALID_SESSION_TIMEOUT;
        }
        Optional<ClassicMember> instance = members.instanceOf(sender);
        if (terms.protocols().size() > MAX_PROTOCOLS
                || !members.accepts(terms, members.withId(sender.memberId()).or(() -> instance))) {
            return KafkaGroupError.INCONSISTENT_GROUP_PROTOCOL;
        }
        if (!sender.memberId().isEmpty()) {
            return offeredIds.containsKey(sender.memberId()) && instance.isEmpty()
                    ? KafkaGroupError.NONE
                    : members.check(sender);
        }
        if (instance.isPresent()) {
            // Another user evicts no live member, but waits, as when an application moves to a new
            // user.
            return instance.get().identity.principal().equals(sender.principal())
                            || instance.get().hasMissedAHeartbeat(nowMs)
                    ? KafkaGroupError.NONE
                    : KafkaGroupError.COORDINATOR_LOAD_IN_PROGRESS;
        }
        return members.all().size() + offeredIds.size() < MAX_MEMBERS
                ? KafkaGroupError.NONE
                : KafkaGroupError.GROUP_MAX_SIZE_REACHED;
    }

    private void add(long nowMs, ClassicMember member, Consumer<JoinAnswer> reply) {
        if (state == State.EMPTY) {
            notBeforeMs = nowMs + FIRST_DELAY_MS;
        } else if (nowMs < notBeforeMs) {
            notBeforeMs = Math.min(nowMs + FIRST_DELAY_MS, barrierEndMs);
        }
        members.add(member);
        awaitGeneration(nowMs, member, reply);
    }

    /**
     * A leader that joins again wants a rebalance. Other members with the same terms have only lost
     * an answer.
     */
    private void rejoin(
            long nowMs,
            ClassicMember member,
            ClassicJoinRequest terms,
            Consumer<JoinAnswer> reply) {
        boolean unchanged = member.terms.protocols().equals(terms.protocols());
        member.terms = terms;
        if (unchanged
                && (state == State.COMPLETING_REBALANCE
                        || (state == State.STABLE && !member.id().equals(leaderId)))) {
            member.renewSession(nowMs);
            reply.accept(answerFor(member, leaderId, false));
        } else {
            awaitGeneration(nowMs, member, reply);
        }
    }

    /**
     * Gives the place of a static member to its new process, without a rebalance if the group is
     * stable.
     */
    private void replace(
            long nowMs, ClassicMember old, ClassicMember member, Consumer<JoinAnswer> reply) {
        old.refuseRequests(KafkaGroupError.FENCED_INSTANCE_ID);
        members.remove(old);
        members.add(member);
        member.assignment = old.assignment;
        revision++;
        member.synced = true;
        String formerLeaderId = leaderId;
        if (old.id().equals(leaderId)) {
            leaderId = member.id();
        }
        if (state == State.STABLE && members.vote().equals(protocol)) {
            member.renewSession(nowMs);
            // An older client that is named as leader computes an assignment, which no member would
            // get.
            boolean canSkip = member.terms.canSkipAssignment();
            reply.accept(answerFor(member, canSkip ? leaderId : formerLeaderId, canSkip));
        } else {
            awaitGeneration(nowMs, member, reply);
        }
    }

    private void awaitGeneration(long nowMs, ClassicMember member, Consumer<JoinAnswer> reply) {
        protocolType = member.terms.protocolType();
        member.awaitJoin(reply);
        rebalance(nowMs);
    }

    private void rebalance(long nowMs) {
        if (state != State.PREPARING_REBALANCE) {
            members.all()
                    .forEach(member ->
                            member.answerSync(
                                    nowMs,
                                    SyncAnswer.refusal(KafkaGroupError.REBALANCE_IN_PROGRESS)));
            state = State.PREPARING_REBALANCE;
            startBarrier(nowMs);
        }
        if (members.all().isEmpty()) {
            state = State.EMPTY;
        } else if (nowMs >= notBeforeMs
                && members.all().stream().allMatch(ClassicMember::isJoining)) {
            beginGeneration(nowMs);
        }
    }

    private void startBarrier(long nowMs) {
        barrierEndMs =
                nowMs
                        + members.all().stream()
                                .mapToLong(member -> member.terms.rebalanceTimeoutMs())
                                .max()
                                .orElse(0);
    }

    /** Answers the members that have joined. There must be one. */
    private void beginGeneration(long nowMs) {
        if (members.withId(leaderId).filter(ClassicMember::isJoining).isEmpty()) {
            leaderId =
                    members.all().stream()
                            .filter(ClassicMember::isJoining)
                            .findFirst()
                            .orElseThrow()
                            .id();
        }
        generation++;
        protocol = members.vote();
        state = State.COMPLETING_REBALANCE;
        startBarrier(nowMs);
        for (ClassicMember member : members.all()) {
            member.synced = false;
            member.assignment = ByteString.EMPTY;
        }
        members.all()
                .forEach(member -> member.answerJoin(nowMs, answerFor(member, leaderId, false)));
    }

    private JoinAnswer answerFor(
            ClassicMember member, String namedLeaderId, boolean skipAssignment) {
        boolean leads = member.id().equals(namedLeaderId);
        return new JoinAnswer(
                KafkaGroupError.NONE,
                member.id(),
                generation,
                protocolType,
                protocol,
                namedLeaderId,
                leads && skipAssignment,
                leads ? view().members() : List.of());
    }

    /**
     * Answers with the sender's assignment, once the leader has sent all of them.
     *
     * @param assignments assignment for each member id; only the leader's count
     */
    public void sync(
            long nowMs,
            KafkaMemberIdentity sender,
            int senderGeneration,
            ChosenProtocol named,
            Map<String, ByteString> assignments,
            Consumer<SyncAnswer> reply) {
        KafkaGroupError verdict = heartbeat(nowMs, sender, senderGeneration);
        if (verdict == KafkaGroupError.NONE && !named.matches(protocolType, protocol)) {
            verdict = KafkaGroupError.INCONSISTENT_GROUP_PROTOCOL;
        }
        if (verdict != KafkaGroupError.NONE) {
            reply.accept(SyncAnswer.refusal(verdict));
            return;
        }
        ClassicMember member = members.withId(sender.memberId()).orElseThrow();
        member.awaitSync(reply);
        if (state == State.STABLE) {
            sendAssignment(nowMs, member);
        } else if (member.id().equals(leaderId)) {
            state = State.STABLE;
            revision++;
            for (ClassicMember each : members.all()) {
                each.assignment = assignments.getOrDefault(each.id(), ByteString.EMPTY);
                sendAssignment(nowMs, each);
            }
        }
    }

    private void sendAssignment(long nowMs, ClassicMember member) {
        member.answerSync(
                nowMs,
                new SyncAnswer(KafkaGroupError.NONE, protocolType, protocol, member.assignment));
    }

    public KafkaGroupError heartbeat(long nowMs, KafkaMemberIdentity sender, int senderGeneration) {
        return renew(nowMs, sender, senderGeneration, State.PREPARING_REBALANCE);
    }

    /**
     * Returns whether positions may be committed. Members commit before they join again, and
     * programs that are no members only in an empty group.
     */
    @Override
    public KafkaGroupError mayCommit(
            long nowMs,
            KafkaMemberIdentity sender,
            int senderGeneration,
            Map<String, Set<Integer>> partitions) {
        return senderGeneration < 0 && state == State.EMPTY
                ? KafkaGroupError.NONE
                : renew(nowMs, sender, senderGeneration, State.COMPLETING_REBALANCE);
    }

    private KafkaGroupError renew(
            long nowMs, KafkaMemberIdentity sender, int senderGeneration, State refusing) {
        KafkaGroupError verdict = members.check(sender);
        if (verdict != KafkaGroupError.NONE) {
            return verdict;
        }
        if (senderGeneration != generation) {
            return KafkaGroupError.ILLEGAL_GENERATION;
        }
        members.withId(sender.memberId()).orElseThrow().renewSession(nowMs);
        return state == refusing ? KafkaGroupError.REBALANCE_IN_PROGRESS : KafkaGroupError.NONE;
    }

    @Override
    public KafkaGroupError leave(long nowMs, KafkaMemberIdentity sender) {
        if (offeredIds.remove(sender.memberId()) != null) {
            return KafkaGroupError.NONE;
        }
        KafkaMemberIdentity named =
                sender.memberId().isEmpty()
                        ? new KafkaMemberIdentity(
                                members.instanceOf(sender).map(ClassicMember::id).orElse(""),
                                sender.instanceId(),
                                sender.principal())
                        : sender;
        KafkaGroupError verdict = members.check(named);
        if (verdict == KafkaGroupError.NONE) {
            removeIf(nowMs, member -> member.id().equals(named.memberId()));
        }
        return verdict;
    }

    @Override
    public void dismiss(long nowMs, String principal) {
        removeIf(nowMs, member -> member.identity.principal().equals(principal));
    }

    private void removeIf(long nowMs, Predicate<ClassicMember> condition) {
        List<ClassicMember> removed = members.all().stream().filter(condition).toList();
        for (ClassicMember member : removed) {
            members.remove(member);
            member.refuseRequests(KafkaGroupError.UNKNOWN_MEMBER_ID);
        }
        if (!removed.isEmpty()) {
            rebalance(nowMs);
        }
    }

    @Override
    public void tick(long nowMs) {
        offeredIds.values().removeIf(endMs -> nowMs >= endMs);
        removeIf(nowMs, member -> member.isExpired(nowMs));
        if (state == State.PREPARING_REBALANCE) {
            rebalance(nowMs);
        }
        if (nowMs < barrierEndMs || nowMs < notBeforeMs) {
            return;
        }
        if (state != State.PREPARING_REBALANCE) {
            removeIf(nowMs, member -> !member.synced);
            return;
        }
        // A static member keeps its place until its session ends.
        removeIf(nowMs, member -> !member.isJoining() && member.identity.instanceId().isEmpty());
        if (state == State.PREPARING_REBALANCE
                && members.all().stream().anyMatch(ClassicMember::isJoining)) {
            beginGeneration(nowMs);
        }
    }

    /** Refuses all requests that wait. Called when this gateway no longer coordinates the group. */
    public void dissolve() {
        members.all().forEach(member -> member.refuseRequests(KafkaGroupError.NOT_COORDINATOR));
    }

    /**
     * Continues in a new group where another coordinator has stopped. Every session begins again,
     * and so does a rebalance in progress.
     */
    public void restore(long nowMs, ClassicGroupView former) {
        generation = former.generation();
        leaderId = former.leaderId();
        protocolType = former.protocolType();
        protocol = former.protocol();
        for (ClassicMemberView each : former.members()) {
            ClassicMember member = new ClassicMember(each.identity(), each.terms());
            member.assignment = each.assignment();
            member.synced = true;
            member.renewSession(nowMs);
            members.add(member);
        }
        state = State.STABLE;
        if (former.state() != State.STABLE || former.members().isEmpty()) {
            rebalance(nowMs);
        }
    }

    public int generation() {
        return generation;
    }

    public void continueAfter(int formerGeneration) {
        generation = Math.max(generation, formerGeneration);
    }

    @Override
    public boolean has(KafkaMemberIdentity sender) {
        return members.check(sender) == KafkaGroupError.NONE;
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public int size() {
        return members.all().size();
    }

    @Override
    public boolean isUnused() {
        return state == State.EMPTY && offeredIds.isEmpty();
    }

    @Override
    public State state() {
        return state;
    }

    @Override
    public ClassicGroupView view() {
        return new ClassicGroupView(
                state,
                generation,
                leaderId,
                protocolType,
                protocol,
                members.all().stream().map(member -> member.view(protocol)).toList());
    }

    @Override
    public long bytes() {
        return 1_024L * (1 + offeredIds.size())
                + members.all().stream()
                        .mapToLong(member -> member.terms.bytes() + member.assignment.size())
                        .sum();
    }

    @Override
    public Optional<String> principalOf(KafkaMemberIdentity named) {
        return members.withId(named.memberId())
                .or(() -> members.instanceOf(named))
                .map(member -> member.identity.principal());
    }
}
