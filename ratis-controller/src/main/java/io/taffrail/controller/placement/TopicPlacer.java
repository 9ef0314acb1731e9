// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooser of brokers for the new replicas of a topic. It spreads each partition over the racks, and
 * the topic's replicas, leaders and heirs over the brokers. The load of other topics decides only
 * who gets the remainder. A partition that is being moved counts at its target. Where sizes are
 * known, a replica goes only where it fits, and to a nearly full disk only if the racks or the
 * other disks leave no choice.
 *
 * <p>Decisions use it from {@link FeatureLevel#TOPIC_SPREAD}, so other results need another level.
 * For one thread and one decision.
 */
final class TopicPlacer {
    private record Drain(TopicId topicId, int brokerId) {}

    private final MetadataImage image;
    private final BrokerRacks racks;
    private final ReplicaDistribution cluster = new ReplicaDistribution();
    private final PlacementDiskBudget budget;
    private final NavigableSet<Integer> takers = new TreeSet<>();
    private final Collection<List<Integer>> takersByRack;
    private final Collection<List<Integer>> takersWhenAliveByRack;
    private final Map<Drain, List<List<Integer>>> drains = new HashMap<>(); // never iterated

    TopicPlacer(MetadataImage image, MeasuredSizes sizes) {
        this.budget = new PlacementDiskBudget(sizes, cluster);
        this.image = image;
        this.racks = new BrokerRacks(image);
        image.forEachPartition(partition -> cluster.add(partition.target(), 0));
        List<Integer> takersWhenAlive = new ArrayList<>();
        for (BrokerEntry broker : image.brokers()) {
            PlacementLoad load = new PlacementLoad(broker);
            if (load.takesReplicas()) {
                takers.add(broker.brokerId());
            }
            if (load.takesReplicasWhenAlive()) {
                takersWhenAlive.add(broker.brokerId());
            }
        }
        this.takersByRack = racks.group(takers);
        this.takersWhenAliveByRack = racks.group(takersWhenAlive);
    }

    /**
     * Returns the assignments of new partitions of a topic, which may be new too.
     *
     * @param factor at least 1, and allowed by {@link ReplicaPlacer#canPlace}
     */
    List<List<Integer>> place(TopicId topicId, int partitions, int factor) {
        ReplicaDistribution topic = loadOf(topicId);
        List<PlannedPartition> slots =
                Stream.generate(() -> new PlannedPartition(topic, cluster, List.of(), 0))
                        .limit(partitions)
                        .toList();
        int absent = Math.max(0, factor - takers.size());
        List<ReplicaPosition> followers = new ArrayList<>();
        for (int position = 0; position < factor; position++) {
            for (PlannedPartition slot : slots) {
                ReplicaPosition seat = new ReplicaPosition(slot, position);
                boolean mayBeDown =
                        slot.brokerIds().stream().filter(id -> !takers.contains(id)).count()
                                < absent;
                check(
                        fill(seat, mayBeDown ? takersWhenAliveByRack : takersByRack),
                        "no broker is left for replica %d of %d",
                        position,
                        factor);
                if (position != PlannedPartition.LEADER || factor == 1) {
                    followers.add(seat);
                }
            }
        }
        evenOut(topic, followers);
        return assignments(slots);
    }

    /**
     * Returns the assignments of partitions of a topic with another number of replicas, or empty if
     * too few brokers take replicas and have room.
     */
    Optional<List<List<Integer>>> resize(
            TopicId topicId, List<PartitionEntry> partitions, int factor) {
        ReplicaDistribution topic = loadOf(topicId);
        List<PlannedPartition> slots =
                partitions.stream().map(each -> budget.slot(topic, each)).toList();
        shrink(topic, slots, partitions, factor);
        List<ReplicaPosition> added = new ArrayList<>();
        for (PlannedPartition slot : largestFirst(slots)) {
            while (slot.brokerIds().size() < factor) {
                ReplicaPosition seat = new ReplicaPosition(slot, slot.brokerIds().size());
                if (!fill(seat, takersByRack)) {
                    return Optional.empty();
                }
                added.add(seat);
            }
        }
        evenOut(topic, added);
        evenOutBytes(added.stream().map(ReplicaPosition::slot).distinct().toList());
        return Optional.of(assignments(slots));
    }

    /** Sorts slots so that small partitions do not take the only room for a large one. */
    private static List<PlannedPartition> largestFirst(List<PlannedPartition> slots) {
        return slots.stream()
                .sorted(Comparator.comparingLong(PlannedPartition::bytes).reversed())
                .toList();
    }

    /** Exchanges the added replicas of these partitions until their bytes are even. */
    private void evenOutBytes(List<PlannedPartition> grown) {
        NavigableMap<Integer, BrokerDiskBudget> rooms = new TreeMap<>();
        takers.forEach(id -> rooms.put(id, budget.room(image.broker(id).orElseThrow())));
        BalancePlanBuilder balance = new BalancePlanBuilder(racks, cluster, rooms, grown);
        ByteTolerance tolerance = new ByteTolerance(balance);
        new ByteBalancer(
                        balance,
                        tolerance,
                        cluster,
                        ByteBalancer.Keep.ALL_COUNTS,
                        balance.assignments())
                .run(tolerance.accepted(), tolerance.aim());
        new LeaderBalancer(cluster, takers).run(grown);
    }

    /**
     * Returns a partition's target with another broker instead of this one, or empty if none can
     * take it.
     */
    Optional<List<Integer>> replacing(int brokerId, PartitionEntry partition) {
        List<Integer> target =
                drains.computeIfAbsent(new Drain(partition.topicId(), brokerId), this::plan)
                        .get(partition.partition());
        return target.contains(brokerId) ? Optional.empty() : Optional.of(target);
    }

    /**
     * Plans all partitions of the topic together, although a decision may move only some of them.
     */
    private List<List<Integer>> plan(Drain drain) {
        ReplicaDistribution topic = loadOf(drain.topicId());
        List<PlannedPartition> slots = new ArrayList<>();
        List<PlannedPartition> toMove = new ArrayList<>();
        int from = drain.brokerId();
        for (PartitionEntry each : image.topic(drain.topicId()).orElseThrow().partitions()) {
            PlannedPartition slot = budget.slot(topic, each);
            slots.add(slot);
            // A target that is given up keeps its other replicas, so they need no room elsewhere.
            if (slot.isOn(from) && (leaves(from) || each.adding().contains(from))) {
                toMove.add(slot);
            }
        }
        List<ReplicaPosition> replaced = new ArrayList<>();
        for (PlannedPartition slot : largestFirst(toMove)) {
            ReplicaPosition seat = new ReplicaPosition(slot, slot.brokerIds().indexOf(from));
            if (fill(seat, takersByRack)) {
                replaced.add(seat);
            }
        }
        evenOut(topic, replaced);
        return assignments(slots);
    }

    private boolean leaves(int brokerId) {
        return image.broker(brokerId).filter(BrokerEntry::decommissioning).isPresent();
    }

    private ReplicaDistribution loadOf(TopicId topicId) {
        ReplicaDistribution topic = new ReplicaDistribution();
        image.topic(topicId).stream()
                .flatMap(found -> found.partitions().stream())
                .forEach(each -> topic.add(each.target(), 0));
        return topic;
    }

    private static List<List<Integer>> assignments(List<PlannedPartition> slots) {
        return slots.stream().map(PlannedPartition::brokerIds).toList();
    }

    /**
     * Gives a seat to the best candidate, and to the lowest id among equals. Returns false if all
     * have the partition or lack the room.
     */
    private boolean fill(ReplicaPosition seat, Collection<List<Integer>> candidatesByRack) {
        PlannedPartition slot = seat.slot();
        List<Integer> staying = stayingBeside(seat);
        long[] best = {Integer.MAX_VALUE};
        for (List<Integer> rack : candidatesByRack) {
            int inRack = racks.inRackOf(rack.get(0), staying);
            if (inRack > best[0]) {
                continue;
            }
            for (int id : rack) {
                long[] rank = {
                    inRack,
                    budget.excessBytes(slot, id),
                    inRole(slot.topic(), seat, id),
                    inRole(cluster, seat, id),
                    slot.topic().replicas(id),
                    cluster.replicas(id),
                    id
                };
                if (Arrays.compare(rank, best) < 0 && !slot.isOn(id) && budget.fits(slot, id)) {
                    best = rank;
                }
            }
        }
        if (best[0] == Integer.MAX_VALUE) {
            return false;
        }
        slot.put(seat.position(), (int) best[best.length - 1]);
        return true;
    }

    /**
     * Returns the other brokers of a seat's partition, without those that are being decommissioned.
     */
    private List<Integer> stayingBeside(ReplicaPosition seat) {
        List<Integer> all = seat.slot().brokerIds();
        return all.stream()
                .filter(id -> all.indexOf(id) != seat.position() && !leaves(id))
                .toList();
    }

    /** Returns how often a broker has the role that comes with a seat. */
    private static int inRole(ReplicaDistribution load, ReplicaPosition seat, int brokerId) {
        return switch (seat.position()) {
            case PlannedPartition.LEADER -> load.leaders(brokerId);
            case PlannedPartition.HEIR -> load.inherits(brokerId, seat.slot().leader());
            default -> 0;
        };
    }

    /**
     * Corrects the choices of {@link #fill}, which sees one partition at a time. For example, the
     * last partitions may all be on the emptiest broker already.
     */
    private void evenOut(ReplicaDistribution topic, List<ReplicaPosition> filled) {
        levelReplicas(
                topic,
                filled,
                (seat, id) ->
                        !seat.slot().original().contains(id) && budget.fitsWell(seat.slot(), id));
        new LeaderBalancer(cluster, takers)
                .run(filled.stream().map(ReplicaPosition::slot).distinct().toList());
    }

    /**
     * Evens out the topic's replicas, if possible without harm to leaders and heirs, and then the
     * total.
     */
    private void levelReplicas(
            ReplicaDistribution topic,
            List<ReplicaPosition> open,
            BiPredicate<ReplicaPosition, Integer> eligible) {
        List<ReplicaPosition> seats =
                open.stream().filter(seat -> takers.contains(seat.holder())).toList();
        BiPredicate<ReplicaPosition, Integer> harmless =
                eligible.and((seat, id) -> keepsRoles(topic, seat, id));
        level(seats, topic, harmless.and((seat, id) -> keepsRoles(cluster, seat, id)));
        level(seats, topic, harmless);
        level(seats, topic, eligible);
        // Only the remainder of the topic can go elsewhere, so a few seats are enough.
        level(
                seats.subList(Math.max(0, seats.size() - 10 * takers.size()), seats.size()),
                cluster,
                harmless.and((seat, id) -> topic.replicas(id) < topic.replicas(seat.holder())));
    }

    private static boolean keepsRoles(ReplicaDistribution load, ReplicaPosition seat, int taker) {
        return seat.position() > PlannedPartition.HEIR
                || inRole(load, seat, taker) < inRole(load, seat, seat.holder());
    }

    private void level(
            List<ReplicaPosition> seats,
            ReplicaDistribution load,
            BiPredicate<ReplicaPosition, Integer> allowed) {
        LongSummaryStatistics counts =
                takers.stream().mapToLong(load::replicas).summaryStatistics();
        if (!seats.isEmpty() && counts.getMax() - counts.getMin() > 1) {
            HandoffChainSearch.level(
                    seats,
                    load::replicas,
                    this::inEqualOrBetterRacks,
                    (seat, id) -> !seat.slot().isOn(id) && allowed.test(seat, id));
        }
    }

    private List<Integer> inEqualOrBetterRacks(ReplicaPosition seat) {
        List<Integer> staying = stayingBeside(seat);
        int inRack = racks.inRackOf(seat.holder(), staying);
        List<Integer> candidates = new ArrayList<>();
        for (List<Integer> rack : takersByRack) {
            if (racks.inRackOf(rack.get(0), staying) <= inRack) {
                candidates.addAll(rack);
            }
        }
        return candidates;
    }

    /**
     * Removes the replicas above the factor, and chooses among those in sync so that the rest is
     * even.
     */
    private void shrink(
            ReplicaDistribution topic,
            List<PlannedPartition> slots,
            List<PartitionEntry> partitions,
            int factor) {
        Map<ReplicaPosition, List<Integer>> alternatives = new LinkedHashMap<>();
        for (int i = 0; i < slots.size(); i++) {
            PlannedPartition slot = slots.get(i);
            PartitionEntry partition = partitions.get(i);
            while (slot.brokerIds().size() > factor) {
                dropOne(slot, partition);
            }
            List<Integer> inSync =
                    slot.original().stream().filter(partition.isr()::contains).toList();
            IntStream.range(PlannedPartition.HEIR, slot.brokerIds().size())
                    .mapToObj(position -> new ReplicaPosition(slot, position))
                    .filter(seat ->
                            slot.original().size() > factor && !partition.isLedBy(seat.holder()))
                    .forEach(seat -> alternatives.put(seat, inSync));
        }
        levelReplicas(
                topic,
                List.copyOf(alternatives.keySet()),
                (seat, id) -> alternatives.get(seat).contains(id));
    }

    /**
     * Removes the replica that a partition can best do without. Prefers one on a leaving broker,
     * then one that is not in sync, then one that does not lead, then one on a rack with other
     * replicas, then the last.
     */
    private void dropOne(PlannedPartition slot, PartitionEntry partition) {
        Comparator<Integer> leastNeeded =
                Comparator.comparing((Integer id) -> !leaves(id))
                        .thenComparing(id -> partition.isr().contains(id))
                        .thenComparing(id -> id == slot.leader() || partition.isLedBy(id))
                        .thenComparingInt(id -> -racks.inRackOf(id, slot.brokerIds()))
                        .thenComparingInt(id -> -slot.brokerIds().indexOf(id));
        int dropped = Collections.min(slot.brokerIds(), leastNeeded);
        slot.assign(slot.brokerIds().stream().filter(id -> id != dropped).toList());
    }
}
