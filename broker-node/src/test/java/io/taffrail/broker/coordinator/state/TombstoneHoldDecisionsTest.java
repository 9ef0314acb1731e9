// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of the tombstones that groups hold, and of groups that have missed some (H4). */
class TombstoneHoldDecisionsTest {
    private static final long DAY_MS = 86_400_000;

    private final GroupDriver group = new GroupDriver();
    private final PartitionId table = new PartitionId(group.topic("table", 1), 0);
    private final Map<PartitionId, TombstoneHoldDecisions.Horizon> horizons =
            Map.of(table, new TombstoneHoldDecisions.Horizon(100, DAY_MS, new TreeMap<>()));

    private void commit(long offset) {
        assertThat(group.commit(new GroupPartitionPosition("", table, 0, at(offset), "")))
                .isEmpty();
    }

    private void finalizeCluster() {
        group.change(new MetadataChange.FeatureLevelChanged(FeatureLevel.HOLDS));
    }

    private void checkAfterDays(int days) {
        group.wallMs += days * DAY_MS;
        group.decide(new CoordinatorEvent.Horizons(horizons));
        assertThat(TombstoneHoldDecisions.needs(group.state.table(), horizons).unchecked())
                .isEmpty();
    }

    private Optional<LogError> join(String topic) {
        GroupDriver.Connection member = group.join("~m", topic);
        Optional<LogError> refusal = member.endedBecause.map(LogFailure::error);
        group.leave(member);
        return refusal;
    }

    @Test
    void theSlowestGroupHolds() {
        commit(40);
        group.decide(new CoordinatorEvent.Reset("audit", Map.of(table, at(30)), false));

        assertThat(TombstoneHoldDecisions.needs(group.state.table(), horizons).holds())
                .isEqualTo(Map.of(table, new RetentionHold(30, "audit")));
    }

    @Test
    void aGroupThatHasMissedTombstonesIsRefusedUntilItsReset() {
        commit(40);
        finalizeCluster();
        assertThat(TombstoneHoldDecisions.needs(group.state.table(), horizons).unchecked())
                .containsExactly(table);
        checkAfterDays(2);
        group.failOver();

        assertThat(group.join("~m", "table").endedBecause.orElseThrow().message())
                .contains("taffrail group reset billing --topic table --to earliest");
        assertThat(
                        group.ask(
                                new CoordinatorEvent.Lease(
                                        GROUP,
                                        "gateway",
                                        0,
                                        false,
                                        new LeaseReport("", true, 0, List.of()))))
                .isInstanceOf(CoordinatorReply.Refused.class);
        assertThat(group.commit(new GroupPartitionPosition("", table, 0, at(41), "")))
                .as("without a join")
                .isNotEmpty();
        assertThat(join("another")).isEmpty();
        assertThat(join("table")).contains(LogError.OFFSET_OUT_OF_RANGE);

        group.decide(new CoordinatorEvent.Reset(GROUP, Map.of(table, at(40)), false));
        checkAfterDays(2);
        assertThat(join("table")).isEmpty();
    }

    @Test
    void aNewGroupMayStopHalfwayThroughATable() {
        finalizeCluster();
        commit(40);
        checkAfterDays(2);

        assertThat(join("table")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "100, 2", "40, 0"})
    void anOlderGroupContinuesIfItCannotHaveMissedAny(long offset, int stoppedDays) {
        commit(offset);
        finalizeCluster();
        checkAfterDays(stoppedDays);
        checkAfterDays(2);

        assertThat(join("table")).isEmpty();
    }

    @Test
    void nothingNewIsStoredBeforeTheClusterIsFinalized() {
        commit(40);
        group.wallMs += 2 * DAY_MS;
        group.decide(new CoordinatorEvent.Horizons(horizons));

        assertThat(group.state.table().claim(GROUP, table).orElseThrow().tombstones())
                .isEqualTo(TombstoneHoldDecisions.HoldState.UNCHECKED);
    }
}
