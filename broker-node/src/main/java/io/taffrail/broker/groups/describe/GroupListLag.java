// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.describe;

import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupLagSummary;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.ListGroupsResponse;
import io.taffrail.broker.coordinator.GroupMemory;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.RequestSizes;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Adds the lag of each group to one coordinator's answer to ListGroups. It asks the leaders about a
 * few groups at a time, to limit memory, and leaves the lag of the rest unknown when its time is
 * over. Thread-safe.
 */
public final class GroupListLag {
    private static final int POSITIONS_AT_ONCE = 500;
    private static final int POSITIONS_OF_A_GROUP = 5_000;
    private static final Duration AT_MOST = Duration.ofSeconds(2);

    private final GroupLagCalculator lag;
    private final GroupMemory memory;
    private final Clock clock;

    public GroupListLag(GroupLagCalculator lag, GroupMemory memory, Clock clock) {
        this.lag = lag;
        this.memory = memory;
        this.clock = clock;
    }

    /** Completes with the list and the lag of its groups in some topics. */
    public CompletableFuture<ListGroupsResponse> addTo(
            ListGroupsResponse list, CoordinatorState state, Predicate<String> topics) {
        ListGroupsResponse.Builder response = list.toBuilder();
        response.getGroupsBuilderList()
                .forEach(group -> {
                    int count = CoveredPartitions.of(state, group.getGroupId(), topics).count();
                    group.getLagBuilder().setPartitionCount(count).setUnknownPartitionCount(count);
                });
        return new Walk(response, state, topics).from(0);
    }

    /** Work on one list. Its steps follow each other. */
    private final class Walk {
        private final ListGroupsResponse.Builder response;
        private final CoordinatorState state;
        private final Predicate<String> topics;
        private final long endNanos = clock.nanoTime() + AT_MOST.toNanos();

        Walk(
                ListGroupsResponse.Builder response,
                CoordinatorState state,
                Predicate<String> topics) {
            this.response = response;
            this.state = state;
            this.topics = topics;
        }

        CompletableFuture<ListGroupsResponse> from(int first) {
            if (first == response.getGroupsCount() || clock.nanoTime() - endNanos > 0) {
                return CompletableFuture.completedFuture(response.build());
            }
            DescribeGroupResponse.Builder asked = DescribeGroupResponse.newBuilder();
            List<GroupLagSummary.Builder> sums = new ArrayList<>(); // one for each position
            int next = first;
            for (; next < response.getGroupsCount() && sums.size() < POSITIONS_AT_ONCE; next++) {
                GroupLagSummary.Builder sum = response.getGroupsBuilder(next).getLagBuilder();
                GroupDescriptions.positions(
                                state, response.getGroupsBuilder(next).getGroupId(), topics)
                        .limit(POSITIONS_OF_A_GROUP)
                        .forEach(position -> {
                            asked.addPartitions(position);
                            sums.add(sum);
                        });
            }
            int rest = next;
            return memory.during(
                            GroupTopic.partitionOf(response.getGroupsBuilder(first).getGroupId()),
                            RequestSizes.ofLookups(sums.size()),
                            () -> lag.addTo(asked.build()))
                    .thenCompose(answer -> {
                        for (int i = 0; i < sums.size(); i++) {
                            add(sums.get(i), answer.getPartitions(i));
                        }
                        return from(rest);
                    });
        }
    }

    private static void add(GroupLagSummary.Builder sum, GroupPartition partition) {
        if (partition.hasLagRecords()) {
            sum.setUnknownPartitionCount(sum.getUnknownPartitionCount() - 1)
                    .setLagRecords(sum.getLagRecords() + partition.getLagRecords());
        }
        if (millis(partition.getLagTime()) >= millis(sum.getLagTime())) {
            sum.setLagTime(partition.getLagTime());
        }
    }

    private static long millis(com.google.protobuf.Duration time) {
        return time.getSeconds() * 1_000 + time.getNanos() / 1_000_000;
    }
}
