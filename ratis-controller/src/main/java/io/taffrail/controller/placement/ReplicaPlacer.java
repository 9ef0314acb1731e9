// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Placer of new replicas in the directories of their brokers, which {@link TopicPlacer} chooses.
 *
 * <p>Replay only: below {@link FeatureLevel#TOPIC_SPREAD} it also chooses the brokers, exactly as
 * released builds do. It prefers racks that do not have the partition yet, then brokers with few
 * replicas. Among the chosen brokers, the preferred leader will be the broker that has this role
 * least often. The other replicas go to brokers that have it most often, which leaves the rest for
 * the next partitions. Counts what it has placed. For one thread and one decision.
 */
public final class ReplicaPlacer {

    private final NavigableMap<Integer, PlacementLoad> brokers = new TreeMap<>();
    private final List<PlacementLoad> takers;
    private final List<PlacementLoad> takersWhenAlive;
    private final MetadataImage image;
    private final MeasuredSizes sizes;
    private Optional<TopicPlacer> byTopic = Optional.empty();

    /** Counts the replicas and preferred leaderships that brokers have now. */
    public ReplicaPlacer(MetadataImage image) {
        this(image, MeasuredSizes.NONE);
    }

    /** Creates a placer whose {@link #replacing} considers disk space. */
    public ReplicaPlacer(MetadataImage image, MeasuredSizes sizes) {
        this.sizes = sizes;
        this.image = image;
        for (BrokerEntry broker : image.brokers()) {
            brokers.put(broker.brokerId(), new PlacementLoad(broker));
        }
        image.forEachPartition(this::count);
        takers = brokers.values().stream().filter(PlacementLoad::takesReplicas).toList();
        takersWhenAlive =
                brokers.values().stream().filter(PlacementLoad::takesReplicasWhenAlive).toList();
    }

    private void count(PartitionEntry partition) {
        List<ReplicaEntry> replicas = partition.replicas();
        for (ReplicaEntry replica : replicas) {
            PlacementLoad load = brokers.get(replica.brokerId());
            if (load != null) {
                load.add(replica.directoryId());
            }
        }
        PlacementLoad first = brokers.get(replicas.get(0).brokerId());
        if (first != null) {
            first.addPreferredLeader();
        }
    }

    /** Returns the number of brokers that take new replicas: alive, not leaving, and with room. */
    public int takers() {
        return takers.size();
    }

    /** Returns whether this many replicas fit, if fewer than half go to brokers that are down. */
    public boolean canPlace(int replicationFactor) {
        return replicationFactor <= takersWhenAlive.size() && replicationFactor / 2 < takers.size();
    }

    /**
     * Returns whether a client may assign a replica to a broker: it is registered and has an online
     * directory.
     */
    public boolean canHold(int brokerId) {
        PlacementLoad load = brokers.get(brokerId);
        return load != null && load.hasDirectory();
    }

    /**
     * Places new partitions of a topic, each with the preferred leader first.
     *
     * @param replicationFactor at least 1, and allowed by {@link #canPlace}
     */
    public List<List<ReplicaLocation>> place(
            TopicId topicId, int partitions, int replicationFactor) {
        check(
                partitions == 0 || (replicationFactor >= 1 && canPlace(replicationFactor)),
                "cannot place %d replicas on %d brokers",
                replicationFactor,
                takers.size());
        if (spreadsTopics()) {
            return byTopic().place(topicId, partitions, replicationFactor).stream()
                    .map(this::placeOn)
                    .toList();
        }
        return IntStream.range(0, partitions)
                .mapToObj(i -> placeByTotals(replicationFactor))
                .toList();
    }

    private boolean spreadsTopics() {
        return image.featureLevel() >= FeatureLevel.TOPIC_SPREAD;
    }

    private TopicPlacer byTopic() {
        if (byTopic.isEmpty()) {
            byTopic = Optional.of(new TopicPlacer(image, sizes));
        }
        return byTopic.get();
    }

    private List<ReplicaLocation> placeByTotals(int replicationFactor) {
        List<PlacementLoad> chosen = new ArrayList<>();
        Map<String, Integer> chosenByRack = new HashMap<>(); // looked up only, never iterated
        for (int i = 0; i < replicationFactor; i++) {
            PlacementLoad next = next(chosen, chosenByRack);
            chosen.add(next);
            chosenByRack.merge(next.rack(), 1, Integer::sum);
        }
        leaderFirst(chosen);
        return occupy(chosen);
    }

    /** Places one replica on a broker, which must be able to hold it. */
    public ReplicaLocation add(int brokerId) {
        PlacementLoad load = brokers.get(brokerId);
        ReplicaLocation place = new ReplicaLocation(brokerId, load.nextDirectory());
        load.add(place.directoryId());
        return place;
    }

    /**
     * Returns a partition's target with another broker instead of this one, or empty if none can
     * take it.
     */
    public Optional<List<Integer>> replacing(int brokerId, PartitionEntry partition) {
        if (spreadsTopics()) {
            return byTopic().replacing(brokerId, partition);
        }
        List<Integer> target = partition.target();
        return successor(target, brokerId)
                .map(next -> target.stream().map(id -> id == brokerId ? next : id).toList());
    }

    private Optional<Integer> successor(Collection<Integer> present, int leaving) {
        Map<String, Integer> staying = new HashMap<>(); // looked up only, never iterated
        for (int brokerId : present) {
            PlacementLoad load = brokers.get(brokerId);
            if (load != null && brokerId != leaving) {
                staying.merge(load.rack(), 1, Integer::sum);
            }
        }
        return takers.stream() // sorted by id, so the lowest wins among equals
                .filter(load -> !present.contains(load.brokerId()))
                .min(
                        Comparator.comparingInt((PlacementLoad load) ->
                                        staying.getOrDefault(load.rack(), 0))
                                .thenComparingInt(PlacementLoad::replicas))
                .map(PlacementLoad::brokerId);
    }

    /**
     * Places a partition on the given brokers, in their order. Each must be able to hold a replica.
     */
    public List<ReplicaLocation> placeOn(List<Integer> brokerIds) {
        return occupy(brokerIds.stream().map(brokers::get).toList());
    }

    private PlacementLoad next(List<PlacementLoad> chosen, Map<String, Integer> chosenByRack) {
        int sign = chosen.isEmpty() ? 1 : -1;
        Comparator<PlacementLoad> order =
                Comparator.comparingInt(
                                (PlacementLoad load) -> chosenByRack.getOrDefault(load.rack(), 0))
                        .thenComparingInt(PlacementLoad::replicas)
                        .thenComparingInt(load -> sign * load.preferredLeaders());
        List<PlacementLoad> candidates = chosen.size() < takers.size() ? takers : takersWhenAlive;
        return candidates.stream() // sorted by id, so the lowest wins among equals
                .filter(load -> !chosen.contains(load))
                .min(order)
                .orElseThrow();
    }

    private static void leaderFirst(List<PlacementLoad> chosen) {
        PlacementLoad leader =
                chosen.stream()
                        .min(Comparator.comparingInt(PlacementLoad::preferredLeaders))
                        .orElseThrow();
        chosen.remove(leader);
        chosen.add(0, leader);
    }

    private List<ReplicaLocation> occupy(List<PlacementLoad> chosen) {
        List<ReplicaLocation> places = new ArrayList<>();
        for (PlacementLoad load : chosen) {
            places.add(add(load.brokerId()));
        }
        chosen.get(0).addPreferredLeader();
        return places;
    }
}
