// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.Membership;
import io.taffrail.broker.coordinator.decide.BuggyRules;
import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.decide.GroupBug;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimTopicCycle;
import io.taffrail.simulation.SimWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Consumer group that reads the topic that grows and the one that is created again and again. */
public final class SimGroup implements SimWorkload {
    public static final String NAME = SimOptions.GROUP;
    static final long SESSION_MS = GroupTimeouts.DEFAULT.sessionMs();

    private static final List<String> TOPICS = List.of(SimCluster.TOPIC, SimTopicCycle.NAME);
    private static final int FIRST_MEMBERS = 2;
    private static final Duration SETTLES = Duration.ofSeconds(15);
    private static final Duration IDLES = Duration.ofSeconds(3); // above a heartbeat's interval

    private final SimCluster cluster;
    private final GroupBug bug;
    private final GroupInvariants invariants;
    private final List<SimMember> members = new ArrayList<>();
    private final List<SimLoopMember> loops = new ArrayList<>();
    private final MemberStreams streams = new MemberStreams();
    private int started;
    private long silencedUntilMs;

    public SimGroup(SimCluster cluster, GroupBug bug) {
        this.cluster = cluster;
        this.bug = bug;
        this.invariants = new GroupInvariants(cluster);
    }

    /** Returns the group of a cluster that has one. */
    public static SimGroup of(SimCluster cluster) {
        return cluster.workload(SimGroup.class).orElseThrow();
    }

    @Override
    public void attach() {
        for (SimBroker broker : cluster.brokers()) {
            broker.coordinateWith(() -> rules(broker));
            broker.serveThrough(services -> streams.watch(broker, services));
        }
    }

    /** Returns the rules for the coordinators of a new process. */
    private CoordinatorRules rules(SimBroker broker) {
        return invariants.observed(
                bug == GroupBug.NONE
                        ? CoordinatorRules.PROTOCOL
                        : new BuggyRules(bug, invariants::log),
                broker);
    }

    public GroupInvariants invariants() {
        return invariants;
    }

    /** Returns the running members. The caller removes those that it ends. */
    public List<SimMember> members() {
        return members;
    }

    public MemberStreams streams() {
        return streams;
    }

    long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(cluster.world().scheduler().nanoTime());
    }

    @Override
    public void start() {
        for (int i = 0; i < FIRST_MEMBERS; i++) {
            startMember();
        }
    }

    /** Starts a member with a new name, or without one. */
    public void startMember() {
        startMember(cluster.world().random().nextBoolean() ? "name-" + started : "");
    }

    public void startMember(String name) {
        Random random = cluster.world().random();
        Membership terms =
                Membership.newBuilder()
                        .setGroupId(NAME)
                        .addAllTopics(TOPICS)
                        .setMemberId(name)
                        .setReleaseTimeoutMs(200 + random.nextInt(2_000))
                        .build();
        int number = started++;
        SimMember member =
                random.nextBoolean()
                        ? new SimJoinMember(cluster, this, "Join member " + number, terms)
                        : new SimConsumeMember(cluster, this, "Consume member " + number, terms);
        members.add(member);
        member.start();
    }

    /** Starts a member that runs the API reference's loop, and needs this time for each record. */
    SimLoopMember startLoop(ConsumeOpen.Builder options, int recordMs) {
        options.getMembershipBuilder().setGroupId(NAME).clearTopics().addAllTopics(TOPICS);
        SimLoopMember member =
                new SimLoopMember(cluster, this, "loop member " + started++, options.build());
        member.needs(recordMs);
        loops.add(member);
        members.add(member);
        member.start();
        return member;
    }

    /** Makes the slow members fast. */
    @Override
    public void heal() {
        loops.forEach(member -> member.needs(0));
    }

    @Override
    public void checkStep() {
        if (cluster.world().network().isDisturbed()
                || cluster.brokers().stream().anyMatch(SimBroker::isPaused)) {
            silencedUntilMs = nowMs() + SESSION_MS;
        }
        invariants.checkStep();
    }

    /**
     * Returns whether a fault may have held back messages of members in the last session timeout.
     */
    boolean wasSilenced() {
        return nowMs() < silencedUntilMs;
    }

    /** Checks invariant 6 of docs/internals/groups.md. */
    @Override
    public void settle(BooleanSupplier enough) {
        cluster.runUntil(
                () -> members.stream().allMatch(SimMember::isWorking), SimCluster.SETTLE_AT_MOST);
        if (!cluster.runUntil(() -> isSettled() && writesNothing(), SETTLES)) {
            cluster.world()
                    .failed(
                            "stuck",
                            new IllegalStateException("the group does not settle: " + this));
        }
    }

    private boolean writesNothing() {
        int batches = invariants.log().size();
        return !cluster.runUntil(() -> invariants.log().size() > batches, IDLES);
    }

    /** Returns whether all records are committed, and members have equal shares (invariant 6). */
    public boolean isSettled() {
        Map<String, Integer> shares = new HashMap<>();
        members.forEach(member -> member.joinedAs().ifPresent(id -> shares.put(id, 0)));
        for (PartitionEntry entry : partitions()) {
            GroupPartitionEntry claim =
                    invariants.claims().get(new PartitionId(entry.topicId(), entry.partition()));
            long end = cluster.invariants().committedEnd(entry.topicId(), entry.partition());
            if (claim == null
                    || claim.position().offset() != end
                    || claim.owner().filter(shares::containsKey).isEmpty()) {
                return false;
            }
            shares.merge(claim.owner().orElseThrow(), 1, Integer::sum);
        }
        return invariants.claims().size() == partitions().size()
                && members.stream()
                        .allMatch(member ->
                                shares.containsKey(member.joinedAs().orElse(member.name())))
                && Collections.max(shares.values()) - Collections.min(shares.values()) <= 1;
    }

    private List<PartitionEntry> partitions() {
        return TOPICS.stream()
                .flatMap(name -> cluster.image().topic(name).stream())
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    @Override
    public String toString() {
        return members + " with " + invariants.claims();
    }
}
