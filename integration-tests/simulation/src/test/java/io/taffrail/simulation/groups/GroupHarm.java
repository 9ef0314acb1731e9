// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.ResetGroupOffsetsRequest;
import io.taffrail.api.v1.ResetGroupOffsetsResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.LogError;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Faults and changes of the consumer group. Each method runs {@code happened} once it has taken
 * place.
 */
public final class GroupHarm {
    private static final int MOST_MEMBERS = 4;
    private static final int SHORTEST_AGE_MS = 8_000;

    /** Longer than a session timeout, so that some paused members are removed. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(13);

    private final SimCluster cluster;
    private final SimChance chance;
    private long youngUntilMs;

    public GroupHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    private SimGroup group() {
        return SimGroup.of(cluster);
    }

    private SimMember victim(String fate) {
        SimMember member = chance.oneOf(group().members());
        cluster.world().note(member + " " + fate);
        return member;
    }

    public void join(Runnable happened) {
        if (group().members().size() < MOST_MEMBERS) {
            group().startMember();
            happened.run();
        }
    }

    public void startTwin(Runnable happened) {
        if (group().members().size() < MOST_MEMBERS) {
            group().startMember(victim("is started a second time").name());
            happened.run();
        }
    }

    public void leave(Runnable happened) {
        if (group().members().size() > 1) {
            SimMember member = victim("leaves");
            group().members().remove(member);
            member.leave();
            happened.run();
        }
    }

    public void kill(Runnable happened) {
        SimMember member = victim("is killed and started again");
        group().members().remove(member);
        member.kill();
        group().startMember(member.name());
        happened.run();
    }

    public void stall(Runnable happened) {
        victim("stalls").stall(chance.aWhile());
        happened.run();
    }

    public void pause(Runnable happened) {
        victim("is paused").pause(chance.some(LONGEST_PAUSE));
        happened.run();
    }

    public void breakStream(Runnable happened) {
        chance.oneOf(group().members()).reconnect();
        happened.run();
    }

    public void slowDown(Runnable happened) {
        SimMember member = chance.oneOf(group().members());
        if (!(member instanceof SimLoopMember)) {
            cluster.world().note(member + " is replaced by a slow one");
            group().members().remove(member);
            member.kill();
            ConsumeOpen.Builder options = ConsumeOpen.newBuilder();
            options.getMembershipBuilder().setMemberId(member.name());
            group().startLoop(options, 30 + chance.random().nextInt(21));
            happened.run();
        }
    }

    public void ageStreams(Runnable happened) {
        if (group().nowMs() >= youngUntilMs) {
            cluster.world().note("the streams of the members are old");
            youngUntilMs = group().nowMs() + SHORTEST_AGE_MS;
            group().streams().endLifetimes(LogError.RECONNECT);
            happened.run();
        }
    }

    /**
     * Blocks the packets of a member's broker to the next broker, the controllers, or all nodes.
     */
    public void cutBroker(Runnable happened) {
        Optional<SimBroker> broker = group().streams().newestBroker();
        if (broker.isEmpty()
                || group().invariants().claims().isEmpty()
                || cluster.world().network().isDisturbed()) {
            return;
        }
        int from = broker.get().id();
        SimNode next = cluster.brokers().get((from + 1) % cluster.brokers().size());
        List<SimNode> others =
                chance.oneOf(
                        List.of(
                                List.of(next),
                                List.copyOf(cluster.controllers()),
                                cluster.nodes()));
        cluster.world().note(broker.get() + " no longer reaches " + others);
        others.forEach(other -> cluster.world().network().cut(from, other.id()));
        happened.run();
    }

    public void reset(Runnable happened) {
        cluster.world().note("asked for: a reset of the group");
        ResetGroupOffsetsRequest request =
                ResetGroupOffsetsRequest.newBuilder()
                        .setGroupId(SimGroup.NAME)
                        .setTo(StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST))
                        .build();
        cluster.clients()
                .door()
                .<ResetGroupOffsetsResponse>call(
                        channel ->
                                GroupServiceGrpc.newFutureStub(channel).resetGroupOffsets(request),
                        answer -> happened.run(),
                        failure -> {});
    }
}
