// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.broker.transactions.writers.WriterLifecycleDecisions;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Decisions of the coordinator about writers and transactions. */
class TransactionDecisionsTest {
    private static final String GROUP = GroupDriver.GROUP;
    private static final ConfirmedShare RECORDS = new ConfirmedShare(2, 41, 3);

    private final GroupDriver group = new GroupDriver();
    private PartitionId orders;
    private PartitionId invoices;

    @BeforeEach
    void createTopics() {
        orders = new PartitionId(group.topic("orders", 1), 0);
        invoices = new PartitionId(group.topic("invoices", 1), 0);
    }

    private String open(long id, String name, long replaces, String memberId) {
        return outcome(
                group.ask(
                        new CoordinatorEvent.OpenWriter(
                                id,
                                new WriterOptions(
                                        GROUP,
                                        name,
                                        replaces,
                                        memberId,
                                        10_000,
                                        Optional.empty(),
                                        0))));
    }

    private void open(long id) {
        assertThat(open(id, "", 0, "")).isEqualTo("OK");
    }

    private String commit(long id, int number, String digest, TransactionOffset... moves) {
        List<TransactionPart> shares = List.of(new TransactionPart(number, invoices, RECORDS));
        return outcome(
                group.ask(
                        new CoordinatorEvent.Transact(
                                GROUP,
                                id,
                                number,
                                digest,
                                shares,
                                List.of(moves),
                                Optional.empty(),
                                Optional.empty())));
    }

    private static String outcome(CoordinatorReply reply) {
        return reply instanceof CoordinatorReply.Refused refused
                ? refused.failure()
                        .metadata()
                        .getOrDefault("cause", refused.failure().error().name())
                : "OK";
    }

    private Optional<ConfirmedShare> resolve(long id, int number, long ageMs) {
        CoordinatorReply reply =
                group.ask(
                        new CoordinatorEvent.Resolve(
                                List.of(
                                        new CoordinatorEvent.Resolve.Question(
                                                id, number, invoices, ageMs))));
        return ((CoordinatorReply.Resolved) reply)
                .decided().stream().map(each -> each.share().records()).findFirst();
    }

    private void cleanUpAfter(long ms) {
        group.wallMs += ms;
        group.nowMs += GroupDriver.TIMEOUTS.cleanUpMs();
        group.decide(new CoordinatorEvent.Tick());
    }

    @Test
    void onlyTheNextNumberCommitsAndOnlyTheSameRequestIsRepeated() {
        open(1);

        assertThat(commit(1, 1, "b")).isEqualTo("WRONG_TRANSACTION");
        assertThat(commit(1, 0, "a")).isEqualTo("OK");
        group.failOver();
        assertThat(commit(1, 0, "a")).isEqualTo("OK");
        assertThat(commit(1, 0, "other")).isEqualTo("WRONG_TRANSACTION");
        assertThat(commit(1, 1, "b")).isEqualTo("OK");
        assertThat(commit(1, 0, "a")).isEqualTo("WRONG_TRANSACTION");
        assertThat(group.ask(new CoordinatorEvent.CloseWriter(GROUP, 1, "CLOSED")))
                .isEqualTo(new CoordinatorReply.Closed(2));
        assertThat(commit(1, 1, "b")).isEqualTo("OK");
        assertThat(commit(1, 2, "c")).isEqualTo("CLOSED");
    }

    @Test
    void aNameFencesItsFormerWriterForGood() {
        open(1, "importer", 0, "");
        open(2, "importer", 0, "");

        assertThat(commit(1, 0, "a")).isEqualTo("REPLACED");
        assertThat(open(3, "importer", 1, "")).isEqualTo("PRODUCER_FENCED");
        assertThat(open(4, "importer", 2, "")).isEqualTo("OK");
        assertThat(open(5, "importer", 2, ""))
                .as("a repetition after a lost answer")
                .isEqualTo("OK");
        assertThat(commit(4, 0, "a")).isEqualTo("REPLACED");
        assertThat(commit(5, 0, "a")).isEqualTo("OK");
    }

    @Test
    void theRemovalOfAMemberClosesItsWriter() {
        GroupDriver.Connection member = group.join("~m", "orders");
        open(1, "", 0, "~m");

        group.disconnect(member);
        group.pass(GroupDriver.REJOIN_MS);

        assertThat(resolve(1, 0, 0)).contains(ConfirmedShare.NONE);
        assertThat(commit(1, 0, "a")).isEqualTo("MEMBER_REMOVED");
    }

    @Test
    void positionsMustContinueAndMoveWithTheWriterOrNotAtAll() {
        GroupDriver.Connection member = group.join("~m", "orders");
        open(1);

        assertThat(commit(1, 0, "a", new TransactionOffset(member.progress(orders, 5), 0, 0)))
                .isEqualTo("OK");
        assertThat(group.last.records()).hasSize(2);
        assertThat(group.commit(member.progress(orders, 6))).as("a marker").isEmpty();
        assertThat(commit(1, 1, "b", new TransactionOffset(member.progress(orders, 8), 5, 6)))
                .isEqualTo("OK");
        assertThat(
                        commit(
                                1,
                                2,
                                "c",
                                new TransactionOffset(member.progress(orders, 9), 8, 8),
                                new TransactionOffset(member.progress(orders, 20), 10, 10)))
                .isEqualTo("POSITION_MOVED");
        open(2);
        assertThat(commit(2, 0, "d", new TransactionOffset(member.progress(orders, 8), 5, 6)))
                .as("the same input again")
                .isEqualTo("POSITION_MOVED");

        assertThat(group.position(orders).offset()).isEqualTo(8);
    }

    @Test
    void aFormerOwnerCommitsNothing() {
        GroupDriver.Connection member = group.join("~m", "orders");
        TransactionOffset move = new TransactionOffset(member.progress(orders, 5), 0, 0);
        open(1);
        group.leave(member);
        group.join("~n", "orders");

        assertThat(commit(1, 0, "a", move)).isEqualTo("GRANT_LOST");
        assertThat(resolve(1, 0, 0)).contains(ConfirmedShare.NONE);
    }

    @Test
    void leadersLearnOnlyWhatIsDecided() {
        open(1);
        commit(1, 0, "a");

        assertThat(resolve(1, 0, 60_000)).contains(RECORDS);
        assertThat(resolve(1, 1, 10_000)).isEmpty();
        assertThat(resolve(1, 1, 10_001)).contains(ConfirmedShare.NONE);
        assertThat(commit(1, 1, "b")).isEqualTo("TIMEOUT");
        assertThat(resolve(99, 0, 0)).contains(ConfirmedShare.NONE);
        assertThat(group.last.records()).as("the proof that it still leads").hasSize(1);
    }

    @Test
    void aWriterIsForgottenOnlyAfterItsMarkers() {
        open(1);
        commit(1, 0, "a");
        cleanUpAfter(WriterLifecycleDecisions.IDLE_AFTER_MS);
        assertThat(commit(1, 1, "b")).isEqualTo("IDLE");
        cleanUpAfter(WriterLifecycleDecisions.FORGET_AFTER_MS);
        assertThat(resolve(1, 0, 0)).contains(RECORDS);

        group.decide(
                new CoordinatorEvent.Marked(
                        List.of(
                                new WriterTransactionPart(
                                        1, new TransactionPart(0, invoices, RECORDS)))));
        cleanUpAfter(0);

        assertThat(commit(1, 0, "a")).isEqualTo("UNKNOWN_PRODUCER");
        assertThat(group.state.table().bytes()).isZero();
    }

    @Test
    void onlyAConfirmedDeletionDropsAShare() {
        open(1);
        commit(1, 0, "a");

        group.decide(new CoordinatorEvent.MetadataChanged(MetadataImage.EMPTY, false));
        assertThat(resolve(1, 0, 0)).contains(RECORDS);
        assertThat(commit(1, 1, "b")).isEqualTo("LEADER_UNKNOWN");
        group.deleteTopic(invoices.topicId());

        assertThat(group.state.table().writers().find(1).orElseThrow().unmarked()).isEmpty();
    }

    @Test
    void aFullGroupForgetsClosedWritersAndThenRefuses() {
        group.decide(
                LongStream.rangeClosed(1, WriterLifecycleDecisions.MAX_IN_GROUP)
                        .mapToObj(id ->
                                new CoordinatorEvent.OpenWriter(
                                        id,
                                        new WriterOptions(
                                                GROUP, "", 0, "", 1, Optional.empty(), 0)))
                        .toArray(CoordinatorEvent[]::new));

        assertThat(open(-1, "", 0, "")).isEqualTo("OVERLOADED");
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 7, "CLOSED"));
        assertThat(open(-1, "", 0, "")).isEqualTo("OK");
        assertThat(group.state.table().writers().find(7)).isEmpty();
    }

    @Test
    void aWriterWithTooManyUnmarkedSharesMustWait() {
        TopicId wide = group.topic("wide", 1_000);
        open(1);
        for (int number = 0; number < 4; number++) {
            List<TransactionPart> shares = new ArrayList<>();
            for (int partition = 0; partition < 1_000; partition++) {
                shares.add(new TransactionPart(number, new PartitionId(wide, partition), RECORDS));
            }
            assertThat(
                            outcome(
                                    group.ask(
                                            new CoordinatorEvent.Transact(
                                                    GROUP,
                                                    1,
                                                    number,
                                                    "a",
                                                    shares,
                                                    List.of(),
                                                    Optional.empty(),
                                                    Optional.empty()))))
                    .isEqualTo("OK");
        }

        assertThat(commit(1, 4, "a")).isEqualTo("OVERLOADED");
        assertThat(resolve(1, 4, 0)).as("undecided").isEmpty();

        group.decide(
                new CoordinatorEvent.Marked(
                        List.of(
                                new WriterTransactionPart(
                                        1,
                                        new TransactionPart(
                                                0, new PartitionId(wide, 0), RECORDS)))));
        assertThat(commit(1, 4, "a")).isEqualTo("OK");
    }

    @Test
    void theBrokersLimitShortensTheTimeoutOfAWriter() {
        group.room = new CoordinatorMemoryBudget(new GroupLimits(Long.MAX_VALUE, 2_000), 0, 0, 0);
        open(1);

        assertThat(resolve(1, 0, 2_000)).isEmpty();
        assertThat(resolve(1, 0, 2_001)).contains(ConfirmedShare.NONE);
        assertThat(commit(1, 0, "a")).isEqualTo("TIMEOUT");
    }
}
