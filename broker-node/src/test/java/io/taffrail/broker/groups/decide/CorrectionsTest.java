// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.PositionLogView;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Tests of stored positions that do not fit their logs (G16). */
class CorrectionsTest {
    /** Offsets 2 to 10, all written in epoch 1, of a partition in epoch 3. */
    private static final PositionLogView LOG = new PositionLogView(2, 10, 3, OptionalInt.of(1), 1);

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    @Test
    void aPositionBeyondTheEndGoesBackUnlessATruncationExplainsIt() {
        for (LogPosition wrong : List.of(at(11), at(11, 3), at(11, 99), at(Long.MAX_VALUE, -1))) {
            assertThat(LOG.corrected(wrong, Optional.empty())).isEqualTo(at(2));
            assertThat(LOG.corrected(wrong, Optional.of(at(11)))).isEqualTo(at(2));
            assertThat(LOG.corrected(wrong, Optional.of(at(4, 1)))).isEqualTo(at(4, 1));
        }
        assertThat(LOG.corrected(at(90, 1), Optional.empty())).isEqualTo(at(90, 1));
    }

    @Test
    void aPositionInTheLogGetsItsEpochUnlessItHasAnOlderOne() {
        for (LogPosition wrong : List.of(at(5), at(5, 3), at(5, 99), at(5, -1))) {
            assertThat(LOG.corrected(wrong, Optional.empty())).isEqualTo(at(5, 1));
        }
        assertThat(LOG.corrected(at(5, 0), Optional.empty())).isEqualTo(at(5, 0));
    }

    @Test
    void anAddedEpochDoesNotDisturbAnOwnerThatCommitsOnlyOffsets() {
        Connection m = group.join("~m", "orders");
        GroupPartitionPosition first = m.progress(orders, 5);
        assertThat(group.commit(first)).isEmpty();
        group.decide(new CoordinatorEvent.Corrected(GroupDriver.GROUP, orders, at(5), at(5, 1)));

        assertThat(
                        group.commit(
                                new GroupPartitionPosition(
                                        "", orders, first.grant(), at(5), "new")))
                .isEmpty();
        GroupPartitionEntry claim =
                group.state.table().claim(GroupDriver.GROUP, orders).orElseThrow();
        assertThat(claim.position()).isEqualTo(at(5, 1));
        assertThat(claim.metadata()).isEqualTo("new");
    }

    @Test
    void aLateCorrectionDoesNotUndoAReset() {
        group.join("~m", "orders");
        group.decide(
                new CoordinatorEvent.Reset(GroupDriver.GROUP, Map.of(orders, at(3, 1)), false));
        group.decide(new CoordinatorEvent.Corrected(GroupDriver.GROUP, orders, at(5000), at(8)));
        assertThat(group.position(orders)).isEqualTo(at(3, 1));
    }
}
