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
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupLeaseHandover;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests of leased groups (G19). */
class GroupLeaseDecisionsTest {
    private static final long TIMEOUT_MS = 6_000;
    private static final LeaseReport REPORT = report(1);

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    private static LeaseReport report(int members) {
        var member =
                new LeaseReport.Reported(
                        "m",
                        "app",
                        "10.0.0.9",
                        true,
                        List.of(new LeaseReport.Owned("orders", List.of(0))));
        return new LeaseReport("consumer", false, members, Collections.nCopies(members, member));
    }

    private CoordinatorReply ask(String holder, long lease) {
        return group.ask(new CoordinatorEvent.Lease(GROUP, holder, lease, false, REPORT));
    }

    private long take(String holder) {
        return ((CoordinatorReply.Leased) ask(holder, 0)).number();
    }

    private CoordinatorReply release(String holder, long lease) {
        return group.ask(new CoordinatorEvent.Lease(GROUP, holder, lease, true, REPORT));
    }

    private Optional<LogError> commit(long lease, long offset) {
        GroupPartitionPosition progress =
                new GroupPartitionPosition("orders", orders, 0, at(offset), "");
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Commit(
                                GROUP, List.of(progress), Optional.empty(), false, lease));
        return ((CoordinatorReply.Committed) reply).results().get(0).map(LogFailure::error);
    }

    private static LogError error(CoordinatorReply reply) {
        return ((CoordinatorReply.Refused) reply).failure().error();
    }

    @Test
    void renewalsKeepALeaseAndWriteNothing() {
        long lease = take("a");
        assertThat(group.log).hasSize(1);

        for (int i = 0; i < 3; i++) {
            group.pass(TIMEOUT_MS - 1);
            assertThat(error(ask("b", 0))).isEqualTo(LogError.MEMBER_EXISTS);
            assertThat(ask("a", lease)).isEqualTo(new CoordinatorReply.Leased(lease, TIMEOUT_MS));
        }
        assertThat(error(ask("b", lease))).isEqualTo(LogError.MEMBER_EXISTS);
        assertThat(error(release("b", lease))).isEqualTo(LogError.MEMBER_EXISTS);
        assertThat(group.log).hasSize(1);
    }

    @Test
    void aSilentHolderIsFenced() {
        long first = take("a");
        assertThat(commit(first, 5)).isEmpty();
        group.pass(TIMEOUT_MS);
        assertThat(commit(first, 6)).contains(LogError.GRANT_LOST);

        long second = take("b");
        assertThat(second).isGreaterThan(first);
        assertThat(error(ask("a", first))).isEqualTo(LogError.GRANT_LOST);
        assertThat(commit(first, 7)).contains(LogError.GRANT_LOST);
        assertThat(release("a", first)).isEqualTo(CoordinatorReply.Leased.NONE);
        assertThat(group.position(orders)).isEqualTo(at(5));
        assertThat(commit(second, 8)).isEmpty();
    }

    @Test
    void aHolderThatRestartsReplacesItsLeaseAtOnce() {
        long first = take("a");
        long second = take("a");

        assertThat(commit(first, 1)).contains(LogError.GRANT_LOST);
        assertThat(commit(second, 1)).isEmpty();
    }

    @Test
    void aNewCoordinatorGivesAFullTimeout() {
        long lease = take("a");
        group.pass(TIMEOUT_MS - 1);
        group.failOver();
        group.pass(TIMEOUT_MS - 1);
        assertThat(group.state.report(GROUP))
                .contains(new LeaseReport("consumer", true, 0, List.of()));
        assertThat(error(ask("b", 0))).isEqualTo(LogError.MEMBER_EXISTS);
        assertThat(ask("a", lease)).isEqualTo(new CoordinatorReply.Leased(lease, TIMEOUT_MS));
        assertThat(group.state.report(GROUP)).contains(REPORT);
        assertThat(group.log).hasSize(1);

        group.failOver();
        group.pass(TIMEOUT_MS);
        group.failOver();
        assertThat(error(ask("a", lease))).isEqualTo(LogError.GRANT_LOST);
        assertThat(take("b") >> 32).as("the leader epoch").isEqualTo(4);
    }

    @Test
    void aCoordinatorThatBeginsAgainRepeatsNoNumber() {
        long first = take("a");
        assertThat(release("a", first)).isEqualTo(CoordinatorReply.Leased.NONE);
        group.beginAgain();

        assertThat(take("a")).isGreaterThan(first);
    }

    @Test
    void onlyTheHolderChangesALeasedGroup() {
        Connection former = group.join("~m", "orders");
        assertThat(error(ask("a", 0))).isEqualTo(LogError.WRONG_GROUP_KIND);
        group.leave(former);
        long lease = take("a");
        assertThat(commit(lease, 5)).isEmpty();

        assertThat(commit(0, 6)).contains(LogError.GROUP_NOT_EMPTY);
        assertThat(group.commit(former.progress(orders, 6)).map(LogFailure::error))
                .contains(LogError.GROUP_NOT_EMPTY);
        assertThat(group.join("~n", "orders").endedBecause.map(LogFailure::error))
                .contains(LogError.WRONG_GROUP_KIND);
        assertThat(
                        error(
                                group.ask(
                                        new CoordinatorEvent.Reset(
                                                GROUP, Map.of(orders, at(1)), false))))
                .isEqualTo(LogError.GROUP_NOT_EMPTY);
        assertThat(error(group.ask(new CoordinatorEvent.Delete(GROUP, false))))
                .isEqualTo(LogError.GROUP_NOT_EMPTY);

        assertThat(release("a", lease)).isEqualTo(CoordinatorReply.Leased.NONE);
        assertThat(group.join("~n", "orders").owned.get(orders).position()).isEqualTo(at(5));
    }

    @Test
    void aTransactionDoesNotMoveALeasedGroup() {
        group.decide(
                new CoordinatorEvent.OpenWriter(
                        1, new WriterOptions(GROUP, "", 0, "", 10_000, Optional.empty(), 0)));
        assertThat(commit(take("a"), 5)).isEmpty();

        TransactionOffset move =
                new TransactionOffset(
                        new GroupPartitionPosition("orders", orders, 0, at(9), ""), 5, 5);
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Transact(
                                GROUP,
                                1,
                                0,
                                "digest",
                                List.of(),
                                List.of(move),
                                Optional.empty(),
                                Optional.empty()));

        assertThat(error(reply)).isEqualTo(LogError.TRANSACTION_ABORTED);
        assertThat(((CoordinatorReply.Refused) reply).failure().metadata())
                .containsEntry("cause", "GROUP_NOT_EMPTY");
        assertThat(group.position(orders)).isEqualTo(at(5));
    }

    @Test
    void aCorrectionLeavesTheLeaseInForce() {
        long lease = take("a");
        assertThat(commit(lease, 5_000)).isEmpty();

        group.decide(new CoordinatorEvent.Corrected(GROUP, orders, at(5_000), at(2)));

        assertThat(group.position(orders)).isEqualTo(at(2));
        assertThat(commit(lease, 3)).isEmpty();
    }

    private void cleanUpAfterDays(int days) {
        group.wallMs += Duration.ofDays(days).toMillis();
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
    }

    @Test
    void expiryCountsFromTheEndOfTheLease() {
        assertThat(commit(0, 5)).isEmpty();
        long lease = take("a");
        for (int i = 0; i < 30; i++) { // two clean-ups
            group.wallMs += Duration.ofDays(3).toMillis();
            group.pass(5_000);
            assertThat(ask("a", lease)).isInstanceOf(CoordinatorReply.Leased.class);
        }
        group.pass(TIMEOUT_MS);

        cleanUpAfterDays(29);
        assertThat(group.position(orders)).isEqualTo(at(5));
        cleanUpAfterDays(2);
        assertThat(group.state.table()).isEqualTo(GroupTable.EMPTY);
    }

    @Test
    void aGroupWithoutPositionsEndsWithItsLease() {
        long lease = take("a");
        group.pass(TIMEOUT_MS);

        assertThat(commit(lease, 1)).contains(LogError.GRANT_LOST);
        assertThat(group.state.table()).isEqualTo(GroupTable.EMPTY);
        assertThat(group.state.memberBytes()).isZero();
    }

    @Test
    void aFullBrokerRenewsLeasesWithoutTheirMembersAndGivesNoNewOnes() {
        GroupLimits limits = new GroupLimits(1 << 20);
        CoordinatorEvent other = new CoordinatorEvent.Lease("other", "a", 0, false, REPORT);
        group.room = new CoordinatorMemoryBudget(limits, 0, 0, 0);
        long lease = take("a");
        assertThat(group.ask(new CoordinatorEvent.Lease(GROUP, "a", lease, false, report(1_000))))
                .isInstanceOf(CoordinatorReply.Leased.class);
        assertThat(group.state.report(GROUP)).contains(report(1_000).withoutMembers());

        group.room = new CoordinatorMemoryBudget(limits, 0, limits.memberBytes(), 0);
        group.failOver();
        assertThat(ask("a", lease)).isInstanceOf(CoordinatorReply.Leased.class);
        assertThat(group.state.memberCount(GROUP)).isEqualTo(1);
        assertThat(group.state.memberBytes()).isEqualTo(GroupHeapSizes.LEASE);
        assertThat(error(group.ask(other))).isEqualTo(LogError.OVERLOADED);

        group.room = new CoordinatorMemoryBudget(limits, limits.storedBytes(), 0, 0);
        assertThat(error(group.ask(other))).isEqualTo(LogError.OVERLOADED);
    }

    @Test
    void aLeaseCreatesNoGroupWithControlCharactersInItsId() {
        assertThat(error(group.ask(new CoordinatorEvent.Lease("a\nb", "a", 0, false, REPORT))))
                .isEqualTo(LogError.INVALID_ARGUMENT);
    }

    private long handOver(GroupLeaseHandover state) {
        long lease = take("a");
        assertThat(group.ask(new CoordinatorEvent.Lease(GROUP, "a", lease, true, REPORT, state, 0)))
                .isEqualTo(CoordinatorReply.Leased.NONE);
        return lease;
    }

    @Test
    void aHandoverProtectsTheGroupAndReachesOneNextHolder() {
        GroupLeaseHandover state = new GroupLeaseHandover("members", 45_000, 1);
        long former = handOver(state);
        group.failOver();
        group.pass(state.waitMs() - 1);

        assertThat(release("a", former)).isEqualTo(CoordinatorReply.Leased.NONE);
        assertThat(commit(former, 1)).contains(LogError.GRANT_LOST);
        assertThat(commit(0, 1)).contains(LogError.GROUP_NOT_EMPTY);
        assertThat(((CoordinatorReply.Leased) ask("b", 0)).handover()).isEqualTo(state);
        assertThat(error(ask("a", 0))).isEqualTo(LogError.MEMBER_EXISTS);
        assertThat(inherited("b")).as("after its crash").isEqualTo(state.state());
    }

    private void store(long lease, String state, long version) {
        assertThat(
                        group.ask(
                                new CoordinatorEvent.Lease(
                                        GROUP,
                                        "a",
                                        lease,
                                        false,
                                        REPORT,
                                        new GroupLeaseHandover(state, 45_000, version),
                                        0)))
                .isEqualTo(new CoordinatorReply.Leased(lease, TIMEOUT_MS));
    }

    private String inherited(String holder) {
        return ((CoordinatorReply.Leased) ask(holder, 0)).handover().state();
    }

    @Test
    void theNewestStateOutlastsHoldersThatFallSilent() {
        long lease = take("a");
        store(lease, "newer", 2);
        group.failOver();
        store(lease, "overtaken", 1);
        store(lease, "", 0);
        assertThat(error(ask("b", 0))).isEqualTo(LogError.MEMBER_EXISTS);

        group.pass(TIMEOUT_MS);
        assertThat(commit(lease, 1)).contains(LogError.GRANT_LOST);
        assertThat(inherited("b")).isEqualTo("newer");
        group.pass(TIMEOUT_MS);
        assertThat(inherited("a")).isEqualTo("newer");

        store(take("a"), "of the next lease", 1);
        assertThat(inherited("a")).isEqualTo("of the next lease");
        assertThat(release("a", take("a"))).isEqualTo(CoordinatorReply.Leased.NONE);
        assertThat(inherited("b")).isEmpty();
    }

    @Test
    void aStateWithoutRoomLeavesNoEarlierOne() {
        GroupLimits limits = new GroupLimits(1 << 20);
        long lease = take("a");
        store(lease, "small", 1);
        group.room = new CoordinatorMemoryBudget(limits, limits.storedBytes() / 2, 0, 0);

        store(lease, "a larger one", 2);

        assertThat(inherited("a")).isEmpty();
    }

    @Test
    void aHandoverEndsWithItsTime() {
        handOver(new GroupLeaseHandover("members", 45_000, 1));
        group.pass(45_000);
        assertThat(commit(0, 1)).isEmpty();
    }

    @Test
    void onlyTheHolderDeletesPositions() {
        long lease = take("a");
        assertThat(commit(lease, 5)).isEmpty();
        Map<String, List<Integer>> named = Map.of("orders", List.of(0, 9), "missing", List.of(0));

        assertThat(error(group.ask(new CoordinatorEvent.DeletePositions(GROUP, named, 0, false))))
                .isEqualTo(LogError.GROUP_NOT_EMPTY);
        assertThat(group.ask(new CoordinatorEvent.DeletePositions(GROUP, named, lease, false)))
                .isEqualTo(new CoordinatorReply.Done());
        assertThat(group.state.table().claims(GROUP)).isEmpty();
    }
}
