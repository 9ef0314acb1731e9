// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimWorkload;
import io.taffrail.simulation.raft.Decisions;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** Object store of a cluster with tiered topics, its invariants, and the readers of old records. */
public final class SimTiers implements SimWorkload {
    public static final List<String> BROKER_SETTINGS =
            List.of("retention.interval.ms=500", "tier.sweep.interval.ms=2000");

    private static final int READERS = 2;

    private static final Duration LONGEST_PAUSE = Duration.ofMillis(150);

    private final SimCluster cluster;
    private final TierBug bug;
    private final SimChance chance;
    private final TierInvariants invariants;
    private final SimBucket bucket;
    private final ObjectStore shared;
    private final LateCommits lateCommits;
    private final Map<TierEffect, Integer> effects = new EnumMap<>(TierEffect.class);

    public SimTiers(SimCluster cluster, TierOptions options) {
        this.cluster = cluster;
        this.bug = options.bug();
        this.chance = new SimChance(cluster.world());
        this.invariants = new TierInvariants(cluster);
        this.bucket =
                new SimBucket(
                        new SimulatedStore(new Random(cluster.world().random().nextLong())),
                        invariants);
        this.shared = bug.shared(bucket);
        this.lateCommits = new LateCommits(cluster);
    }

    /** Returns the tiers of a cluster that has tiered topics. */
    public static SimTiers of(SimCluster cluster) {
        return cluster.workload(SimTiers.class).orElseThrow();
    }

    @Override
    public void attach() {
        cluster.decideWith(decisions());
        cluster.raft().withhold(lateCommits::keeps);
        for (SimBroker broker : cluster.brokers()) {
            broker.configure(BROKER_SETTINGS);
            broker.tierTo(() -> storeOf(broker), bug::plan);
        }
    }

    public SimBucket bucket() {
        return bucket;
    }

    TierInvariants invariants() {
        return invariants;
    }

    public LateCommits lateCommits() {
        return lateCommits;
    }

    void count(TierEffect effect) {
        effects.merge(effect, 1, Integer::sum);
    }

    Map<TierEffect, Integer> effects() {
        return effects;
    }

    /** Returns the decisions of the controllers, and checks each of them. */
    public Decisions decisions() {
        Decisions decisions = bug.decisions();
        return (state, command, at, timeMs) -> {
            CommandResult decision = decisions.decide(state, command, at, timeMs);
            invariants.onDecision(state, command, decision, at);
            return decision;
        };
    }

    /** Returns the store for a new process of a broker. */
    public ObjectStore storeOf(SimBroker broker) {
        return new ForwardingStore(bug.ofBroker(shared, cluster, broker)) {
            @Override
            public void put(String key, ObjectContent content) throws StoreException {
                requireAlive(broker);
                if (ObjectKey.parse(key).filter(invariants::isOvertaken).isPresent()) {
                    bucket.noteLate(key);
                }
                super.put(key, content);
            }

            @Override
            public void delete(String key) throws StoreException {
                requireAlive(broker);
                super.delete(key);
            }

            @Override
            public ByteBuffer get(String key, long position, int bytes) throws StoreException {
                ByteBuffer answer = super.get(key, position, bytes);
                if (ObjectKey.parse(key)
                        .flatMap(SimTiers.this::partitionOf)
                        .filter(entry -> position == 0 && !entry.isLedBy(broker.id()))
                        .isPresent()) {
                    count(TierEffect.FOLLOWER_DOWNLOAD);
                }
                return answer;
            }
        };
    }

    /** Stops a task whose machine has lost its power in the middle of it. */
    private static void requireAlive(SimBroker broker) throws StoreException {
        if (!broker.isUp()) {
            throw new StoreException(StoreException.Kind.UNAVAILABLE, broker + " is off");
        }
    }

    /** Returns the partition in whose present tier an object is. */
    Optional<PartitionEntry> partitionOf(ObjectKey key) {
        MetadataImage image = cluster.image();
        return image.tiers().topics().values().stream()
                .map(TieredStorageMetadata.Topic::tier)
                .filter(tier -> tier.tierId().equals(key.name().tierId()))
                .findFirst()
                .flatMap(tier -> image.partition(tier.topicId(), key.partition()));
    }

    /** Starts the readers. They run until the end. */
    @Override
    public void start() {
        bug.plantIn(cluster.world().network());
        for (int i = 0; i < READERS; i++) {
            askLater(cluster.clients().door());
        }
    }

    private void askLater(SimDoor door) {
        cluster.world().scheduler().after(chance.some(LONGEST_PAUSE), () -> ask(door));
    }

    private void ask(SimDoor door) {
        List<PartitionEntry> uploaded =
                invariants.partitions().stream()
                        .filter(each ->
                                invariants.logOf(each).startOffset()
                                        < invariants.logOf(each).endOffset())
                        .toList();
        if (uploaded.isEmpty()) {
            askLater(door);
            return;
        }
        PartitionEntry entry = chance.oneOf(uploaded);
        UploadedLog log = invariants.logOf(entry);
        door.moveOn(Optional.empty());
        log.at(
                        log.startOffset()
                                + chance.random()
                                        .nextInt((int) (log.endOffset() - log.startOffset())))
                .ifPresentOrElse(
                        new TierQuery(cluster, door, entry, next -> askLater(door))::askAbout,
                        () -> askLater(door));
    }

    @Override
    public void checkStep() {
        invariants.checkStep();
    }

    @Override
    public void heal() {
        bucket.heal();
    }
}
