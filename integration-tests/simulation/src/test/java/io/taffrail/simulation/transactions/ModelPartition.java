// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Partition with three replicas. An entry is committed once two of them have it. Partition 0 has
 * retention, and partition 1 is compacted, unless elections are unclean.
 */
final class ModelPartition {
    private static final int REPLICAS = 3;
    private static final int UPKEEP_EVERY_MS = 100;
    private static final int CHECK_EVERY_MS = 5;
    private static final LogConfig KEEPING =
            LogConfig.DEFAULT
                    .withSegmentBytes(1024)
                    .withRetention(Optional.empty(), OptionalLong.empty());

    private final ModelCluster cluster;
    private final ModelWorld world;
    private final int number;
    private final LogConfig config;
    private final List<ModelReplica> replicas = new ArrayList<>();
    private final List<ModelLeader> leaders = new ArrayList<>(); // the present one is last
    private final List<Long> epochStarts = new ArrayList<>(); // offsets, by leader epoch
    private long committedEnd;
    private long compactedEnd; // highest of any replica
    private long unreachableUntilMs;

    ModelPartition(ModelCluster cluster, int number) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.number = number;
        this.config =
                switch (world.isUnclean() ? -1 : number) {
                    case 0 -> KEEPING.withRetention(Optional.empty(), OptionalLong.of(2048));
                    case 1 -> KEEPING.withCompaction(Duration.ZERO);
                    default -> KEEPING;
                };
    }

    void start() {
        for (int i = 0; i < REPLICAS; i++) {
            replicas.add(
                    new ModelReplica(
                            world,
                            new TopicPartition(
                                    ModelCluster.OUTPUT_TOPIC, ModelCluster.OUTPUT, number),
                            config));
        }
        replicas.forEach(ModelReplica::open);
        lead(replicas.get(0));
    }

    List<ModelReplica> replicas() {
        return replicas;
    }

    ModelLeader leader() {
        return leaders.get(leaders.size() - 1);
    }

    /** Returns whether a present or former leader still acts as the leader. */
    boolean isLedBy(ModelLeader leader) {
        return leaders.contains(leader);
    }

    /** Passes a request to the leader, to a former one that does not know yet, or to none. */
    void at(Consumer<ModelLeader> request) {
        if (world.nowMs() >= unreachableUntilMs) {
            request.accept(world.fault(4) ? world.oneOf(leaders) : leader());
        }
    }

    void step() {
        harm();
        if (world.chance(world.odds().replication())) {
            replicate();
        }
        if (world.nowMs() % ModelWorld.ASK_EVERY_MS == 0) {
            leaders.forEach(ModelLeader::tick);
        }
        if (world.nowMs() % UPKEEP_EVERY_MS == 0) {
            upkeep();
        }
        if (world.nowMs() % CHECK_EVERY_MS == 0) {
            replicas.forEach(replica -> replica.log().checkInvariants());
        }
    }

    private void harm() {
        if (world.fault(0.02)) {
            unreachableUntilMs = world.nowMs() + world.between(20, 200);
        }
        if (world.fault(leader().isAwaited() ? 0.4 : world.isUnclean() ? 0.2 : 0.03)) {
            elect();
        }
        if (world.fault(0.05)) {
            ModelReplica victim = world.oneOf(replicas);
            if (victim != leader().replica()) {
                crash(victim);
            }
        }
    }

    private void crash(ModelReplica replica) {
        leaders.removeIf(leader -> leader.replica() == replica);
        replica.crash();
        if (followers().size() == REPLICAS - 1) {
            replica.stayAway(world.between(1, 400));
        }
    }

    private List<ModelReplica> followers() {
        return replicas.stream()
                .filter(replica ->
                        !replica.isAway()
                                && leaders.stream()
                                        .noneMatch(leader -> leader.replica() == replica))
                .toList();
    }

    private void elect() {
        List<ModelReplica> candidates =
                followers().stream()
                        .filter(replica -> replica.epoch() == leader().epoch())
                        .filter(replica ->
                                world.isUnclean() || replica.log().logEndOffset() >= committedEnd)
                        .toList();
        if (candidates.isEmpty()) {
            return;
        }
        ModelLeader former = leader();
        lead(world.oneOf(candidates));
        if (world.chance(0.2)) {
            crash(former.replica());
        } else {
            world.after(
                    world.between(1, world.chance(0.5) ? 10 : 200), () -> leaders.remove(former));
        }
    }

    /** Makes a replica the leader, whatever it lacks. The former leaders notice that at once. */
    void forceElection(ModelReplica replica) {
        leaders.clear();
        lead(replica);
    }

    private void lead(ModelReplica replica) {
        long endOffset = replica.log().logEndOffset();
        world.note(
                "partition "
                        + number
                        + " begins epoch "
                        + epochStarts.size()
                        + " at offset "
                        + endOffset
                        + " on replica "
                        + replicas.indexOf(replica));
        replica.enter(epochStarts.size());
        epochStarts.add(endOffset);
        committedEnd = Math.min(committedEnd, endOffset);
        leaders.add(new ModelLeader(cluster, replica));
    }

    private void replicate() {
        ModelLeader leader = leader();
        ModelReplica slowest = replicas.get((replicas.indexOf(leader.replica()) + 1) % REPLICAS);
        for (ModelReplica follower : followers()) {
            boolean isSlow = world.isUnclean() && world.fault(10) && follower == slowest;
            if (isSlow || world.chance(0.4)) {
                continue;
            }
            if (follower.epoch() < leader.epoch()) {
                follower.truncate(
                        Collections.min(
                                epochStarts.subList(follower.epoch() + 1, epochStarts.size())));
                follower.leaveOpenTransactions();
                follower.enter(leader.epoch());
            }
            follower.copyFrom(leader.replica().log());
            committedEnd = Math.max(committedEnd, follower.log().logEndOffset());
            leader.committed(follower.log().logEndOffset());
        }
    }

    private void upkeep() {
        if (!config.compact()) {
            leader().replica().retain();
            return;
        }
        long compactedInSync =
                replicas.stream()
                        .map(ModelReplica::log)
                        .filter(log -> log.logEndOffset() >= committedEnd)
                        .mapToLong(PartitionLog::compactedEndOffset)
                        .min()
                        .orElseThrow();
        for (ModelReplica replica : replicas) {
            if (!replica.isAway()) {
                replica.compact(compactedInSync);
                compactedEnd = Math.max(compactedEnd, replica.log().compactedEndOffset());
            }
        }
        for (ModelReplica replica : replicas) {
            // A replica that is further behind may have copied a gap, but not yet the newer
            // records.
            if (replica.visibility().endOffset() >= compactedEnd) {
                cluster.invariants().checkTable(replica.read(0));
            }
        }
    }
}
