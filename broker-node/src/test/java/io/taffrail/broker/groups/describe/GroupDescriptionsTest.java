// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.describe;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.GroupState;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.broker.coordinator.decide.CoordinatorDecisions;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.group.Assignor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests of a group's state, and of how a leased group's partitions are filtered and paged (G19).
 */
class GroupDescriptionsTest {
    private static final List<NamePattern> ALL = List.of(NamePattern.parse("*"));

    private final CoordinatorState state = leased();

    private static CoordinatorState leased() {
        MetadataImage image =
                SampleCluster.withTopic(
                        SampleCluster.withTopic(SampleCluster.withBrokers(1), "orders", 2, 1),
                        "salaries",
                        1,
                        1);
        DecisionTime now = new DecisionTime(0, 0, OptionalLong.empty());
        var owned =
                List.of(
                        new LeaseReport.Owned("orders", List.of(1, 0)),
                        new LeaseReport.Owned("salaries", List.of(0)));
        var report =
                new LeaseReport(
                        "consumer",
                        false,
                        1,
                        List.of(new LeaseReport.Reported("m", "", "", true, owned)));
        return CoordinatorDecisions.decide(
                        CoordinatorState.begin(
                                GroupTable.EMPTY, 1, image, now, GroupTimeouts.DEFAULT),
                        List.of(new CoordinatorEvent.Lease("billing", "gateway", 0, false, report)),
                        now,
                        GroupTimeouts.DEFAULT,
                        new CoordinatorMemoryBudget(new GroupLimits(1 << 20), 0, 0, 0))
                .next();
    }

    @Test
    void pagesHaveOnlyTheTopicsThatTheCallerMaySee() {
        List<NamePattern> orders = List.of(NamePattern.parse("orders"));
        var request = DescribeGroupRequest.newBuilder().setGroupId("billing").setPageSize(1);

        var first = GroupDescriptions.describe(state, request.build(), orders);
        var second =
                GroupDescriptions.describe(
                        state, request.setPageToken(first.getNextPageToken()).build(), orders);

        assertThat(first.getPartitions(0).getPosition().getPartition()).isZero();
        assertThat(second.getPartitions(0).getPosition().getPartition()).isEqualTo(1);
        assertThat(second.getMembersList()).isEmpty();
        assertThat(second.getNextPageToken()).isEmpty();
    }

    @Test
    void aListHasTheGroupsWhoseMembersOwnTheTopic() {
        var request = ListGroupsRequest.newBuilder();

        assertThat(
                        GroupDescriptions.list(state, request.setTopic("orders").build(), ALL)
                                .getGroupsList())
                .extracting(GroupSummary::getLeaseHolder)
                .containsExactly("gateway");
        assertThat(
                        GroupDescriptions.list(state, request.setTopic("other").build(), ALL)
                                .getGroupsList())
                .isEmpty();
    }

    @Test
    void aGroupIsNotStableWhileANewMemberWaitsForTheNextAssignment() {
        CoordinatorState alone = after(state, 0, joins(1));
        CoordinatorState joined = after(alone, 1, joins(2));
        CoordinatorState shared =
                after(joined, GroupTimeouts.DEFAULT.shareMs(), new CoordinatorEvent.Tick());

        assertThat(List.of(alone, joined, shared))
                .extracting(each ->
                        GroupDescriptions.list(
                                        each,
                                        ListGroupsRequest.newBuilder()
                                                .setGroupIdPrefix("readers")
                                                .build(),
                                        ALL)
                                .getGroups(0)
                                .getState())
                .containsExactly(
                        GroupState.GROUP_STATE_STABLE,
                        GroupState.GROUP_STATE_REBALANCING,
                        GroupState.GROUP_STATE_STABLE);
    }

    @Test
    void aStoppedGroupCoversAllPartitionsOfATopicThatIsCreatedAgain() {
        MetadataImage image = state.metadata();
        TopicId orders = SampleCluster.topicId("orders");
        var start = Map.of(new PartitionId(orders, 0), new LogPosition(5, OptionalInt.empty()));
        CoordinatorState stopped =
                after(state, 0, new CoordinatorEvent.MetadataChanged(image, true));
        stopped = after(stopped, 0, new CoordinatorEvent.Reset("audit", start, false));
        assertThat(GroupDescriptions.positions(stopped, "audit", any -> true))
                .extracting(each -> each.getPosition().hasPosition())
                .containsExactly(true, false);

        image = image.apply(new MetadataChange.TopicDeleted(orders));
        stopped = after(stopped, 0, new CoordinatorEvent.MetadataChanged(image, true));
        image = SampleCluster.withTopic(image, "orders", 3, 1);
        stopped = after(stopped, 0, new CoordinatorEvent.MetadataChanged(image, true));

        var describe = DescribeGroupRequest.newBuilder().setGroupId("audit").build();
        assertThat(GroupDescriptions.describe(stopped, describe, ALL).getPartitionsList())
                .hasSize(3)
                .noneMatch(each -> each.getPosition().hasPosition());
        var list = ListGroupsRequest.newBuilder().setTopic("orders").build();
        assertThat(GroupDescriptions.list(stopped, list, ALL).getGroupsList())
                .extracting(GroupSummary::getGroupId)
                .contains("audit");
    }

    private static CoordinatorEvent joins(long stream) {
        MemberJoinOptions terms =
                new MemberJoinOptions(
                        new TreeSet<>(List.of("absent")),
                        500,
                        60_000,
                        GroupStart.EARLIEST,
                        Assignor.UNIFORM,
                        "",
                        "",
                        Optional.empty());
        return new CoordinatorEvent.Opened(stream, "readers", "~" + stream, terms, List.of());
    }

    private static CoordinatorState after(
            CoordinatorState before, long ms, CoordinatorEvent event) {
        return CoordinatorDecisions.decide(
                        before,
                        List.of(event),
                        new DecisionTime(ms, ms, OptionalLong.empty()),
                        GroupTimeouts.DEFAULT,
                        new CoordinatorMemoryBudget(new GroupLimits(1 << 20), 0, 0, 0))
                .next();
    }
}
