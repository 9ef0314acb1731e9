// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static io.taffrail.controller.placement.Layout.gap;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicSpreadTest {

    private static void assertEven(Layout cluster, TopicId... topics) {
        assertThat(gap(cluster.replicas(topics))).as("replicas").isLessThanOrEqualTo(1);
        assertThat(gap(cluster.leaders(topics))).as("leaders").isLessThanOrEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"3,0", "4,0", "6,0", "7,0", "6,3", "6,2"})
    void aNewTopicIsSpreadAlthoughOneBrokerIsEmpty(int brokers, int racks) {
        for (int factor = 1; factor <= 3; factor++) {
            for (int partitions = 1; partitions <= 40; partitions++) {
                Layout cluster = new Layout(brokers - 1, racks);
                cluster.create(32, 2, partition -> 0);
                cluster.addBrokers(1);

                TopicId topic = cluster.create(partitions, factor, partition -> 0);

                assertEven(cluster, topic);
                for (List<Integer> ids : cluster.targets(topic)) {
                    assertThat(ids).hasSize(factor).doesNotHaveDuplicates();
                    if (racks > 0) {
                        assertThat(ids.stream().map(id -> id % racks).distinct())
                                .hasSize(Math.min(racks, factor));
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"3,3", "3,2", "4,2", "6,3"})
    void allSurvivorsShareTheLeadershipsOfAFailedBroker(int brokers, int factor) {
        Layout cluster = new Layout(brokers, 0);
        TopicId topic = cluster.create(2 * brokers * (brokers - 1), factor, partition -> 0);
        for (int failed = 0; failed < brokers; failed++) {
            assertThat(cluster.heirs(failed, topic)).containsOnly(2);
        }
    }

    @Test
    void topicsWithOnePartitionAreSpreadTogether() {
        Layout cluster = new Layout(4, 0);
        for (int i = 0; i < 36; i++) {
            cluster.create(1, 3, partition -> 0);
        }
        assertEven(cluster);
        assertThat(cluster.heirs(0)).containsOnly(3);
    }

    @Test
    void addedPartitionsGoWhereTheTopicHasFew() {
        Layout cluster = new Layout(2, 0);
        cluster.create(32, 2, partition -> 0);
        TopicId topic = cluster.create(4, 1, partition -> 0);
        cluster.addBrokers(1);
        cluster.addPartitions(topic, 8, partition -> 0);
        assertThat(cluster.replicas(topic)).containsOnly(4);
    }

    @Test
    void anotherFactorSpreadsReplicasLeadersAndHeirs() {
        Layout cluster = new Layout(1, 0);
        cluster.create(32, 1, partition -> 0);
        TopicId topic = cluster.create(12, 1, partition -> 0);
        cluster.addBrokers(2);
        for (int factor : List.of(3, 2)) {
            cluster.resize(topic, factor);
            assertEven(cluster, topic);
            assertThat(cluster.heirs(0, topic)).containsOnly(2);
        }
    }

    @Test
    void aLowerFactorDropsTheReplicasOfALeavingBroker() {
        Layout cluster = new Layout(3, 0);
        TopicId topic = cluster.create(12, 3, partition -> 0);
        cluster.change(2, broker -> broker.withDecommissioning(true));
        cluster.resize(topic, 2);
        assertThat(cluster.replicas(topic)).containsExactly(12, 12);
        assertEven(cluster, topic);
    }

    @ParameterizedTest
    @CsvSource({"1", "2", "3"})
    void aDrainSpreadsEachTopic(int factor) {
        Layout cluster = new Layout(2, 0);
        cluster.create(100, 1, partition -> 0);
        cluster.addBrokers(3);
        TopicId topic = cluster.create(60, factor, partition -> 0);
        cluster.drain(4);
        assertEven(cluster, topic);
        assertThat(gap(cluster.heirs(0, topic))).isLessThanOrEqualTo(2);
    }

    @Test
    void aBalanceGivesANewBrokerItsShareOfEachTopic() {
        Layout cluster = new Layout(1, 0);
        TopicId first = cluster.create(32, 1, partition -> 0);
        TopicId second = cluster.create(12, 1, partition -> 0);
        cluster.addBrokers(1);
        cluster.balance();
        assertEven(cluster, first);
        assertEven(cluster, second);
    }

    @Test
    void aBalanceSpreadsTheLeadersAndHeirsOfEachTopicWithoutCopies() {
        Layout cluster = new Layout(3, 0);
        List<TopicId> topics =
                List.of(
                        cluster.create(12, 3, partition -> 0),
                        cluster.create(12, 3, partition -> 0));
        for (TopicId topic : topics) {
            IntStream.range(0, 12).forEach(each -> cluster.assign(topic, each, List.of(0, 1, 2)));
        }
        assertThat(cluster.balance().movedReplicas()).isZero();
        for (TopicId topic : topics) {
            for (int failed = 0; failed < 3; failed++) {
                assertThat(cluster.heirs(failed, topic)).containsOnly(2);
            }
        }
    }

    @Test
    void aBalanceSeparatesBrokersThatShareAllTheirPartitions() {
        Layout cluster = new Layout(4, 0);
        TopicId topic = cluster.create(48, 2, partition -> 1 << 20);
        IntStream.range(0, 48)
                .forEach(each -> cluster.assign(topic, each, List.of(each % 4, (each % 4) ^ 1)));
        cluster.balance();
        assertEven(cluster, topic);
        for (int failed = 0; failed < 4; failed++) {
            assertThat(LongStream.of(cluster.heirs(failed)))
                    .allMatch(count -> count >= 2 && count <= 6);
        }
    }

    @Test
    void controllersDecideLikeReleasedOnesUntilTheLevelIsRaised() {
        Layout cluster = new Layout(3, 0);
        cluster.atLevel(FeatureLevel.TOPIC_SPREAD - 1);
        TopicId topic = cluster.create(6, 3, partition -> 0);
        assertThat(cluster.targets(topic))
                .containsOnly(List.of(0, 1, 2), List.of(1, 0, 2), List.of(2, 0, 1));
        cluster.addBrokers(1);
        assertThat(cluster.targets(cluster.create(4, 1, partition -> 0))).containsOnly(List.of(3));
        cluster.drain(0);
        assertThat(cluster.targets(topic))
                .containsOnly(List.of(3, 1, 2), List.of(1, 3, 2), List.of(2, 3, 1));
    }
}
