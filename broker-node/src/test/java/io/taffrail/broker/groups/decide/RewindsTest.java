// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests of commits that may move back (G8). */
class RewindsTest {
    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    private Optional<LogError> rewind(LogPosition to, String metadata) {
        GroupPartitionPosition progress =
                new GroupPartitionPosition("orders", orders, 0, to, metadata);
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Commit(
                                GROUP, List.of(progress), Optional.empty(), true, 0));
        return ((CoordinatorReply.Committed) reply).results().get(0).map(LogFailure::error);
    }

    @Test
    void theLastCommitCounts() {
        for (LogPosition to : List.of(at(9, 1), at(4, 1), at(7, 0), at(7, 1), at(0))) {
            assertThat(rewind(to, "")).isEmpty();
            assertThat(group.position(orders)).isEqualTo(to);
        }
    }

    @Test
    void theSameOffsetKeepsItsEpochAndWritesOnlyChangedMetadata() {
        assertThat(rewind(at(5, 1), "first")).isEmpty();
        assertThat(rewind(at(5), "first")).isEmpty();
        assertThat(group.last.records()).isEmpty();

        assertThat(rewind(at(5), "second")).isEmpty();
        assertThat(group.position(orders)).isEqualTo(at(5, 1));
        assertThat(group.state.table().claim(GROUP, orders).map(GroupPartitionEntry::metadata))
                .contains("second");
    }

    @Test
    void anOwnerPreventsARewindAndAFormerOneCannotUndoIt() {
        Connection m = group.join("~m", "orders");
        assertThat(group.commit(m.progress(orders, 50))).isEmpty();
        assertThat(rewind(at(0), "")).contains(LogError.GROUP_NOT_EMPTY);
        group.leave(m);

        assertThat(rewind(at(0), "")).isEmpty();

        assertThat(group.commit(m.progress(orders, 60)).map(LogFailure::error))
                .contains(LogError.GRANT_LOST);
    }
}
