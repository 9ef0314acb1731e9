// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.ResetGroupOffsetsRequest;
import io.taffrail.api.v1.ResetGroupOffsetsResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * Faults and changes of the consumer group. Each method runs {@code happened} once it has taken
 * place.
 */
final class GroupHarm {
    private static final int MOST_MEMBERS = 4;
    private static final int DEADLINE_S = 5;

    /** Longer than a session timeout, so that some paused members are removed. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(13);

    private final SimCluster cluster;
    private final SimChance chance;

    GroupHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    private SimGroup group() {
        return cluster.group().orElseThrow();
    }

    private SimMember victim(String fate) {
        SimMember member = chance.oneOf(group().members());
        cluster.world().note(member + " " + fate);
        return member;
    }

    void join(Runnable happened) {
        if (group().members().size() < MOST_MEMBERS) {
            group().startMember();
            happened.run();
        }
    }

    void startTwin(Runnable happened) {
        if (group().members().size() < MOST_MEMBERS) {
            group().startMember(victim("is started a second time").name());
            happened.run();
        }
    }

    void leave(Runnable happened) {
        if (group().members().size() > 1) {
            SimMember member = victim("leaves");
            group().members().remove(member);
            member.leave();
            happened.run();
        }
    }

    void kill(Runnable happened) {
        SimMember member = victim("is killed and started again");
        group().members().remove(member);
        member.kill();
        group().startMember(member.name());
        happened.run();
    }

    void stall(Runnable happened) {
        victim("stalls").stall(chance.aWhile());
        happened.run();
    }

    void pause(Runnable happened) {
        victim("is paused").pause(chance.some(LONGEST_PAUSE));
        happened.run();
    }

    void breakStream(Runnable happened) {
        chance.oneOf(group().members()).reconnect();
        happened.run();
    }

    void killCoordinator(Runnable happened) {
        OptionalInt leader =
                group().invariants()
                        .partition()
                        .map(PartitionEntry::leader)
                        .orElse(OptionalInt.empty());
        if (leader.isPresent() && cluster.brokers().stream().allMatch(SimBroker::isUp)) {
            SimBroker broker = cluster.brokers().get(leader.getAsInt());
            broker.kill();
            happened.run();
            chance.undo(broker::start);
        }
    }

    void reset(Runnable happened) {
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
                                GroupServiceGrpc.newFutureStub(channel)
                                        .withDeadlineAfter(DEADLINE_S, TimeUnit.SECONDS)
                                        .resetGroupOffsets(request),
                        answer -> happened.run(),
                        failure -> {});
    }
}
