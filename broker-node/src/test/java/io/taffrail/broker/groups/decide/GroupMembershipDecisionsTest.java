// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests of members that join, leave, fail and return (G3, G4, G11, G12). */
class GroupMembershipDecisionsTest {
    private final GroupDriver group = new GroupDriver();
    private TopicId orders;

    @BeforeEach
    void createTopic() {
        orders = group.topic("orders", 4);
    }

    private PartitionId partition(int number) {
        return new PartitionId(orders, number);
    }

    @Test
    void theFirstMemberGetsAllPartitionsAtOnce() {
        Connection m = group.join("~m", "orders");
        assertThat(m.joined).contains("~m");
        assertThat(m.owned).hasSize(4);
        assertThat(m.owned.values())
                .extracting(GroupPartitionPosition::topic)
                .containsOnly("orders");
        assertThat(m.owned.values())
                .extracting(GroupPartitionPosition::grant)
                .doesNotHaveDuplicates();
    }

    @Test
    void aSecondMemberGetsItsShareOnceItIsReleased() {
        Connection m = group.join("~m", "orders");
        group.pass(GroupDriver.TIMEOUTS.shareMs());
        Connection n = group.join("~n", "orders");
        assertThat(m.revoked).hasSize(2);
        assertThat(n.owned).isEmpty();

        PartitionId moving = m.revoked.iterator().next();
        assertThat(group.commit(m.progress(moving, 7))).isEmpty();
        group.releaseRevoked(m, 9);
        assertThat(m.owned).hasSize(2);
        assertThat(n.owned).hasSize(2).containsKey(moving);
        assertThat(n.owned.get(moving).position()).isEqualTo(GroupDriver.at(9));
    }

    @Test
    void changesThatFollowEachOtherQuicklyAreAssignedTogether() {
        Connection m = group.join("~m", "orders");
        group.join("~n", "orders");
        group.join("~o", "orders");
        assertThat(m.revoked).isEmpty();
        group.pass(GroupDriver.TIMEOUTS.shareMs());
        assertThat(m.revoked).hasSize(2);
    }

    @Test
    void aMemberThatReleasesTooLateLosesThePartitionAndStays() {
        Connection m = group.join("~m", "orders");
        group.pass(1_000);
        Connection n = group.join("~n", "orders");
        List<GroupPartitionPosition> slow = m.revoked.stream().map(p -> m.progress(p, 50)).toList();
        group.pass(GroupDriver.RELEASE_MS);
        assertThat(m.owned).hasSize(2);
        assertThat(n.owned).hasSize(2);
        assertThat(group.state.roster(GroupDriver.GROUP).members()).containsKey("~m");

        group.decide(new CoordinatorEvent.Heard(m.stream, slow, false)); // has no effect
        assertThat(group.state.table().claims(GroupDriver.GROUP).values())
                .filteredOn(claim -> claim.isOwnedBy("~n"))
                .hasSize(2)
                .allMatch(claim -> claim.position().offset() == 0);
    }

    @Test
    void thePartitionsOfAKilledMemberAreFreeAfterItsRejoinTimeout() {
        Connection m = group.join("~m", "orders");
        Connection n = group.join("~n", "orders");
        group.disconnect(m);
        group.pass(GroupDriver.REJOIN_MS - 100);
        assertThat(n.owned).isEmpty();
        group.pass(100);
        assertThat(n.owned).hasSize(4);
    }

    @Test
    void aSilentMemberIsRemovedAfterTheSessionTimeout() {
        Connection m = group.join("~m", "orders");
        Connection n = group.join("~n", "orders");
        m.answers = false;
        group.pass(GroupDriver.TIMEOUTS.sessionMs() - 100);
        assertThat(m.ended).isFalse();
        assertThat(n.owned).isEmpty();
        group.pass(100);
        assertThat(m.endedBecause.orElseThrow().error()).isEqualTo(LogError.RECONNECT);
        assertThat(n.owned).hasSize(4);
    }

    @Test
    void aMemberThatOnlyAnswersHeartbeatsKeepsItsPartitions() {
        Connection m = group.join("~m", "orders");
        int written = group.log.size();
        group.pass(Duration.ofMinutes(10).toMillis());
        assertThat(m.ended).isFalse();
        assertThat(m.owned).hasSize(4);
        assertThat(group.log).hasSize(written); // an idle group writes nothing
    }

    @Test
    void aMemberThatLeavesFreesItsPartitionsAtOnce() {
        Connection m = group.join("~m", "orders");
        Connection n = group.join("~n", "orders");
        group.decide(
                new CoordinatorEvent.Heard(m.stream, List.of(m.progress(partition(1), 12)), true));
        assertThat(m.ended).isTrue();
        assertThat(m.endedBecause).isEmpty();
        assertThat(n.owned).hasSize(4);
        assertThat(n.owned.get(partition(1)).position()).isEqualTo(GroupDriver.at(12));
    }

    @Test
    void thePartitionsOfAMemberWhoseBrokerWasLostAreReservedForASessionTimeout() {
        Connection m = group.join("~m", "orders");
        Connection n = group.join("~n", "orders");
        group.loseBroker(m);
        group.pass(GroupDriver.TIMEOUTS.sessionMs() - 100);
        assertThat(n.owned).isEmpty();
        group.pass(100);
        assertThat(n.owned).hasSize(4);
    }

    @Test
    void aRevocationDoesNotExpireWhileTheMembersBrokerIsLost() {
        MemberJoinOptions hasty = withReleaseTimeout(1_000);
        Connection m = group.join("~m", hasty, List.of());
        group.pass(1_000);
        Connection n = group.join("~n", "orders");
        assertThat(m.revoked).hasSize(2);
        group.loseBroker(m);
        group.pass(5_000);
        assertThat(n.owned).isEmpty();
        Connection again = group.join("~m", hasty, m.list());
        group.pass(100);
        assertThat(again.owned).hasSize(2);
        assertThat(n.owned).hasSize(2);
    }

    private static MemberJoinOptions withReleaseTimeout(int ms) {
        MemberJoinOptions usual = GroupDriver.terms(GroupStart.EARLIEST, "orders");
        return new MemberJoinOptions(
                usual.topics(),
                500,
                ms,
                usual.start(),
                usual.assignor(),
                "test",
                "host:1",
                Optional.empty());
    }

    @Test
    void aMemberThatReconnectsKeepsWhatItListsAndItsRevocations() {
        Connection m = group.join("~m", "orders");
        group.pass(1_000);
        group.join("~n", "orders");
        group.disconnect(m);
        int written = group.log.size();
        Connection again =
                group.join("~m", GroupDriver.terms(GroupStart.EARLIEST, "orders"), m.list());
        assertThat(again.owned).isEqualTo(m.owned);
        assertThat(again.revoked).isEqualTo(m.revoked);
        assertThat(group.log).hasSize(written);
    }

    @Test
    void partitionsThatAReturningMemberDoesNotListGetNewGrants() {
        Connection m = group.join("~m", "orders");
        group.disconnect(m);
        Connection again =
                group.join(
                        "~m",
                        GroupDriver.terms(GroupStart.EARLIEST, "orders"),
                        List.of(m.owned.get(partition(0))));
        assertThat(again.owned).hasSize(4);
        assertThat(again.owned.get(partition(0))).isEqualTo(m.owned.get(partition(0)));
        assertThat(again.owned.get(partition(1)).grant())
                .isGreaterThan(m.owned.get(partition(3)).grant());
    }

    @Test
    void aStreamThatWasReplacedDoesNotCount() {
        Connection m = group.join("~m", "orders");
        Connection again =
                group.join("~m", GroupDriver.terms(GroupStart.EARLIEST, "orders"), m.list());
        assertThat(m.ended).isTrue();
        group.disconnect(m);
        group.leave(m);
        group.pass(5_000);
        assertThat(again.ended).isFalse();
        assertThat(again.owned).hasSize(4);
    }

    @Test
    void aSecondProcessOfAConnectedNameIsRefused() {
        Connection m = group.join("shelf-1", "orders");
        Connection other = group.join("shelf-1", "orders");
        assertThat(other.endedBecause.orElseThrow().error()).isEqualTo(LogError.MEMBER_EXISTS);
        assertThat(other.endedBecause.orElseThrow().metadata())
                .containsEntry("address", "127.0.0.1:1234");
        assertThat(m.ended).isFalse();
        assertThat(m.owned).hasSize(4);
    }

    @Test
    void aNewProcessOfADisconnectedNameJoinsAtOnceWithNewGrants() {
        Connection m = group.join("shelf-1", "orders");
        group.disconnect(m);
        Connection next = group.join("shelf-1", "orders");
        assertThat(next.owned).hasSize(4);
        assertThat(group.commit(m.progress(partition(0), 5)).orElseThrow().error())
                .isEqualTo(LogError.GRANT_LOST);
        Connection late =
                group.join("shelf-1", GroupDriver.terms(GroupStart.EARLIEST, "orders"), m.list());
        assertThat(late.endedBecause.orElseThrow().error()).isEqualTo(LogError.MEMBER_EXISTS);
    }

    @Test
    void aNewProcessOfAMissingNameWaitsUntilTheFirstOneHasStopped() {
        Connection m = group.join("shelf-1", "orders");
        group.loseBroker(m);
        group.pass(4_000);
        Connection early = group.join("shelf-1", "orders");
        assertThat(early.endedBecause.orElseThrow().retryDelay()).contains(Duration.ofSeconds(6));
        group.pass(6_000);
        assertThat(group.join("shelf-1", "orders").owned).hasSize(4);
    }

    /** Otherwise a spare process, which has no grant to show, could not return for 10 s. */
    @Test
    void aMissingNameThatOwnsNothingIsFree() {
        for (int i = 0; i < 4; i++) {
            group.join("~" + i, "orders");
        }
        group.leave(group.join("~first", "orders"));
        Connection spare = group.join("shelf-1", "orders");
        assertThat(spare.owned).isEmpty();
        group.loseBroker(spare);
        assertThat(group.join("shelf-1", "orders").ended).isFalse();
    }

    @Test
    void aReturningProcessProvesItselfByAGrant() {
        Connection m = group.join("shelf-1", "orders");
        group.loseBroker(m);
        Connection again =
                group.join("shelf-1", GroupDriver.terms(GroupStart.EARLIEST, "orders"), m.list());
        assertThat(again.ended).isFalse();
        assertThat(again.owned).isEqualTo(m.owned);
    }

    @Test
    void aMemberReadsOnlyItsTopics() {
        TopicId bills = group.topic("bills", 3);
        Connection m = group.join("~m", "orders");
        Connection n = group.join("~n", "bills");
        group.pass(1_000);
        assertThat(m.owned.keySet()).extracting(PartitionId::topicId).containsOnly(orders);
        assertThat(n.owned.keySet()).extracting(PartitionId::topicId).containsOnly(bills);

        // It changes its topics by a new stream
        Connection again =
                group.join("~n", GroupDriver.terms(GroupStart.EARLIEST, "orders"), n.list());
        group.pass(1_000);
        assertThat(again.revoked).hasSize(3);
        assertThat(m.revoked).hasSize(2);
    }

    @Test
    void aNamedMemberReturnsAfterItsBrokerEndedItsStream() {
        group.topic("bills", 1);
        Connection first = group.join("worker", "bills");
        Connection other = group.join("~other", "bills");

        group.decide(new CoordinatorEvent.Dismissed(first.stream));
        group.pass(GroupDriver.TIMEOUTS.sessionMs() - 100);
        assertThat(other.owned).as("the first may still process").isEmpty();

        Connection again = group.join("worker", "bills");
        assertThat(again.joined).contains("worker");
        assertThat(again.owned).hasSize(1);
    }
}
