// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of the limits for groups and members (G18). */
class GroupMemoryDecisionsTest {
    private static final GroupLimits LIMITS = new GroupLimits(1 << 20);
    private static final CoordinatorMemoryBudget FREE =
            new CoordinatorMemoryBudget(LIMITS, 0, 0, 0);
    private static final CoordinatorMemoryBudget TOO_MUCH_STORED =
            new CoordinatorMemoryBudget(LIMITS, 10 << 20, 0, 0);

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    private static void assertNamesTheSetting(Optional<LogFailure> refusal) {
        assertThat(refusal.map(LogFailure::error)).contains(LogError.OVERLOADED);
        assertThat(refusal.get().message()).contains(GroupLimits.SETTING);
    }

    private GroupPartitionPosition progress(long grant, long offset, int metadataBytes) {
        return new GroupPartitionPosition("", orders, grant, at(offset), "x".repeat(metadataBytes));
    }

    @Test
    void noCallCreatesAGroupInTheLastQuarter() {
        group.room = new CoordinatorMemoryBudget(LIMITS, LIMITS.storedBytes() / 4 * 3, 0, 0);
        assertNamesTheSetting(group.commit(progress(0, 1, 0)));
        assertNamesTheSetting(group.join("~m", "orders").endedBecause);
        CoordinatorReply reset =
                group.ask(new CoordinatorEvent.Reset(GROUP, Map.of(orders, at(1)), false));
        assertNamesTheSetting(Optional.of(((CoordinatorReply.Refused) reset).failure()));
        assertThat(group.log).isEmpty();
    }

    @Test
    void aGroupAboveTheLimitOpensJoinsAndCommitsButDoesNotGrow() {
        assertThat(group.commit(progress(0, 1, 1_000))).isEmpty();
        group.room = TOO_MUCH_STORED;
        group.failOver();
        Connection m = group.join("~m", "orders");
        long grant = m.owned.get(orders).grant();
        assertThat(group.commit(progress(grant, 2, 1_000))).isEmpty();

        assertNamesTheSetting(group.commit(progress(grant, 3, 2_000)));
        group.decide(
                new CoordinatorEvent.Heard(m.stream, List.of(progress(grant, 3, 2_000)), true));
        assertNamesTheSetting(m.endedBecause);
        assertThat(group.position(orders)).isEqualTo(at(2));

        group.decide(new CoordinatorEvent.Delete(GROUP, false));
        assertThat(group.state.table().bytes()).isZero();
    }

    @Test
    void newPartitionsWaitForRoom() {
        Connection m = group.join("~m", "orders");
        group.room = TOO_MUCH_STORED;
        group.topic("orders", 3);
        assertThat(group.state.waitsForRoom(GROUP)).isTrue();

        group.room = FREE;
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());
        assertThat(m.owned).hasSize(3);
        assertThat(group.state.waitsForRoom(GROUP)).isFalse();
    }

    @Test
    void anOwnerReturnsToAFullBrokerThatRefusesNewMembers() {
        MemberJoinOptions terms = GroupDriver.terms(GroupStart.EARLIEST, "orders", "bills");
        Connection m = group.join("~m", terms, List.of());
        group.room = new CoordinatorMemoryBudget(LIMITS, 0, LIMITS.memberBytes(), 0);
        group.failOver();
        assertThat(group.join("~m", terms, m.list()).joined).isPresent();
        assertNamesTheSetting(group.join("~n", "orders").endedBecause);
    }

    @Test
    void aMemberThatTimesOutLeavesNothingInMemory() {
        group.disconnect(group.join("~m", "orders"));
        group.pass(1_000);
        assertThat(group.state.rosters()).isEmpty();
    }

    @Test
    void aStoredGroupWithControlCharactersInItsIdStaysUsable() {
        String id = "first\nsecond";
        group.log.add(
                new GroupRecord.OfGroup(id, Optional.of(GroupEntry.created(OptionalLong.empty()))));
        group.failOver();
        assertThat(
                        group.ask(
                                new CoordinatorEvent.Commit(
                                        id, List.of(progress(0, 1, 0)), Optional.empty())))
                .isEqualTo(new CoordinatorReply.Committed(List.of(Optional.empty())));
        assertThat(group.ask(new CoordinatorEvent.Delete(id, false)))
                .isEqualTo(new CoordinatorReply.Done());
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "true, 0", "true, 2000"})
    void oneOwnerLeavesRoomForOthers(boolean hasPrincipals, int metadata) {
        PartitionId bills = new PartitionId(group.topic("bills", 1), 0);
        group.finalizeLevel();
        group.room = new CoordinatorMemoryBudget(new GroupLimits(200_000), 0, 0, 0);
        Optional<String> careless = Optional.of("token:careless").filter(_ -> hasPrincipals);
        Optional<LogFailure> refusal = Optional.empty();
        for (int i = 0; refusal.isEmpty(); i++) {
            refusal = create("random-" + i, orders, careless, metadata);
        }

        assertNamesTheSetting(refusal);
        assertThat(refusal.get().message()).contains(careless.orElse("topic orders"));
        assertThat(create("random-0", orders, careless, metadata)).isEmpty();
        assertThat(
                        create(
                                "other",
                                hasPrincipals ? orders : bills,
                                careless.map(_ -> "token:other"),
                                0))
                .isEmpty();
    }

    private Optional<LogFailure> create(
            String id, PartitionId partition, Optional<String> principal, int metadata) {
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Commit(
                                id,
                                List.of(
                                        new GroupPartitionPosition(
                                                "", partition, 0, at(1), "x".repeat(metadata))),
                                principal));
        return ((CoordinatorReply.Committed) reply).results().getFirst();
    }
}
