// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Cluster in which each placement and each plan takes effect at once. */
final class Layout {
    final Map<TopicId, Map<Integer, Long>> sizes = new HashMap<>();
    final Map<Integer, MeasuredSizes.Disk> disks = new HashMap<>();
    MetadataImage image = MetadataImage.EMPTY;
    private final int racks;

    Layout(int brokers, int racks) {
        this.racks = racks;
        atLevel(FeatureLevel.MAX);
        addBrokers(brokers);
    }

    void atLevel(int level) {
        image = image.apply(new MetadataChange.FeatureLevelChanged(level));
    }

    void addBrokers(int count) {
        for (int i = 0; i < count; i++) {
            int id = image.brokers().size();
            image =
                    image.apply(
                            new MetadataChange.BrokerChanged(
                                    BalancePlanPropertyTest.broker(id, racks)));
            disks.put(id, new MeasuredSizes.Disk(1L << 50, 1L << 50));
        }
    }

    void change(int brokerId, UnaryOperator<BrokerEntry> change) {
        image =
                image.apply(
                        new MetadataChange.BrokerChanged(
                                change.apply(image.broker(brokerId).orElseThrow())));
    }

    /** Creates a topic. Its name is t0, t1 and so on. */
    TopicId create(int partitions, int factor, IntToLongFunction bytes) {
        TopicId id = define(factor);
        addPartitions(id, partitions, bytes);
        return id;
    }

    TopicId define(int factor) {
        TopicId id = new TopicId(1, sizes.size() + 1L);
        image =
                image.apply(
                        new MetadataChange.TopicChanged(
                                new TopicEntry(
                                        id,
                                        "t" + sizes.size(),
                                        new TreeMap<>(),
                                        PartitionerType.MURMUR2,
                                        factor)));
        sizes.put(id, new HashMap<>());
        return id;
    }

    void addPartitions(TopicId id, int count, IntToLongFunction bytes) {
        for (List<ReplicaLocation> places :
                new ReplicaPlacer(image).place(id, count, topic(id).topic().replicationFactor())) {
            int partition = topic(id).partitions().size();
            assign(id, partition, places.stream().map(ReplicaLocation::brokerId).toList());
            sizes.get(id).put(partition, bytes.applyAsLong(partition));
        }
    }

    void assign(TopicId id, int partition, List<Integer> ids) {
        List<ReplicaEntry> replicas =
                ids.stream()
                        .map(broker ->
                                new ReplicaEntry(
                                        broker,
                                        BalancePlanPropertyTest.directory(broker),
                                        true,
                                        ReplicaFault.NONE,
                                        1))
                        .toList();
        PartitionEntry entry =
                new PartitionEntry(
                        id,
                        partition,
                        replicas,
                        OptionalInt.of(ids.get(0)),
                        0,
                        0,
                        ids,
                        List.of(),
                        List.of(),
                        1,
                        false,
                        List.of(),
                        List.of());
        image = image.apply(new MetadataChange.PartitionChanged(entry));
    }

    BalancePlan plan() {
        return BalancePlan.of(
                image, new MeasuredSizes(sizes, disks), any -> true, Integer.MAX_VALUE);
    }

    BalancePlan balance() {
        BalancePlan plan = plan();
        apply(plan.assignments());
        return plan;
    }

    void apply(List<BalancePlan.Assignment> assignments) {
        assignments.forEach(each -> assign(each.topicId(), each.partition(), each.brokerIds()));
    }

    void resize(TopicId id, int factor) {
        apply(
                ReplicationFactorPlan.of(
                                image,
                                new MeasuredSizes(sizes, disks),
                                topic(id),
                                factor,
                                Integer.MAX_VALUE)
                        .orElseThrow()
                        .assignments());
    }

    /** Decommissions a broker, with one decision for each few partitions. */
    void drain(int brokerId) {
        change(brokerId, broker -> broker.withDecommissioning(true));
        List<PartitionEntry> held =
                partitions().filter(each -> each.target().contains(brokerId)).toList();
        for (int from = 0; from < held.size(); from += 10) {
            ReplicaPlacer placer = new ReplicaPlacer(image, new MeasuredSizes(sizes, disks));
            for (PartitionEntry each : held.subList(from, Math.min(held.size(), from + 10))) {
                assign(
                        each.topicId(),
                        each.partition(),
                        placer.replacing(brokerId, each).orElseThrow());
            }
        }
    }

    private TopicImage topic(TopicId id) {
        return image.topic(id).orElseThrow();
    }

    /**
     * Returns the partitions of these topics, or of all if none is given. So do the counts below.
     */
    private Stream<PartitionEntry> partitions(TopicId... topics) {
        return (topics.length == 0 ? image.topicIdsByName().values().stream() : Stream.of(topics))
                .flatMap(id -> topic(id).partitions().stream());
    }

    List<List<Integer>> targets(TopicId... topics) {
        return partitions(topics).map(PartitionEntry::target).toList();
    }

    private IntStream staying() {
        return image.brokers().stream()
                .filter(broker -> !broker.decommissioning())
                .mapToInt(BrokerEntry::brokerId);
    }

    private long[] count(
            IntStream brokers, BiPredicate<List<Integer>, Integer> counts, TopicId... topics) {
        List<List<Integer>> targets = targets(topics);
        return brokers.mapToLong(id -> targets.stream().filter(ids -> counts.test(ids, id)).count())
                .toArray();
    }

    long[] replicas(TopicId... topics) {
        return count(staying(), List::contains, topics);
    }

    long[] leaders(TopicId... topics) {
        return count(staying(), (ids, id) -> ids.indexOf(id) == 0, topics);
    }

    /** Returns the leaderships that each other broker gets if this one fails. */
    long[] heirs(int failed, TopicId... topics) {
        return count(
                staying().filter(id -> id != failed),
                (ids, id) -> ids.get(0) == failed && ids.indexOf(id) == 1,
                topics);
    }

    long[] bytes(TopicId... topics) {
        return staying()
                .mapToLong(id ->
                        partitions(topics)
                                .filter(each -> each.replicaOn(id).isPresent())
                                .mapToLong(each -> sizes.get(each.topicId()).get(each.partition()))
                                .sum())
                .toArray();
    }

    static long gap(long[] figures) {
        LongSummaryStatistics all = LongStream.of(figures).summaryStatistics();
        return all.getMax() - all.getMin();
    }

    /** Returns the largest difference as a percentage of the mean. */
    static double gapPercent(long[] figures) {
        return 100.0 * gap(figures) / LongStream.of(figures).average().orElseThrow();
    }
}
