// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests of positions that an operator sets, and of the deletion of groups (G1). */
class OffsetResetDecisionsTest {
    private final GroupDriver group = new GroupDriver();
    private PartitionId orders;

    @BeforeEach
    void createTopic() {
        orders = new PartitionId(group.topic("orders", 2), 0);
    }

    @Test
    void aRunningMemberContinuesAtTheNewPositionAndItsOldCommitsFail() {
        Connection m = group.join("~m", "orders");
        GroupPartitionPosition old = m.progress(orders, 5_000);
        assertThat(group.commit(m.progress(orders, 4_000))).isEmpty();
        CoordinatorReply reply =
                group.ask(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(0)), false));
        assertThat(reply).isEqualTo(new CoordinatorReply.Reset(Map.of(orders, at(4_000))));
        assertThat(m.owned).hasSize(2);
        assertThat(m.owned.get(orders).position()).isEqualTo(at(0));
        assertThat(group.commit(old).orElseThrow().error()).isEqualTo(LogError.GRANT_LOST);
        assertThat(group.position(orders)).isEqualTo(at(0));
    }

    @Test
    void aResetEndsARevocation() {
        Connection m = group.join("~m", "orders");
        group.pass(1_000);
        Connection n = group.join("~n", "orders");
        PartitionId moving = m.revoked.iterator().next();
        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(moving, at(3)), false));
        assertThat(m.revoked).containsExactly(moving); // of the new grant
        assertThat(m.owned.get(moving).position()).isEqualTo(at(3));
        group.releaseRevoked(m, 4);
        assertThat(n.owned.get(moving).position()).isEqualTo(at(4));
    }

    @Test
    void aResetWithoutAnyChangeIsPossible() {
        group.leave(group.join("~m", "orders"));
        int written = group.log.size();
        CoordinatorReply reply =
                group.ask(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(9)), true));
        assertThat(reply).isEqualTo(new CoordinatorReply.Reset(Map.of(orders, at(0))));
        assertThat(group.log).hasSize(written);
    }

    @Test
    void aDisconnectedOwnerGetsTheNewPositionWhenItReturns() {
        Connection m = group.join("~m", "orders");
        group.loseBroker(m);
        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(3)), false));
        Connection again =
                group.join("~m", GroupDriver.terms(GroupStart.EARLIEST, "orders"), m.list());
        assertThat(again.owned).hasSize(2);
        assertThat(again.owned.get(orders).position()).isEqualTo(at(3));
    }

    @Test
    void onlyARealResetCreatesAGroup() {
        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(5)), true));
        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(), false));
        assertThat(refusal(new CoordinatorEvent.Delete(GROUP, false)))
                .isEqualTo(LogError.UNKNOWN_GROUP);

        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(5)), false));
        assertThat(group.join("~m", "orders").owned.get(orders).position()).isEqualTo(at(5));
    }

    @Test
    void aGroupIsDeletedOnceItHasNoMembers() {
        Connection m = group.join("~m", "orders");
        assertThat(refusal(new CoordinatorEvent.Delete(GROUP, false)))
                .isEqualTo(LogError.GROUP_NOT_EMPTY);
        group.leave(m);
        assertThat(group.ask(new CoordinatorEvent.Delete(GROUP, true)))
                .isEqualTo(new CoordinatorReply.Done());
        assertThat(group.state.group(GROUP)).isPresent();
        assertThat(group.ask(new CoordinatorEvent.Delete(GROUP, false)))
                .isEqualTo(new CoordinatorReply.Done());
        assertThat(group.state.table()).isEqualTo(GroupTable.EMPTY);
        assertThat(group.last.records()).last().isInstanceOf(GroupRecord.OfGroup.class);
    }

    private LogError refusal(CoordinatorEvent event) {
        return ((CoordinatorReply.Refused) group.ask(event)).failure().error();
    }
}
