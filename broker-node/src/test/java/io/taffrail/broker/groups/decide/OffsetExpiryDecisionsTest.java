// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.StartQuery;
import io.taffrail.model.LogError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of what keeps positions, and of their end in topics that no member reads (G13). */
class OffsetExpiryDecisionsTest {
    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);
    private final PartitionId bills = new PartitionId(group.topic("bills", 1), 0);

    @BeforeEach
    void storePositions() {
        commit(orders, 5, false);
        commit(bills, 5, false);
    }

    private void commit(PartitionId partition, long offset, boolean rewinds) {
        var positions = List.of(new GroupPartitionPosition("", partition, 0, at(offset), ""));
        assertThat(
                        group.ask(
                                new CoordinatorEvent.Commit(
                                        GROUP, positions, Optional.empty(), rewinds, 0)))
                .isEqualTo(new CoordinatorReply.Committed(List.of(Optional.empty())));
    }

    private Set<PartitionId> after(int days) {
        group.wallMs += Duration.ofDays(days).toMillis();
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        return group.state.table().claims(GROUP).keySet();
    }

    private void lease(boolean rebalancing, String... topics) {
        var owned = Stream.of(topics).map(name -> new LeaseReport.Owned(name, List.of(0))).toList();
        var members = List.of(new LeaseReport.Reported("m", "", "", true, owned));
        group.decide(
                new CoordinatorEvent.Lease(
                        GROUP, "gateway", 0, false, new LeaseReport("", rebalancing, 1, members)));
    }

    private Optional<LogError> delete(String topic) {
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.DeletePositions(
                                GROUP, Map.of(topic, List.of(0)), 0, true));
        return reply instanceof CoordinatorReply.Refused refused
                ? Optional.of(refused.failure().error())
                : Optional.empty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnchangedCommitRenewsTheWholeGroupWithFewWrites(boolean rewinds) {
        assertThat(after(29)).hasSize(2);
        commit(orders, 5, rewinds);
        group.wallMs += OffsetExpiryDecisions.RENEW_EVERY_MS - 1;
        commit(orders, 5, rewinds);
        assertThat(group.last.records()).isEmpty();
        group.failOver();

        assertThat(after(29)).hasSize(2);
        assertThat(after(1)).isEmpty();
    }

    @Test
    void anIdleGroupStaysWhileAPositionMayLieInsideItsLog() {
        commit(bills, 9, false);
        group.logStart = OptionalLong.empty();
        assertThat(after(31)).as("no leader answers").hasSize(2);
        group.logStart = OptionalLong.of(9);
        assertThat(after(400)).hasSize(2);
        group.logStart = OptionalLong.of(10);
        assertThat(after(0)).isEmpty();
    }

    @Test
    void anUnreadTopicStaysWhileItsPositionLiesInsideItsLog() {
        group.logStart = OptionalLong.of(5);
        group.join("~m", "orders");
        assertThat(after(400)).hasSize(2);
        group.logStart = OptionalLong.of(6);
        assertThat(after(0)).containsExactly(orders);
    }

    @Test
    void shortMemoryTakesOnlyIdleGroupsWithoutAPositionInsideTheirLogs() {
        group.logStart = OptionalLong.of(5);
        group.decide(new CoordinatorEvent.Reset("passed", Map.of(orders, at(4)), false));
        assertThat(after(1)).hasSize(2);
        group.decide(new CoordinatorEvent.Reset("restarting", Map.of(orders, at(4)), false));
        assertThat(group.state.table().groupIds()).containsExactly(GROUP, "passed", "restarting");

        group.room = new CoordinatorMemoryBudget(new GroupLimits(16), 0, 0, 0);
        group.wallMs -= GroupDriver.TIMEOUTS.cleanUpMs() / 2;
        assertThat(after(0)).hasSize(2);
        assertThat(group.state.table().groupIds()).containsExactly(GROUP, "restarting");
        assertThat(after(400)).hasSize(2);
        assertThat(group.state.table().groupIds()).containsExactly(GROUP);
    }

    @Test
    void aGroupEndsInsideItsLogsOnceTheTimesOfAllItsTopicsHavePassed() {
        group.logStart = OptionalLong.of(0);
        endAfter(orders, 1);
        assertThat(after(5)).hasSize(2);
        endAfter(bills, 7);
        assertThat(after(1)).hasSize(2);
        assertThat(after(1)).isEmpty();
    }

    @Test
    void aGroupWithMembersKeepsAnUnreadTopicBeyondItsTime() {
        group.logStart = OptionalLong.of(0);
        endAfter(orders, 1);
        endAfter(bills, 1);
        group.join("~m", "orders");
        assertThat(after(5)).hasSize(2);
    }

    private void endAfter(PartitionId partition, int days) {
        group.configure(
                partition.topicId(),
                "group.expiry.ms",
                Long.toString(Duration.ofDays(days).toMillis()));
    }

    @Test
    void aResetRenewsTheGroup() {
        assertThat(after(29)).hasSize(2);
        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(0)), false));

        assertThat(after(29)).hasSize(2);
    }

    @Test
    void aCommitStillCountsAfterItsTopicIsDeleted() {
        assertThat(after(29)).hasSize(2);
        commit(orders, 6, false);
        group.deleteTopic(orders.topicId());

        assertThat(after(29)).containsExactly(bills);
    }

    @Test
    void anUnreadTopicExpiresWithoutTheTimeInWhichNoCoordinatorRan() {
        Connection member = group.join("~m", "orders");
        assertThat(after(20)).hasSize(2);
        group.decide(new CoordinatorEvent.Running(CoordinatorDowntimeDecisions.WRITE_EVERY_MS));
        assertThat(group.last.records()).hasSize(1);
        long downMs = Duration.ofDays(35).toMillis();
        group.wallMs += downMs;
        group.failOver();
        group.decide(new CoordinatorEvent.Running(downMs));
        group.join("~m", GroupDriver.terms(GroupStart.EARLIEST, "orders"), member.list());

        assertThat(after(9)).hasSize(2);
        assertThat(after(1)).containsExactly(orders);
        assertThat(group.state.group(GROUP).orElseThrow().knownTopics()).containsExactly("orders");
        assertThat(group.state.group(GROUP).orElseThrow().unreadSinceMs()).isEmpty();
    }

    @Test
    void aShortMembershipOrACommitKeepsATopic() {
        group.join("~m", "orders");
        assertThat(after(29)).hasSize(2);
        group.leave(group.join("~nightly", "bills"));
        assertThat(after(0)).hasSize(2);
        assertThat(after(29)).hasSize(2);
        commit(bills, 5, false);
        assertThat(after(0)).hasSize(2);

        assertThat(after(29)).hasSize(2);
        assertThat(after(1)).containsExactly(orders);
    }

    @Test
    void aLeasedGroupLosesATopicOnlyIfItsAssignmentIsKnown() {
        lease(false, "orders");
        assertThat(after(20)).hasSize(2);
        lease(false);
        assertThat(after(20)).hasSize(2);
        lease(false, "orders");
        assertThat(after(20)).hasSize(2);
        lease(true);

        assertThat(after(20)).containsExactly(orders);
    }

    @Test
    void anOperatorDeletesATopicOnceItsLastReaderHasReleasedIt() {
        Connection member = group.join("~m", "orders", "bills");
        assertThat(delete("bills")).contains(LogError.GROUP_NOT_EMPTY);
        group.pass(GroupDriver.TIMEOUTS.shareMs());
        member = group.join("~m", GroupDriver.terms(GroupStart.EARLIEST, "orders"), member.list());
        group.pass(GroupDriver.TIMEOUTS.shareMs());
        assertThat(delete("bills")).contains(LogError.GROUP_NOT_EMPTY);
        group.releaseRevoked(member, 6);

        assertThat(delete("bills")).isEmpty();
        assertThat(after(0)).containsExactly(orders);
        assertThat(group.state.group(GROUP).orElseThrow().knownTopics()).containsExactly("orders");
    }

    @Test
    void anOperatorDeletesATopicThatAStableLeasedGroupDoesNotRead() {
        lease(true, "orders");
        assertThat(delete("bills")).contains(LogError.GROUP_NOT_EMPTY);
        lease(false, "orders");

        assertThat(delete("orders")).contains(LogError.GROUP_NOT_EMPTY);
        assertThat(delete("bills")).isEmpty();
        assertThat(after(0)).containsExactly(orders);
    }

    @Test
    void aTopicThatIsNotForgottenIsReadFromItsFirstRecordAgain() {
        group.decide(
                new CoordinatorEvent.DeletePositions(GROUP, Map.of("bills", List.of(0)), 0, false));
        group.leadersAnswer = false;
        GroupStart latest = new GroupStart(GroupStart.Kind.BEFORE_LATEST, 0);
        group.join("~m", GroupDriver.terms(latest, "bills"), List.of());

        assertThat(group.openQueries)
                .extracting(StartQuery::start)
                .containsExactly(GroupStart.EARLIEST);
    }
}
