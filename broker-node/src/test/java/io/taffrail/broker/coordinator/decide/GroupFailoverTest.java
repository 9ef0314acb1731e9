// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupHistoryEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.UnknownFields;
import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** Tests of new coordinators, and of groups that expire (G5, G13). */
class GroupFailoverTest {
    private static final MemberJoinOptions TERMS = GroupDriver.terms(GroupStart.EARLIEST, "orders");

    private final GroupDriver group = new GroupDriver();
    private TopicId orders;

    @BeforeEach
    void createTopic() {
        orders = group.topic("orders", 4);
    }

    @Test
    void membersReturnToANewCoordinatorWithoutAWriteOrAPause() {
        Connection m = group.join("~m", "orders");
        group.pass(1_000);
        Connection n = group.join("~n", "orders");
        group.releaseRevoked(m, 0);
        int written = group.log.size();

        group.failOver();
        assertThat(group.commit(m.owned.values().iterator().next())).isEmpty();
        Connection again = group.join("~m", TERMS, m.list());
        group.pass(5_000);
        Connection late = group.join("~n", TERMS, n.list());
        group.pass(20_000);
        assertThat(again.owned).isEqualTo(m.owned);
        assertThat(late.owned).isEqualTo(n.owned);
        assertThat(again.revoked).isEmpty();
        assertThat(group.log).hasSize(written);
    }

    @Test
    void ownersThatDoNotReturnAreRemovedAfterTheSessionTimeout() {
        Connection m = group.join("~m", "orders");
        assertThat(group.commit(m.progress(new PartitionId(orders, 0), 8))).isEmpty();
        group.failOver();
        Connection n = group.join("~n", "orders");
        group.pass(9_900);
        assertThat(n.owned).isEmpty();
        group.pass(100);
        assertThat(n.owned).hasSize(4);
        assertThat(n.owned.get(new PartitionId(orders, 0)).position()).isEqualTo(at(8));
        assertThat(n.owned.get(new PartitionId(orders, 0)).grant()).isGreaterThan(2L << 32);
    }

    @Test
    void aMemberLosesWhatTheNewCoordinatorDoesNotConfirm() {
        Connection m = group.join("~m", "orders");
        PartitionId first = new PartitionId(orders, 0);
        GroupPartitionPosition unknown = new GroupPartitionPosition("orders", first, 77, at(0), "");
        group.failOver();
        Connection again = group.join("~m", TERMS, List.of(unknown));
        assertThat(again.owned).hasSize(4);
        assertThat(again.owned.get(first).grant()).isGreaterThan(m.owned.get(first).grant());
    }

    @Test
    void aCoordinatorThatBeginsAgainInItsEpochRepeatsNoGrant() {
        Connection m = group.join("~m", "orders");
        group.beginAgain();
        Connection n = group.join("~n", "orders");
        group.pass(10_000);
        assertThat(n.owned.values())
                .extracting(GroupPartitionPosition::grant)
                .doesNotContainAnyElementsOf(
                        m.owned.values().stream().map(GroupPartitionPosition::grant).toList());
    }

    @Test
    void aGroupExpiresAsAWholeAndOnlyWithoutMembers() {
        Connection m = group.join("~m", "orders");
        group.wallMs += Duration.ofDays(40).toMillis();
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        assertThat(group.state.group(GROUP)).isPresent();

        group.leave(m);
        group.wallMs += Duration.ofDays(29).toMillis();
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        assertThat(group.state.group(GROUP)).isPresent();
        group.wallMs += Duration.ofDays(2).toMillis();
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        assertThat(group.state.table()).isEqualTo(GroupTable.EMPTY);
    }

    @Test
    void whatIsLeftOfADeletedGroupIsIgnored() {
        PartitionId first = new PartitionId(orders, 0);
        Connection m = group.join("~m", "orders");
        assertThat(group.commit(m.progress(first, 5_000))).isEmpty();
        group.leave(m);
        group.log.add(new GroupRecord.OfGroup(GROUP, Optional.empty()));
        group.failOver();
        assertThat(group.state.table().recorded(GROUP)).hasSize(4);
        assertThat(group.commit(new GroupPartitionPosition("orders", first, 0, at(1), "")))
                .isEmpty();
        assertThat(group.position(first)).isEqualTo(at(1));
        assertThat(group.state.table().claims(GROUP)).containsOnlyKeys(first);
        assertThat(group.state.table().recorded(GROUP)).containsExactly(first);
    }

    @Test
    void aGroupOfANewerKindIsRefused() {
        group.log.add(
                new GroupRecord.OfGroup(
                        GROUP,
                        Optional.of(
                                new GroupEntry(
                                        9,
                                        OptionalLong.empty(),
                                        List.of(),
                                        TreePMap.empty(),
                                        Optional.empty(),
                                        GroupHistoryEntry.NONE,
                                        UnknownFields.NONE))));
        group.failOver();
        assertThat(group.join("~m", "orders").endedBecause.orElseThrow().error())
                .isEqualTo(LogError.WRONG_GROUP_KIND);
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        assertThat(group.state.table().group(GROUP)).isPresent();
    }
}
