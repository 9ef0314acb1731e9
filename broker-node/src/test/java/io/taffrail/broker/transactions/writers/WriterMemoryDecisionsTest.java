// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.ConfirmedShare;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writers of one principal stop no other principal, and no group (T9, G18). */
class WriterMemoryDecisionsTest {
    private static final GroupLimits LIMITS = new GroupLimits(4 << 20);
    private static final CoordinatorMemoryBudget OVERFULL =
            new CoordinatorMemoryBudget(LIMITS, 8 << 20, 0, 8 << 20);
    private static final CoordinatorReply DONE = new CoordinatorReply.Done();
    private static final int JOBS = 1_600;

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    @BeforeEach
    void limit() {
        group.room = new CoordinatorMemoryBudget(LIMITS, 0, 0, 0);
    }

    private static CoordinatorEvent open(long id, String owner, String name, long replaces) {
        return new CoordinatorEvent.OpenWriter(
                id, new WriterOptions(owner, name, replaces, "", 1, Optional.of(owner), 0));
    }

    private void leakWriters() {
        group.decide(
                LongStream.rangeClosed(1, JOBS)
                        .mapToObj(id -> open(id, "jobs", "", 0))
                        .toArray(CoordinatorEvent[]::new));
        assertThat(group.last.replies().get(JOBS - 1)).isInstanceOf(CoordinatorReply.Refused.class);
    }

    private CoordinatorReply commit(long id, int number, int shares) {
        TransactionPart share = new TransactionPart(number, orders, new ConfirmedShare(1, 0, 0));
        return group.ask(
                new CoordinatorEvent.Transact(
                        "shop",
                        id,
                        number,
                        "",
                        Collections.nCopies(shares, share),
                        List.of(),
                        Optional.empty(),
                        Optional.empty()));
    }

    private void cleanUp() {
        group.nowMs += GroupDriver.TIMEOUTS.cleanUpMs();
        group.decide(new CoordinatorEvent.Tick());
    }

    private WriterTable writers() {
        return group.state.table().writers();
    }

    @Test
    void shortJobsWithNamesAllRunAndLeaveTheNamesOfOthers() {
        group.decide(
                open(-1, "shop", "only", 0),
                new CoordinatorEvent.CloseWriter("shop", -1, "CLOSED"));
        List<CoordinatorEvent> jobs = new ArrayList<>();
        for (int id = 1; id <= JOBS; id++) {
            jobs.add(open(id, "jobs", "job-" + id, 0));
            jobs.add(new CoordinatorEvent.CloseWriter("jobs", id, "CLOSED"));
        }
        group.decide(jobs.toArray(CoordinatorEvent[]::new));
        assertThat(group.last.replies()).noneMatch(CoordinatorReply.Refused.class::isInstance);

        cleanUp();

        assertThat(writers().bytes()).isLessThanOrEqualTo(LIMITS.writerBytes() / 2);
        assertThat(group.ask(open(-2, "shop", "only", -1))).isEqualTo(DONE);
    }

    @Test
    void openWritersOfOnePrincipalLeaveRoomAtAllCoordinators() {
        leakWriters();
        GroupDriver other = new GroupDriver();
        other.topic("orders", 1);
        other.room = new CoordinatorMemoryBudget(LIMITS, writers().bytes(), 0, writers().bytes());

        for (GroupDriver each : List.of(group, other)) {
            assertThat(each.ask(open(-1, "shop", "", 0))).isEqualTo(DONE);
            assertThat(each.join("~m", "orders").owned).hasSize(1);
        }
    }

    @Test
    void idleWritersGiveWayUnlessTheirMarkersAreMissing() {
        group.decide(open(-1, "shop", "", 0));
        assertThat(commit(-1, 0, 1)).isEqualTo(DONE);
        leakWriters();
        group.wallMs += WriterMemoryDecisions.SPARE_AFTER_MS + 1;

        assertThat(group.ask(open(JOBS + 1, "jobs", "", 0))).isEqualTo(DONE);
        cleanUp();

        assertThat(writers().bytes()).isLessThanOrEqualTo(LIMITS.writerBytes() / 2);
        assertThat(writers().all()).containsKeys(-1L, JOBS + 1L);
    }

    @Test
    void aRunningWriterReopensAndCommitsOnAFullBrokerUntilMarkersPileUp() {
        group.decide(open(1, "shop", "only", 0));
        group.room = OVERFULL;

        assertThat(group.ask(open(2, "shop", "only", 1))).isEqualTo(DONE);
        assertThat(commit(2, 0, 1_000)).isEqualTo(DONE);
        assertThat(commit(2, 1, 1_000)).isEqualTo(DONE);
        assertThat(commit(2, 2, 1)).isInstanceOf(CoordinatorReply.Refused.class);
    }

    @Test
    void anOperatorDeletesAGroupThatHasOnlyWriters() {
        group.decide(open(1, "jobs", "", 0), open(2, "jobs", "", 1), open(3, "shop", "", 0));

        assertThat(group.ask(new CoordinatorEvent.Delete("jobs", false))).isEqualTo(DONE);

        assertThat(writers().all()).containsOnlyKeys(2L, 3L);
        assertThat(writers().find(2).flatMap(WriterEntry::closedCause)).contains("OPERATOR");
    }
}
