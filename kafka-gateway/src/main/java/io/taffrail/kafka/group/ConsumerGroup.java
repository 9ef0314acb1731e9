// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Group whose coordinator computes the assignment (KIP-848). For one thread.
 *
 * <p>Each change of members or topics begins an epoch with a new target, and each member moves
 * there in its own time. For example, A has the partitions 0 and 1 in epoch 1, and B joins. B gets
 * epoch 2 without partitions. A is told to keep only 0, and stays in epoch 1. When its heartbeat
 * lists only 0, it gets epoch 2, and B's next heartbeat gets partition 1 (N1). A has never stopped
 * reading 0.
 */
public final class ConsumerGroup implements KafkaGroupMembership {
    /** Estimate of the memory of an assigned partition. */
    public static final long PARTITION_BYTES = 320;

    static final int SESSION_MS = 45_000;
    static final int INTERVAL_MS = 3_000;

    /** Time after a change of the group in which another is likely, as in a deployment. */
    static final int RESTLESS_MS = 1_000;

    private final Map<String, ConsumerMember> members = new LinkedHashMap<>();
    private final Map<String, ConsumerMember> instances = new HashMap<>();
    private final Set<KafkaTopicSubscription.Partition> held = new HashSet<>();
    private final SubscribedTopicsCache recent = new SubscribedTopicsCache();
    private int epoch;
    private int targetEpoch;
    private long nextTargetMs = Long.MIN_VALUE;
    private long restlessUntilMs = Long.MIN_VALUE;
    private int targetSize;
    private long revision;
    private long revisionOfState = -1;
    private boolean isStable; // as of that revision

    /**
     * Returns the shortest time between two steps whose cost grows with the group, such as a new
     * target. So their cost for each second stays the same while many members join: 120 ms for 400.
     */
    public static long pauseMs(int members) {
        return Math.min(500, members / 10 * 3);
    }

    public int epoch() {
        return epoch;
    }

    public void continueAfter(int formerEpoch) {
        epoch = Math.max(epoch, formerEpoch);
        targetEpoch = epoch;
    }

    /** Returns what a member subscribes to once its heartbeat is accepted. */
    public KafkaTopicSubscription subscriptionOf(GroupHeartbeat beat) {
        return beat.update(
                        find(beat.sender())
                                .map(ConsumerMember::profile)
                                .orElse(ConsumerMemberProfile.NONE))
                .subscription();
    }

    /** Returns the topics that a member with the same rights and subscription has just found. */
    public Optional<List<KafkaTopicSubscription.Topic>> recentTopics(
            long nowMs, GroupHeartbeat beat) {
        return recent.find(nowMs, beat.sender().principal(), subscriptionOf(beat));
    }

    /** Returns a member's topics as they were last found, unless it changes its subscription. */
    public Optional<List<KafkaTopicSubscription.Topic>> lastTopics(GroupHeartbeat beat) {
        return find(beat.sender())
                .filter(member -> member.profile().subscription().equals(subscriptionOf(beat)))
                .map(ConsumerMember::topics);
    }

    /** Returns by how many bytes the group may grow with a heartbeat. */
    public long growth(GroupHeartbeat beat, List<KafkaTopicSubscription.Topic> topics) {
        if (beat.epoch() < 0 || lastTopics(beat).equals(Optional.of(topics))) {
            return 0;
        }
        long partitions = topics.stream().mapToLong(KafkaTopicSubscription.Topic::partitions).sum();
        return 1_024
                + beat.clientId().length()
                + subscriptionOf(beat).bytes()
                + 128L * topics.size()
                + PARTITION_BYTES * Math.max(0, partitions - Math.max(held.size(), targetSize));
    }

    /**
     * Lets a member join, stay or leave.
     *
     * @param topics those of {@link #subscriptionOf}
     */
    public GroupHeartbeat.Answer heartbeat(
            long nowMs, GroupHeartbeat beat, List<KafkaTopicSubscription.Topic> topics) {
        KafkaGroupError verdict =
                beat.epoch() == GroupHeartbeat.JOINS ? join(beat.sender()) : check(beat);
        if (verdict != KafkaGroupError.NONE) {
            return GroupHeartbeat.Answer.refusal(verdict);
        }
        ConsumerMember member = members.get(beat.sender().memberId());
        member.sessionEndMs = nowMs + SESSION_MS;
        if (beat.epoch() < 0) {
            depart(member, beat.epoch());
            return new GroupHeartbeat.Answer(
                    KafkaGroupError.NONE, beat.epoch(), 0, Optional.empty(), revision);
        }
        if (member.describe(beat.update(member.profile()), topics)) {
            beginEpoch();
            member.revision = revision;
        }
        recent.note(nowMs, beat.sender().principal(), member.profile().subscription(), topics);
        computeTarget(nowMs);
        boolean isNews =
                reconcile(nowMs, member, beat) || beat.epoch() != member.epoch || beat.isFull();
        return new GroupHeartbeat.Answer(
                KafkaGroupError.NONE,
                member.epoch,
                intervalMs(nowMs, member),
                Optional.of(member)
                        .filter(any -> isNews)
                        .map(any -> new LinkedHashSet<>(member.assigned)),
                member.revision);
    }

    /**
     * Returns the time until a member's next heartbeat (N8). A partition moves in one heartbeat of
     * its owner and one of the next, so the time is short for members that may soon have news. It
     * grows with the group, which then sends about 2,500 heartbeats a second at most.
     */
    private int intervalMs(long nowMs, ConsumerMember member) {
        int shortMs = Math.min(INTERVAL_MS, 200 * (1 + members.size() / 500));
        return nowMs < restlessUntilMs || !isAtTarget(member) ? shortMs : INTERVAL_MS;
    }

    @Override
    public Optional<String> principalOf(KafkaMemberIdentity named) {
        return Optional.ofNullable(members.get(named.memberId()))
                .or(() -> named.instanceId().map(instances::get))
                .map(member -> member.identity.principal());
    }

    /** Returns the ids of the topics in which a member has partitions, by their names. */
    public Map<String, UUID> topicIdsOf(String memberId) {
        Map<String, UUID> ids = new HashMap<>();
        if (members.containsKey(memberId)) {
            members.get(memberId)
                    .held
                    .keySet()
                    .forEach(each -> ids.put(each.topic(), each.topicId()));
        }
        return ids;
    }

    private Optional<ConsumerMember> find(KafkaMemberIdentity sender) {
        return Optional.ofNullable(members.get(sender.memberId()))
                .filter(member -> member.identity.principal().equals(sender.principal()));
    }

    /** Adds a member, or gives it the place of the static one that it succeeds (N4). */
    private KafkaGroupError join(KafkaMemberIdentity sender) {
        ConsumerMember known = members.get(sender.memberId());
        ConsumerMember instance = sender.instanceId().map(instances::get).orElse(null);
        if (known != null && !known.identity.equals(sender)) {
            return KafkaGroupError.UNKNOWN_MEMBER_ID;
        }
        if (known == null && instance != null) {

            if (!instance.isPaused()) {
                return KafkaGroupError.UNRELEASED_INSTANCE_ID;
            }
            members.remove(instance.id());
            instance.identity = sender;
            add(instance);
        } else if (known == null) {
            if (members.size() >= ClassicGroup.MAX_MEMBERS) {
                return KafkaGroupError.GROUP_MAX_SIZE_REACHED;
            }
            add(new ConsumerMember(sender));
            beginEpoch();
        }
        members.get(sender.memberId()).epoch = GroupHeartbeat.JOINS;
        revision++;
        return KafkaGroupError.NONE;
    }

    private void add(ConsumerMember member) {
        members.put(member.id(), member);
        member.identity.instanceId().ifPresent(name -> instances.put(name, member));
    }

    private KafkaGroupError check(KafkaMemberIdentity sender) {
        Optional<ConsumerMember> instance = sender.instanceId().map(instances::get);
        if (instance.filter(member -> !member.id().equals(sender.memberId())).isPresent()) {
            return KafkaGroupError.FENCED_INSTANCE_ID;
        }
        return find(sender).isEmpty() || (sender.instanceId().isPresent() && instance.isEmpty())
                ? KafkaGroupError.UNKNOWN_MEMBER_ID
                : KafkaGroupError.NONE;
    }

    /** Accepts the previous epoch from a member that has only lost an answer (N2). */
    private KafkaGroupError check(GroupHeartbeat beat) {
        KafkaGroupError verdict = check(beat.sender());
        if (verdict != KafkaGroupError.NONE || beat.epoch() < 0) {
            return verdict;
        }
        ConsumerMember member = members.get(beat.sender().memberId());
        return beat.epoch() == member.epoch
                        || (!member.isPaused()
                                && beat.epoch() == member.previousEpoch
                                && beat.ownsOnly(member.held.keySet()))
                ? KafkaGroupError.NONE
                : KafkaGroupError.FENCED_MEMBER_EPOCH;
    }

    private void depart(ConsumerMember member, int how) {
        if (how == GroupHeartbeat.PAUSES) {
            member.epoch = GroupHeartbeat.PAUSES;
            member.assigned.retainAll(member.target);
            release(member);
            revision++;
        } else {
            removeIf(member::equals);
        }
    }

    private void beginEpoch() {
        epoch++;
        revision++;
    }

    private void computeTarget(long nowMs) {
        if (targetEpoch == epoch || nowMs < nextTargetMs) {
            return;
        }
        nextTargetMs = nowMs + pauseMs(members.size());
        restlessUntilMs = nowMs + RESTLESS_MS;
        revisionOfState = -1;
        targetEpoch = epoch;
        targetSize = TargetAssignment.assign(members);
        for (ConsumerMember member : members.values()) {
            if (member.isPaused() && member.assigned.retainAll(member.target)) {
                release(member);
            }
        }
    }

    /** Takes a member one step towards its target. Returns whether its assignment has changed. */
    private boolean reconcile(long nowMs, ConsumerMember member, GroupHeartbeat beat) {
        if (mayOwnRevoked(member, beat)) {
            return false;
        }
        boolean changes = member.assigned.retainAll(member.target);
        if (mayOwnRevoked(member, beat)) {
            member.revocationEndMs = nowMs + member.profile().rebalanceTimeoutMs();
            // A successor without this revocation would assign the partition again. The member's
            // late report could then free it for another, while the member takes it back (N2).
            member.revision = ++revision;
            return true;
        }
        if (!changes && mayKeepEpoch(nowMs, member)) {
            return false;
        }
        long before = revision;
        release(member);
        if (member.epoch != targetEpoch) {
            member.previousEpoch = beat.epoch(); // it may have lost several answers (N2)
            member.epoch = targetEpoch;
            revision++;
        }
        for (KafkaTopicSubscription.Partition partition : member.target) {
            if (held.add(partition)) {
                member.held.put(partition, targetEpoch);
                member.assigned.add(partition);
                changes = true;
                revision++;
            }
        }
        if (revision != before) {
            member.revision = revision;
        }
        return changes;
    }

    /** Spares a member the epochs that change nothing for it, while more may follow (N7). */
    private boolean mayKeepEpoch(long nowMs, ConsumerMember member) {
        return nowMs < nextTargetMs && member.epoch != GroupHeartbeat.JOINS && member.hasTarget();
    }

    private static boolean mayOwnRevoked(ConsumerMember member, GroupHeartbeat beat) {
        return member.isRevoking()
                && member.held.keySet().stream()
                        .anyMatch(partition ->
                                !member.assigned.contains(partition) && beat.mayOwn(partition));
    }

    /** Frees the partitions that are no longer assigned to a member. */
    private void release(ConsumerMember member) {
        if (member.isRevoking()) {
            member.held
                    .keySet()
                    .removeIf(partition ->
                            !member.assigned.contains(partition) && held.remove(partition));
            revision++;
        }
    }

    private void removeIf(Predicate<ConsumerMember> condition) {
        for (ConsumerMember member : members.values().stream().filter(condition).toList()) {
            members.remove(member.id());
            member.identity.instanceId().ifPresent(instances::remove);
            member.assigned.clear();
            release(member);
            beginEpoch();
        }
    }

    @Override
    public void tick(long nowMs) {
        recent.expire(nowMs);
        removeIf(member -> member.isExpired(nowMs));
    }

    @Override
    public KafkaGroupError leave(long nowMs, KafkaMemberIdentity sender) {
        KafkaMemberIdentity named =
                sender.memberId().isEmpty()
                        ? new KafkaMemberIdentity(
                                sender.instanceId()
                                        .map(instances::get)
                                        .map(ConsumerMember::id)
                                        .orElse(""),
                                sender.instanceId(),
                                sender.principal())
                        : sender;
        KafkaGroupError verdict = check(named);
        if (verdict == KafkaGroupError.NONE) {
            removeIf(member -> member.id().equals(named.memberId()));
        }
        return verdict;
    }

    @Override
    public void dismiss(long nowMs, String principal) {
        removeIf(member -> member.identity.principal().equals(principal));
    }

    /** Accepts an older epoch for partitions that the member has held since then (N3). */
    @Override
    public KafkaGroupError mayCommit(
            long nowMs,
            KafkaMemberIdentity sender,
            int senderEpoch,
            Map<String, Set<Integer>> partitions) {
        KafkaGroupError verdict = check(sender);
        if (verdict != KafkaGroupError.NONE) {
            return verdict;
        }
        ConsumerMember member = members.get(sender.memberId());
        if (member.isPaused() || senderEpoch > member.epoch) {
            return KafkaGroupError.STALE_MEMBER_EPOCH;
        }
        long kept =
                member.held.entrySet().stream()
                        .filter(each ->
                                each.getValue() <= senderEpoch
                                        && partitions
                                                .getOrDefault(each.getKey().topic(), Set.of())
                                                .contains(each.getKey().number()))
                        .count();
        return senderEpoch == member.epoch
                        || kept == partitions.values().stream().mapToLong(Set::size).sum()
                ? KafkaGroupError.NONE
                : KafkaGroupError.STALE_MEMBER_EPOCH;
    }

    /** Returns whether a member reads positions in its present epoch. */
    public KafkaGroupError mayFetch(KafkaMemberIdentity sender, int senderEpoch) {
        return find(sender)
                .map(member ->
                        member.epoch == senderEpoch
                                ? KafkaGroupError.NONE
                                : KafkaGroupError.STALE_MEMBER_EPOCH)
                .orElse(KafkaGroupError.UNKNOWN_MEMBER_ID);
    }

    /** Continues in a new group where another coordinator has stopped. All timeouts begin again. */
    public void restore(long nowMs, ConsumerGroupView former) {
        for (ConsumerGroupView.Member each : former.members()) {
            ConsumerMember member = new ConsumerMember(each.identity());
            member.describe(each.profile(), each.topics());
            member.epoch = each.epoch();
            member.previousEpoch = each.previousEpoch();
            member.held.putAll(each.held());
            member.assigned.addAll(each.assigned());
            member.target.addAll(each.assigned());
            member.sessionEndMs = nowMs + SESSION_MS;
            member.revocationEndMs = nowMs + each.profile().rebalanceTimeoutMs();
            held.addAll(each.held().keySet());
            add(member);
        }
        epoch = former.epoch();
        targetEpoch = epoch;
        if (former.state() != ClassicGroup.State.STABLE) {
            beginEpoch();
        }
    }

    @Override
    public boolean has(KafkaMemberIdentity sender) {
        return check(sender) == KafkaGroupError.NONE;
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public int size() {
        return members.size();
    }

    @Override
    public boolean isUnused() {
        return members.isEmpty();
    }

    @Override
    public ClassicGroup.State state() {
        if (members.isEmpty()) {
            return ClassicGroup.State.EMPTY;
        }
        if (revisionOfState != revision) { // each tick asks
            revisionOfState = revision;
            isStable = targetEpoch == epoch && members.values().stream().allMatch(this::isAtTarget);
        }
        return isStable ? ClassicGroup.State.STABLE : ClassicGroup.State.PREPARING_REBALANCE;
    }

    private boolean isAtTarget(ConsumerMember member) {
        return (member.epoch == epoch || member.isPaused()) && member.hasTarget();
    }

    @Override
    public ConsumerGroupView view() {
        return new ConsumerGroupView(
                state(),
                epoch,
                TargetAssignment.assignor(members.values()),
                members.values().stream().map(ConsumerMember::view).toList());
    }

    @Override
    public long bytes() {
        return members.values().stream().mapToLong(ConsumerMember::bytes).sum() + recent.bytes();
    }
}
