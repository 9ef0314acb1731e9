// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Expiry counts only the time in which a coordinator ran (G13). */
class CoordinatorDowntimeDecisionsTest {
    private static final String GROUP = GroupDriver.GROUP;

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    private void use() {
        assertThat(group.commit(new GroupPartitionPosition("", orders, 0, GroupDriver.at(400), "")))
                .isEmpty();
        group.decide(
                new CoordinatorEvent.OpenWriter(
                        1, new WriterOptions(GROUP, "", 0, "", 1, Optional.empty(), 0)));
    }

    private CoordinatorReply run(int days) {
        group.wallMs += Duration.ofDays(days).toMillis();
        group.nowMs += GroupDriver.TIMEOUTS.cleanUpMs();
        int writers = ((CoordinatorReply.Expired) group.ask(new CoordinatorEvent.Tick())).writers();
        CoordinatorReply.Expired passed =
                (CoordinatorReply.Expired)
                        group.ask(new CoordinatorEvent.LogStarts(Map.of(orders, 401L)));
        return new CoordinatorReply.Expired(passed.groupIds(), passed.unreadTopics(), writers);
    }

    @Test
    void groupsAndWritersKeepTheTimeThatTheyHadLeft() {
        use();
        assertThat(run(5)).isEqualTo(new CoordinatorReply.Expired(List.of(), Map.of(), 0));
        long downMs = Duration.ofDays(35).toMillis();
        group.wallMs += downMs;
        group.failOver();
        group.decide(new CoordinatorEvent.Running(downMs));
        group.failOver();

        assertThat(run(1)).isEqualTo(new CoordinatorReply.Expired(List.of(), Map.of(), 0));
        assertThat(run(1)).isEqualTo(new CoordinatorReply.Expired(List.of(), Map.of(), 1));
        assertThat(run(22)).isEqualTo(new CoordinatorReply.Expired(List.of(), Map.of(), 0));
        assertThat(run(1)).isEqualTo(new CoordinatorReply.Expired(List.of(GROUP), Map.of(), 0));
    }

    @Test
    void aRunningCoordinatorRepeatsOneRecordIfSomethingCanExpire() {
        group.decide(new CoordinatorEvent.Running(CoordinatorDowntimeDecisions.WRITE_EVERY_MS));
        assertThat(group.log).isEmpty();
        use();
        GroupTable before = group.state.table();

        group.wallMs += CoordinatorDowntimeDecisions.WRITE_EVERY_MS;
        group.decide(new CoordinatorEvent.Running(CoordinatorDowntimeDecisions.WRITE_EVERY_MS));

        assertThat(group.last.records()).hasSize(1);
        assertThat(group.state.table()).isEqualTo(before);
    }
}
