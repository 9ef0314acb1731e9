// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicImage;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ReplicationFactorPlanPropertyTest {
    private static final int UNLIMITED = 10_000;

    private static TopicImage topic(MetadataImage image) {
        return image.topic(BalancePlanPropertyTest.TOPIC).orElseThrow();
    }

    private static Map<Integer, List<Integer>> after(
            MetadataImage image, ReplicationFactorPlan plan) {
        Map<Integer, List<Integer>> targets = new TreeMap<>();
        topic(image).partitions().forEach(each -> targets.put(each.partition(), each.target()));
        plan.assignments().forEach(each -> targets.put(each.partition(), each.brokerIds()));
        return targets;
    }

    private static int spread(Collection<List<Integer>> targets, int brokers) {
        int[] counts = new int[brokers];
        targets.forEach(ids -> ids.forEach(id -> counts[id]++));
        return BalancePlanPropertyTest.spread(counts);
    }

    @Property(tries = 100)
    void addsReplicasWhereFewAreAndMovesNone(
            @ForAll @IntRange(min = 3, max = 8) int brokers,
            @ForAll @IntRange(min = 1, max = 40) int partitions,
            @ForAll long seed) {
        MetadataImage image =
                BalancePlanPropertyTest.cluster(brokers, brokers, 0, partitions, 1, seed);

        ReplicationFactorPlan plan =
                ReplicationFactorPlan.of(image, MeasuredSizes.NONE, topic(image), 3, UNLIMITED)
                        .orElseThrow();

        Map<Integer, List<Integer>> targets = after(image, plan);
        topic(image)
                .partitions()
                .forEach(before ->
                        assertThat(targets.get(before.partition()))
                                .hasSize(3)
                                .doesNotHaveDuplicates()
                                .containsAll(before.target()));
        assertThat(
                        spread(
                                targets.values().stream().map(ids -> ids.subList(0, 1)).toList(),
                                brokers))
                .as("leaders")
                .isLessThanOrEqualTo(1);
        assertThat(plan.addedReplicas()).isEqualTo(2 * partitions);
        int before =
                spread(after(image, new ReplicationFactorPlan(List.of(), 0)).values(), brokers);
        assertThat(spread(targets.values(), brokers)).isLessThanOrEqualTo(Math.max(2, before));
    }

    @Property(tries = 100)
    void usesAsManyRacksAsItCan(
            @ForAll @IntRange(min = 1, max = 40) int partitions, @ForAll long seed) {
        MetadataImage image = BalancePlanPropertyTest.cluster(9, 9, 3, partitions, 1, seed);

        ReplicationFactorPlan more =
                ReplicationFactorPlan.of(image, MeasuredSizes.NONE, topic(image), 3, UNLIMITED)
                        .orElseThrow();

        assertThat(after(image, more).values())
                .allSatisfy(ids -> assertThat(racks(ids)).hasSize(3));
    }

    private static Collection<Integer> racks(List<Integer> brokerIds) {
        return new HashSet<>(brokerIds.stream().map(id -> id % 3).toList());
    }

    @Property(tries = 100)
    void takesReplicasFromWhereManyAreAndLeavesTheLeader(
            @ForAll @IntRange(min = 3, max = 8) int brokers,
            @ForAll @IntRange(min = 1, max = 40) int partitions,
            @ForAll @IntRange(min = 1, max = 2) int factor,
            @ForAll long seed) {
        MetadataImage image =
                BalancePlanPropertyTest.cluster(brokers, brokers, 0, partitions, 3, seed);

        ReplicationFactorPlan plan =
                ReplicationFactorPlan.of(image, MeasuredSizes.NONE, topic(image), factor, UNLIMITED)
                        .orElseThrow();

        assertThat(plan.addedReplicas()).isZero();
        Map<Integer, List<Integer>> targets = after(image, plan);
        topic(image)
                .partitions()
                .forEach(before ->
                        assertThat(targets.get(before.partition()))
                                .hasSize(factor)
                                .isSubsetOf(before.target())
                                .startsWith(before.leader().getAsInt()));
    }

    @Property(tries = 20)
    void saysIfThereAreTooFewBrokersAndChangesNoMoreThanAsked(@ForAll long seed) {
        MetadataImage image = BalancePlanPropertyTest.cluster(4, 4, 0, 10, 2, seed);
        assertThat(ReplicationFactorPlan.of(image, MeasuredSizes.NONE, topic(image), 5, UNLIMITED))
                .isEmpty();
        assertThat(
                        ReplicationFactorPlan.of(image, MeasuredSizes.NONE, topic(image), 4, 3)
                                .orElseThrow()
                                .assignments())
                .hasSize(3);
        assertThat(
                        ReplicationFactorPlan.of(
                                        image, MeasuredSizes.NONE, topic(image), 2, UNLIMITED)
                                .orElseThrow()
                                .assignments())
                .isEmpty();
    }

    @Example
    void staysEvenIfTheLastPartitionsAreOnTheEmptiestBroker() {
        addsReplicasWhereFewAreAndMovesNone(4, 33, -1);
    }
}
