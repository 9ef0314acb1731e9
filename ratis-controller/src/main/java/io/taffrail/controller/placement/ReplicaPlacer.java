// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.cluster.BrokerEntry;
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
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Placer of the replicas of new partitions, one partition after the other. It prefers racks that do
 * not have the partition yet, then brokers with few replicas. Among the chosen brokers, the
 * preferred leader will be the broker that has this role least often. The other replicas go to
 * brokers that have it most often, which leaves the rest for the next partitions. Counts what it
 * has placed. For one thread and one decision.
 */
public final class ReplicaPlacer {
    private static final int NO_BROKER = -1;

    private final NavigableMap<Integer, BrokerLoad> brokers = new TreeMap<>();
    private final List<BrokerLoad> takers;
    private final List<BrokerLoad> takersWhenAlive;

    /** Counts the replicas and preferred leaderships that brokers have now. */
    public ReplicaPlacer(MetadataImage image) {
        for (BrokerEntry broker : image.brokers()) {
            brokers.put(broker.brokerId(), new BrokerLoad(broker));
        }
        image.forEachPartition(this::count);
        takers = brokers.values().stream().filter(BrokerLoad::takesReplicas).toList();
        takersWhenAlive =
                brokers.values().stream().filter(BrokerLoad::takesReplicasWhenAlive).toList();
    }

    private void count(PartitionEntry partition) {
        List<ReplicaEntry> replicas = partition.replicas();
        for (ReplicaEntry replica : replicas) {
            BrokerLoad load = brokers.get(replica.brokerId());
            if (load != null) {
                load.add(replica.directoryId());
            }
        }
        BrokerLoad first = brokers.get(replicas.get(0).brokerId());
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
        BrokerLoad load = brokers.get(brokerId);
        return load != null && load.hasDirectory();
    }

    /**
     * Places the next partition, with the preferred leader first.
     *
     * @param replicationFactor at least 1, and allowed by {@link #canPlace}
     */
    public List<ReplicaPlace> place(int replicationFactor) {
        check(
                replicationFactor >= 1 && canPlace(replicationFactor),
                "cannot place %d replicas on %d brokers",
                replicationFactor,
                takers.size());
        List<BrokerLoad> chosen = new ArrayList<>();
        Map<String, Integer> chosenByRack = new HashMap<>(); // looked up only, never iterated
        for (int i = 0; i < replicationFactor; i++) {
            BrokerLoad next = next(chosen, chosenByRack);
            chosen.add(next);
            chosenByRack.merge(next.rack(), 1, Integer::sum);
        }
        leaderFirst(chosen);
        return occupy(chosen);
    }

    /** Places one replica on a broker, which must be able to hold it. */
    public ReplicaPlace add(int brokerId) {
        BrokerLoad load = brokers.get(brokerId);
        ReplicaPlace place = new ReplicaPlace(brokerId, load.nextDirectory());
        load.add(place.directoryId());
        return place;
    }

    /**
     * Chooses the broker that gets one more replica of a partition, and counts the replica.
     *
     * @param present brokers that have the partition
     * @return the broker, or empty if no other one takes replicas
     */
    OptionalInt next(Collection<Integer> present) {
        OptionalInt next = successor(present, NO_BROKER);
        next.ifPresent(this::add);
        return next;
    }

    /**
     * Chooses the broker that a partition can best do without, and subtracts its replica. Prefers a
     * replica that is not in sync, then one on a rack with other replicas, then one on the broker
     * with the most replicas. The leader and the preferred leader stay if they are in sync.
     *
     * @param present brokers that have the partition, the preferred leader first; at least two
     */
    int dispensable(PartitionEntry partition, List<Integer> present) {
        Map<String, Integer> byRack = new HashMap<>(); // looked up only, never iterated
        present.forEach(id -> byRack.merge(rack(id), 1, Integer::sum));
        Comparator<Integer> leastNeeded =
                Comparator.comparing((Integer id) -> partition.isr().contains(id))
                        .thenComparing(
                                id ->
                                        id.equals(present.get(0))
                                                || partition.leader().equals(OptionalInt.of(id)))
                        .thenComparing(id -> -byRack.get(rack(id)))
                        .thenComparing(id -> -replicas(id));
        int chosen = present.stream().min(leastNeeded).orElseThrow();
        if (brokers.containsKey(chosen)) {
            brokers.get(chosen).remove();
        }
        return chosen;
    }

    private String rack(int brokerId) {
        BrokerLoad load = brokers.get(brokerId);
        return load == null ? "" : load.rack();
    }

    private int replicas(int brokerId) {
        BrokerLoad load = brokers.get(brokerId);
        return load == null ? 0 : load.replicas();
    }

    /**
     * Returns the broker that takes over a replica from a leaving one, or empty if no other one
     * takes replicas.
     *
     * @param present brokers that have the partition, including the leaving one
     */
    public OptionalInt successor(Collection<Integer> present, int leaving) {
        Map<String, Integer> staying = new HashMap<>(); // looked up only, never iterated
        for (int brokerId : present) {
            BrokerLoad load = brokers.get(brokerId);
            if (load != null && brokerId != leaving) {
                staying.merge(load.rack(), 1, Integer::sum);
            }
        }
        return takers.stream() // sorted by id, so the lowest wins among equals
                .filter(load -> !present.contains(load.brokerId()))
                .min(
                        Comparator.comparingInt(
                                        (BrokerLoad load) -> staying.getOrDefault(load.rack(), 0))
                                .thenComparingInt(BrokerLoad::replicas))
                .map(load -> OptionalInt.of(load.brokerId()))
                .orElse(OptionalInt.empty());
    }

    /**
     * Places a partition on the given brokers, in their order. Each must be able to hold a replica.
     */
    public List<ReplicaPlace> placeOn(List<Integer> brokerIds) {
        return occupy(brokerIds.stream().map(brokers::get).toList());
    }

    private BrokerLoad next(List<BrokerLoad> chosen, Map<String, Integer> chosenByRack) {
        int sign = chosen.isEmpty() ? 1 : -1;
        Comparator<BrokerLoad> order =
                Comparator.comparingInt(
                                (BrokerLoad load) -> chosenByRack.getOrDefault(load.rack(), 0))
                        .thenComparingInt(BrokerLoad::replicas)
                        .thenComparingInt(load -> sign * load.preferredLeaders());
        List<BrokerLoad> candidates = chosen.size() < takers.size() ? takers : takersWhenAlive;
        return candidates.stream() // sorted by id, so the lowest wins among equals
                .filter(load -> !chosen.contains(load))
                .min(order)
                .orElseThrow();
    }

    private static void leaderFirst(List<BrokerLoad> chosen) {
        BrokerLoad leader =
                chosen.stream()
                        .min(Comparator.comparingInt(BrokerLoad::preferredLeaders))
                        .orElseThrow();
        chosen.remove(leader);
        chosen.add(0, leader);
    }

    private List<ReplicaPlace> occupy(List<BrokerLoad> chosen) {
        List<ReplicaPlace> places = new ArrayList<>();
        for (BrokerLoad load : chosen) {
            places.add(add(load.brokerId()));
        }
        chosen.get(0).addPreferredLeader();
        return places;
    }

    /**
     * Returns a better broker for a replica that {@link #next} has placed, or the same one if there
     * is none.
     *
     * @param present brokers that have the partition, including {@code chosen}
     */
    int reconsider(Collection<Integer> present, int chosen) {
        brokers.get(chosen).remove();
        List<Integer> others = present.stream().filter(id -> id != chosen).toList();
        int best = successor(others, NO_BROKER).orElseThrow();
        int kept = replicas(best) < replicas(chosen) ? best : chosen;
        add(kept);
        return kept;
    }
}
