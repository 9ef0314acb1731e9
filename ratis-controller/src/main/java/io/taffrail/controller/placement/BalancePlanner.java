// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Plans the reassignments that balance replicas across the brokers. It loads the metadata and the
 * measured sizes into a {@code BalancePlanBuilder}, runs the balancers, and returns the most urgent
 * changes with their figures and warnings. For one thread and one plan.
 */
final class BalancePlanner {
    private static final int NAMED_PARTITIONS = 5;

    /** Reason why a partition is left as it is. */
    private enum Obstacle {
        UNKNOWN_SIZE("no leader reported their size, which counts as 0 bytes"),
        BROKER_DOWN("one of their brokers is down"),
        MOVING("they are being moved, and count at their targets");

        private final String text;

        Obstacle(String text) {
            this.text = text;
        }
    }

    private final MetadataImage image;
    private final MeasuredSizes sizes;
    private final boolean sizesKnown;
    private final ReplicaDistribution cluster = new ReplicaDistribution();
    private final NavigableMap<Integer, BrokerDiskBudget> rooms = new TreeMap<>();
    private final Map<PlannedPartition, PartitionEntry> partitions = new LinkedHashMap<>();
    private final Map<Obstacle, List<PartitionEntry>> leftOut = new TreeMap<>();

    BalancePlanner(MetadataImage image, MeasuredSizes sizes) {
        this.image = image;
        this.sizes = sizes;
        this.sizesKnown = !sizes.equals(MeasuredSizes.NONE);
    }

    BalancePlan plan(Predicate<PartitionEntry> mayChange, int atMost) {
        for (BrokerEntry broker : image.brokers()) {
            if (broker.active()
                    && !broker.decommissioning()
                    && new PlacementLoad(broker).hasDirectory()) {
                rooms.put(
                        broker.brokerId(),
                        new BrokerDiskBudget(
                                broker, Optional.ofNullable(sizes.disks().get(broker.brokerId()))));
            }
        }
        for (TopicId topicId : image.topicIdsByName().values()) {
            ReplicaDistribution topic = new ReplicaDistribution();
            image.topic(topicId)
                    .orElseThrow()
                    .partitions()
                    .forEach(each -> count(each, topic, mayChange.test(each)));
        }
        BalancePlanBuilder balance =
                new BalancePlanBuilder(
                        new BrokerRacks(image), cluster, rooms, List.copyOf(partitions.keySet()));
        BalancerPipeline balancing = new BalancerPipeline(balance, sizesKnown);
        balancing.run();

        List<PlannedPartition> changed =
                balance.slots().stream()
                        .filter(slot -> !slot.brokerIds().equals(slot.original()))
                        .toList();
        List<PlannedPartition> chosen = mostUrgent(changed, atMost);
        List<String> warnings = warnings(balance);
        if (balancing.countsGaveWay() && !chosen.isEmpty()) {
            warnings.add(
                    "some partitions are so large that their brokers get fewer replicas than the others");
        }
        if (chosen.size() < changed.size()) {
            warnings.add(
                    "the plan is limited to %d of %d changes: balance again when they are done"
                            .formatted(chosen.size(), changed.size()));
        }
        return new BalancePlan(
                chosen.stream().map(this::assignment).toList(),
                chosen.stream().mapToInt(slot -> slot.added().size()).sum(),
                sizesKnown ? brokerBytes(chosen) : List.of(),
                warnings);
    }

    private void count(PartitionEntry partition, ReplicaDistribution topic, boolean selected) {
        long bytes = sizes.of(partition).orElse(0);
        List<Integer> target = partition.target();
        // A topic that had to make up for the bytes of the others would not be spread itself.
        topic.add(target, selected ? bytes : 0);
        cluster.add(target, selected ? bytes : 0);
        partition.adding().stream()
                .filter(rooms::containsKey)
                .forEach(id -> rooms.get(id).arrive(bytes));
        partition.removing().stream()
                .filter(rooms::containsKey)
                .forEach(id -> rooms.get(id).leave(bytes));
        Optional<Obstacle> obstacle =
                obstacle(partition).filter(found -> selected || found == Obstacle.UNKNOWN_SIZE);
        if (obstacle.isPresent()) {
            leftOut.computeIfAbsent(obstacle.get(), key -> new ArrayList<>()).add(partition);
        } else if (selected) {
            partitions.put(new PlannedPartition(topic, cluster, target, bytes), partition);
        }
    }

    private Optional<Obstacle> obstacle(PartitionEntry partition) {
        if (sizesKnown && sizes.of(partition).isEmpty()) {
            return Optional.of(Obstacle.UNKNOWN_SIZE);
        }
        if (partition.moving()) {
            return Optional.of(Obstacle.MOVING);
        }
        // A move could have to wait for the missing replica.
        return partition.replicas().stream().allMatch(this::serves)
                ? Optional.empty()
                : Optional.of(Obstacle.BROKER_DOWN);
    }

    private boolean serves(ReplicaEntry replica) {
        return image.broker(replica.brokerId())
                .filter(broker -> broker.active() && broker.online(replica.directoryId()))
                .isPresent();
    }

    /** Prefers changes that free a full broker, then large ones. Keeps their order. */
    private List<PlannedPartition> mostUrgent(List<PlannedPartition> changed, int atMost) {
        Set<PlannedPartition> urgent =
                changed.stream()
                        .sorted(
                                Comparator.comparing(this::leavesFullBroker)
                                        .thenComparingLong(
                                                slot -> (slot.bytes() + 1) * slot.added().size())
                                        .reversed())
                        .limit(atMost)
                        .collect(Collectors.toSet());
        return changed.stream().filter(urgent::contains).toList();
    }

    private boolean leavesFullBroker(PlannedPartition slot) {
        return slot.original().stream()
                .anyMatch(id -> !slot.isOn(id) && image.broker(id).orElseThrow().readOnly());
    }

    private BalancePlan.Assignment assignment(PlannedPartition slot) {
        PartitionEntry partition = partitions.get(slot);
        return new BalancePlan.Assignment(
                partition.topicId(), partition.partition(), slot.brokerIds());
    }

    private List<BalancePlan.BrokerBytes> brokerBytes(List<PlannedPartition> chosen) {
        ReplicaDistribution before = new ReplicaDistribution();
        ReplicaDistribution change = new ReplicaDistribution();
        ReplicaDistribution copied = new ReplicaDistribution();
        image.forEachPartition(each -> before.add(each.target(), sizes.of(each).orElse(0)));
        for (PlannedPartition slot : chosen) {
            change.subtract(slot.original(), slot.bytes());
            change.add(slot.brokerIds(), slot.bytes());
            copied.add(slot.added(), slot.bytes());
        }
        return image.brokers().stream()
                .map(BrokerEntry::brokerId)
                .map(id ->
                        new BalancePlan.BrokerBytes(
                                id,
                                before.bytes(id),
                                before.bytes(id) + change.bytes(id),
                                copied.bytes(id)))
                .toList();
    }

    private List<String> warnings(BalancePlanBuilder balance) {
        List<String> warnings = new ArrayList<>();
        leftOut.forEach((obstacle, all) ->
                warnings.add(
                        "these partitions stay as they are, because %s: %s"
                                .formatted(obstacle.text, names(all))));
        double share = balance.ofBrokers(cluster::bytes).getAverage();
        for (int id : balance.brokers()) {
            BrokerDiskBudget room = balance.room(id);
            if (sizesKnown && !sizes.disks().containsKey(id)) {
                warnings.add(
                        "broker %d did not report its free space: check that it has room"
                                .formatted(id));
            } else if (room.lackingBytes() > 0) {
                warnings.add(
                        "broker %d is full, and the plan frees too little of its disk: enlarge it, delete data, or add a broker in the same rack"
                                .formatted(id));
            } else if (room.hasRefused() && cluster.bytes(id) < 0.95 * share) {
                warnings.add(
                        "broker %d gets less than its share, because its disk has no room for more"
                                .formatted(id));
            }
        }
        return warnings;
    }

    private String names(List<PartitionEntry> all) {
        String more =
                all.size() > NAMED_PARTITIONS
                        ? " and " + (all.size() - NAMED_PARTITIONS) + " more"
                        : "";
        return all.stream()
                .limit(NAMED_PARTITIONS)
                .map(each ->
                        image.topic(each.topicId()).orElseThrow().topic().name()
                                + "-"
                                + each.partition())
                .collect(Collectors.joining(", ", "", more));
    }
}
