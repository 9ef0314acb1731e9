// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupHistoryEntry;
import io.taffrail.broker.coordinator.state.GroupLeaseHandover;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.TopicId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests of what a group remembers beyond its members (G7, G18, G19). */
class GroupHistoryDecisionsTest {
    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    @BeforeEach
    void finalizeLevel() {
        group.finalizeLevel();
    }

    private GroupHistoryEntry past() {
        return group.state.table().group(GROUP).orElseThrow().past();
    }

    /** Takes the lease for one member that reads a topic, and returns it. */
    private void readInGeneration(String topic, int generation) {
        var owned = List.of(new LeaseReport.Owned(topic, List.of(0)));
        var report =
                new LeaseReport(
                        "", false, 1, List.of(new LeaseReport.Reported("m", "", "", true, owned)));
        long lease =
                ((CoordinatorReply.Leased)
                                group.ask(new CoordinatorEvent.Lease(GROUP, "a", 0, false, report)))
                        .number();
        group.decide(
                new CoordinatorEvent.Lease(
                        GROUP, "a", lease, true, report, GroupLeaseHandover.NONE, generation));
    }

    @Test
    void aGroupWithoutCommitsKeepsOnlyItsGeneration() {
        readInGeneration("orders", 7);

        group.failOver();
        group.topic("orders", 3);

        assertThat(past().generation()).isEqualTo(7);
        assertThat(past().firstAdded()).as("a live listener replays nothing").isEmpty();
        assertThat(group.state.shownGroup(GROUP)).isEmpty();
    }

    @Test
    void aGroupWithCommitsKeepsTheSizeOfATopicInWhichItHasNone() {
        TopicId quiet = group.topic("quiet", 1);
        group.commit(new GroupPartitionPosition("", orders, 0, at(1), ""));
        readInGeneration("quiet", 7);

        group.failOver();
        group.topic("quiet", 3);

        assertThat(past().firstCount(quiet)).contains(1);
    }

    @Test
    void aRestoredTopicKeepsItsFirstSize() {
        group.commit(new GroupPartitionPosition("", orders, 0, at(1), ""));
        GroupPartitionEntry claim = group.state.table().claim(GROUP, orders).orElseThrow();
        TopicId restored = group.topic("restored", 3);

        group.decide(
                new CoordinatorEvent.Restore(
                        GROUP,
                        Map.of(new PartitionId(restored, 0), claim),
                        Optional.of(new PartitionId(restored, 1)),
                        false));

        assertThat(past().firstCount(restored)).contains(1);
    }

    @Test
    void aTransactionalCommitCountsInTheShareOfItsPrincipal() {
        Optional<String> principal = Optional.of("token:copier");

        group.decide(
                new KafkaTransactionEvent.Positions(
                        Long.MIN_VALUE + 1,
                        GROUP,
                        List.of(new GroupPartitionPosition("", orders, 0, at(1), "")),
                        0,
                        principal));

        assertThat(past().creator()).isEqualTo(principal);
    }
}
