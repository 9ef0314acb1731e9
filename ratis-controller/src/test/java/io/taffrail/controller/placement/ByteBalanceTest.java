// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static io.taffrail.controller.placement.Layout.gapPercent;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ByteBalanceTest {
    private static final long GB = 1_000_000_000;

    enum Distribution {
        SIMILAR(5),
        UNIFORM(5),
        EXPONENTIAL(5),
        LOG_NORMAL(20),
        ZIPF(20),
        FEW_LARGE(20);

        final int maxPercent;

        Distribution(int maxPercent) {
            this.maxPercent = maxPercent;
        }

        double gigabytes(int rank, Random random) {
            return switch (this) {
                case SIMILAR -> 1 + random.nextDouble() / 2;
                case UNIFORM -> random.nextDouble();
                case EXPONENTIAL -> random.nextExponential();
                case LOG_NORMAL -> Math.exp(random.nextGaussian());
                case ZIPF -> 1.0 / rank;
                case FEW_LARGE -> rank <= 10 ? 20 : 1;
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void aHundredUnequalPartitionsEndEvenWithFewCopies(Distribution distribution) {
        int[][] shapes = {
            {2, 1, 0},
            {3, 1, 0},
            {5, 1, 0},
            {3, 2, 0},
            {8, 2, 0},
            {4, 3, 0},
            {5, 3, 0},
            {10, 3, 0},
            {6, 2, 3},
            {9, 3, 3}
        }; // brokers, factor, racks
        Random random = new Random(1);
        List<Double> gaps = new ArrayList<>();
        long copied = 0;
        long gained = 0;
        for (int[] shape : shapes) {
            for (int topics : List.of(1, 5, 100)) {
                int added = Math.max(1, shape[2]);
                Layout cluster = new Layout(shape[0] - added, shape[2]);
                Iterator<Long> sizes = sizes(distribution, random);
                for (int i = 0; i < topics; i++) {
                    cluster.create(100 / topics, shape[1], partition -> sizes.next());
                }
                cluster.addBrokers(added);
                long[] before = cluster.bytes();

                BalancePlan plan = cluster.balance();

                String name = Arrays.toString(shape) + ", topics: " + topics;
                long[] after = cluster.bytes();
                assertThat(gapPercent(after)).as(name).isLessThanOrEqualTo(distribution.maxPercent);
                assertThat(cluster.plan().assignments()).as("second plan of %s", name).isEmpty();
                gaps.add(gapPercent(after));
                for (BalancePlan.BrokerBytes broker : plan.brokers()) {
                    assertThat(broker.before()).isEqualTo(before[broker.brokerId()]);
                    assertThat(broker.after()).isEqualTo(after[broker.brokerId()]);
                    copied += broker.copied();
                    gained += Math.max(0, broker.after() - broker.before());
                }
            }
        }
        Collections.sort(gaps);
        System.out.printf(
                "%s: median %.1f %%, worst %.1f %%, copies %.2f times the minimum%n",
                distribution,
                gaps.get(gaps.size() / 2),
                Collections.max(gaps),
                (double) copied / gained);
        assertThat(copied).isBetween(gained, gained * 3 / 2);
    }

    private static Iterator<Long> sizes(Distribution distribution, Random random) {
        List<Long> sizes = new ArrayList<>();
        for (int rank = 1; rank <= 100; rank++) {
            sizes.add((long) (GB * distribution.gigabytes(rank, random)));
        }
        Collections.shuffle(sizes, random);
        return sizes.iterator();
    }

    @Test
    void spreadsTheBytesOfEachTopicAlthoughTheTotalIsEven() {
        Layout cluster = new Layout(2, 0);
        TopicId first = cluster.create(8, 1, partition -> partition % 2 * GB);
        TopicId second = cluster.create(8, 1, partition -> (partition + 1) % 2 * GB);
        assertThat(cluster.bytes()).containsOnly(4 * GB);
        cluster.balance();
        assertThat(cluster.bytes(first)).containsOnly(2 * GB);
        assertThat(cluster.bytes(second)).containsOnly(2 * GB);
    }

    @Test
    void aHugePartitionGetsABrokerThatStillHasItsShareOfEmptyTopics() {
        Layout cluster = new Layout(3, 0);
        TopicId empty = cluster.create(33, 1, partition -> 0);
        cluster.create(100, 1, partition -> partition == 0 ? 45 * GB : GB);
        assertThat(cluster.balance().warnings()).singleElement().asString().contains("so large");
        assertThat(gapPercent(cluster.bytes())).isLessThan(5);
        assertThat(cluster.replicas(empty)).containsOnly(11);
        assertThat(cluster.plan().assignments()).isEmpty();
    }

    @Test
    void aHigherFactorPlacesTheNewReplicasBySizeAndMovesNoOthers() {
        Layout cluster = new Layout(5, 0);
        Iterator<Long> sizes = sizes(Distribution.EXPONENTIAL, new Random(1));
        TopicId topic = cluster.create(100, 1, partition -> sizes.next());
        List<List<Integer>> before = cluster.targets();
        cluster.resize(topic, 2);
        assertThat(gapPercent(cluster.bytes())).isLessThan(5);
        assertThat(cluster.replicas()).containsOnly(40);
        assertThat(cluster.leaders()).containsOnly(20);
        assertThat(cluster.targets())
                .zipSatisfy(before, (now, old) -> assertThat(now).containsAll(old));
    }

    @Test
    void aFewMoreRecordsCauseNoMoves() {
        Random random = new Random(1);
        Layout cluster = new Layout(3, 0);
        TopicId topic = cluster.create(100, 2, partition -> random.nextLong(GB));
        cluster.addBrokers(2);
        cluster.balance();
        cluster.sizes
                .get(topic)
                .replaceAll((partition, bytes) -> bytes + random.nextLong(GB / 100));
        assertThat(cluster.plan().assignments()).isEmpty();
    }

    @Test
    void aFullBrokerGivesItsLargestReplicaAwayAlthoughItHasNoMoreThanOthers() {
        Layout cluster = new Layout(2, 0);
        cluster.create(8, 1, partition -> partition >= 6 ? 10 * GB : GB);
        cluster.change(0, broker -> broker.withReadOnly(true));
        cluster.disks.put(0, new MeasuredSizes.Disk(14 * GB, -1));
        assertThat(cluster.balance().movedReplicas()).isEqualTo(1);
        assertThat(cluster.bytes()).containsExactly(3 * GB, 23 * GB);
        cluster.disks.put(0, new MeasuredSizes.Disk(14 * GB, 10 * GB));
        assertThat(cluster.plan().assignments()).isEmpty();
    }

    @Test
    void aFullBrokerGivesReplicasAwayWithoutSizes() {
        Layout cluster = new Layout(1, 0);
        cluster.create(6, 1, partition -> 0);
        cluster.change(0, broker -> broker.withReadOnly(true));
        cluster.addBrokers(1);
        BalancePlan plan = BalancePlan.of(cluster.image, MeasuredSizes.NONE, any -> true, 100);
        assertThat(plan.movedReplicas()).isEqualTo(3);
        assertThat(plan.brokers()).isEmpty();
    }

    @Test
    void fillsNoTargetAndSaysWhatStaysFull() {
        Layout cluster = new Layout(1, 0);
        cluster.create(100, 1, partition -> GB);
        cluster.change(0, broker -> broker.withReadOnly(true));
        cluster.addBrokers(1);
        cluster.disks.put(0, new MeasuredSizes.Disk(101 * GB, -1));
        cluster.disks.put(1, new MeasuredSizes.Disk(10 * GB, 9 * GB));
        assertThat(cluster.balance().warnings())
                .satisfiesExactly(
                        first -> assertThat(first).startsWith("broker 0 is full"),
                        second -> assertThat(second).startsWith("broker 1 gets less"));
        assertThat(cluster.bytes()).containsExactly(93 * GB, 7 * GB);
    }

    @Test
    void namesWhatItDoesNotKnowAndLeavesItAlone() {
        Layout cluster = new Layout(1, 0);
        TopicId topic = cluster.create(4, 1, partition -> GB);
        cluster.addBrokers(1);
        cluster.sizes.get(topic).keySet().retainAll(Set.of(3));
        cluster.disks.remove(1);
        BalancePlan plan = cluster.plan();
        assertThat(plan.assignments())
                .extracting(BalancePlan.Assignment::partition)
                .containsExactly(3);
        assertThat(plan.warnings())
                .satisfiesExactly(
                        first -> assertThat(first).contains("size", "t0-0, t0-1, t0-2"),
                        second -> assertThat(second).startsWith("broker 1 did not report"));
    }

    @Test
    void saysIfThePlanIsCutShortOrABrokerIsDown() {
        Layout cluster = new Layout(2, 0);
        cluster.create(8, 2, partition -> GB);
        cluster.addBrokers(1);
        BalancePlan plan =
                BalancePlan.of(
                        cluster.image,
                        new MeasuredSizes(cluster.sizes, cluster.disks),
                        any -> true,
                        2);
        assertThat(plan.warnings()).singleElement().asString().contains("limited to 2 of");
        assertThat(plan.brokers().get(2).after()).isEqualTo(2 * GB);

        cluster.change(0, broker -> broker.withFenced(true));
        assertThat(cluster.plan().assignments()).isEmpty();
        assertThat(cluster.plan().warnings())
                .singleElement()
                .asString()
                .contains("is down", "and 3 more");
    }
}
