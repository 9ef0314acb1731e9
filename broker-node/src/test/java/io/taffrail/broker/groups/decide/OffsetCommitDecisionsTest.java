// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests of commits, from members and from programs that are not members (G1, G8, G15). */
class OffsetCommitDecisionsTest {
    private final GroupDriver group = new GroupDriver();
    private PartitionId orders;

    @BeforeEach
    void createTopic() {
        orders = new PartitionId(group.topic("orders", 1), 0);
    }

    private static GroupPartitionPosition progress(
            PartitionId partition, long grant, LogPosition position) {
        return new GroupPartitionPosition("orders", partition, grant, position, "");
    }

    @Test
    void theOwnerCommitsUntilThePartitionHasANewOwner() {
        Connection m = group.join("~m", "orders");
        GroupPartitionPosition first = m.progress(orders, 10);
        assertThat(group.commit(first)).isEmpty();
        assertThat(group.position(orders)).isEqualTo(at(10));

        Connection n = group.join("~n", "orders");
        group.disconnect(m);
        group.pass(500);
        assertThat(n.owned.get(orders).position()).isEqualTo(at(10));
        assertThat(group.commit(m.progress(orders, 20)).orElseThrow().error())
                .isEqualTo(LogError.GRANT_LOST);
        assertThat(group.position(orders)).isEqualTo(at(10));
    }

    @Test
    void anOlderCommitSucceedsAndChangesNothing() {
        Connection m = group.join("~m", "orders");
        assertThat(group.commit(m.progress(orders, 10))).isEmpty();
        int written = group.log.size();
        assertThat(group.commit(m.progress(orders, 9))).isEmpty();
        assertThat(group.commit(m.progress(orders, 10))).isEmpty();
        assertThat(group.log).hasSize(written);
    }

    @Test
    void aNewerLeaderEpochIsLaterThanAHigherOffset() {
        Connection m = group.join("~m", "orders");
        long grant = m.owned.get(orders).grant();
        assertThat(group.commit(progress(orders, grant, at(120, 3)))).isEmpty();
        assertThat(group.commit(progress(orders, grant, at(100, 4)))).isEmpty();
        assertThat(group.position(orders)).isEqualTo(at(100, 4));
        assertThat(group.commit(progress(orders, grant, at(121, 3)))).isEmpty();
        assertThat(group.position(orders)).isEqualTo(at(100, 4));
    }

    @Test
    void eachPositionIsStoredOrRejectedByItself() {
        Connection m = group.join("~m", "orders");
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Commit(
                                GroupDriver.GROUP,
                                List.of(progress(orders, 77, at(5)), m.progress(orders, 6)),
                                Optional.empty()));
        assertThat(((CoordinatorReply.Committed) reply).results())
                .satisfiesExactly(
                        lost ->
                                assertThat(lost.orElseThrow().error())
                                        .isEqualTo(LogError.GRANT_LOST),
                        stored -> assertThat(stored).isEmpty());
    }

    @Test
    void aProgramCreatesAGroupAndMembersContinueThere() {
        assertThat(group.commit(progress(orders, 0, at(40)))).isEmpty();
        assertThat(group.state.group(GroupDriver.GROUP)).isPresent();
        Connection m = group.join("~m", "orders");
        assertThat(m.owned.get(orders).position()).isEqualTo(at(40));
        assertThat(group.commit(progress(orders, 0, at(50))).orElseThrow().error())
                .isEqualTo(LogError.GROUP_NOT_EMPTY);
    }

    @Test
    void aProgramCannotCommitForAPartitionThatDoesNotExist() {
        var failure = group.commit(progress(new PartitionId(orders.topicId(), 1), 0, at(40)));
        assertThat(failure.orElseThrow().error()).isEqualTo(LogError.UNKNOWN_TOPIC);
        failure = group.commit(progress(new PartitionId(TopicId.random(), 0), 0, at(40)));
        assertThat(failure.orElseThrow().error()).isEqualTo(LogError.UNKNOWN_TOPIC);
        assertThat(group.log).isEmpty();
    }

    @Test
    void aPartitionWhoseStartIsNotFoundIsAssignedAfterACommit() {
        group.leadersAnswer = false;
        Connection m = group.join("~m", "orders");
        group.leadersAreSilent();
        assertThat(m.owned).isEmpty();
        assertThat(group.commit(progress(orders, 0, at(3)))).isEmpty();
        assertThat(m.owned.get(orders).position()).isEqualTo(at(3));
    }
}
