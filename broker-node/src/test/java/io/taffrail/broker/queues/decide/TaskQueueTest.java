// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static io.taffrail.broker.queues.decide.QueueDriver.settings;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.QueueDriver.Client;
import io.taffrail.broker.queues.decide.TaskDelivery.AssignedTask;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Short histories of one queue, for the rules Q1 to Q13. */
class TaskQueueTest {
    private static final long MEMORY_BYTES = 64 << 20;
    private static final TaskAttemptOutcome DONE = new TaskAttemptOutcome.Done();
    private static final TaskAttemptOutcome RETRY =
            new TaskAttemptOutcome.Retry("busy", OptionalLong.empty());

    private QueueDriver mail = new QueueDriver(settings(false, 3, 0, 100), MEMORY_BYTES);

    private QueueStatistics figures() {
        return mail.queue().figures();
    }

    private static int drain(Client worker) {
        int count = 0;
        for (; !worker.tasks.isEmpty(); count++) {
            assertThat(worker.settle(DONE)).isEmpty();
        }
        return count;
    }

    @Test
    void aStuckTaskTakesOnePlaceHoweverFarTheCursorMoves() {
        mail.append(new long[500]);
        Client stuck = mail.join(1);

        assertThat(drain(mail.join(10))).isEqualTo(499);
        assertThat(stuck.offsets()).containsExactly(0L);
        assertThat(figures().partitions().get(0))
                .extracting(
                        QueueStatistics.Partition::open,
                        QueueStatistics.Partition::unfinishedOffset)
                .containsExactly(1, 0L);
        assertThat(mail.log)
                .filteredOn(QueueRecord.OfPage.class::isInstance)
                .extracting(record -> ((QueueRecord.OfPage) record).number())
                .describedAs("the stuck task's page, and that of the other worker's runs")
                .containsOnly(0, 1);
    }

    @Test
    void aFailedReadIsReportedOnlyWhileTheQueueRepeatsIt() {
        Client worker = mail.join(1);
        mail.areLeadersDown = true;
        mail.pass(1_000);
        assertThat(figures().obstacle()).contains("records cannot be read: the leader is down");

        worker.die();
        mail.pass(1_000);

        assertThat(figures().obstacle()).isEmpty();
    }

    @Test
    void partitionsTakeTurns() {
        Client worker = mail.join(0);
        mail.other.append(0, 0, 0, Optional.empty(), 1);
        mail.append(0, 0, 0);
        worker.maxTasks = 2;
        mail.pass(WorkerRegistry.POLL_MS);

        assertThat(worker.tasks)
                .extracting(task -> task.id().partition())
                .containsExactlyInAnyOrder(mail.topic.id, mail.other.id);
    }

    @Test
    void aFailedTaskWaitsLongerEachTimeAndThenBecomesADeadLetter() {
        Client worker = mail.join(1);
        mail.append(0);
        for (long pauseMs : new long[] {1_000, 2_000}) {
            worker.settle(RETRY);
            mail.pass(pauseMs * 3 / 4);
            assertThat(worker.tasks).isEmpty();
            mail.pass(pauseMs / 4);
        }

        assertThat(worker.tasks).extracting(AssignedTask::attempt).containsExactly(3);
        worker.settle(RETRY);
        assertThat(mail.letters).extracting(PendingDeadLetter::error).containsExactly("busy");
        assertThat(figures().entry().dead()).isOne();
    }

    @Test
    void theBackOffStaysBelowItsLimitAfterAnyNumberOfAttempts() {
        assertThat(settings(false, 3, 0, 1).backoffMs(Integer.MAX_VALUE, 7))
                .isBetween(6_400L, 8_000L);
    }

    @Test
    void aHungWorkerLosesItsTaskAndGetsNoOtherUntilItAnswers() {
        Client hung = mail.join(1);
        mail.append(0, 0);
        TaskId first = hung.tasks.get(0).id();
        mail.pass(QueueDriver.TIMEOUT_MS + 2_000);

        assertThat(hung.lost).containsExactly(first);
        assertThat(hung.offsets()).containsExactly(0L);
        assertThat(hung.settle(DONE)).describedAs("a late success counts").isEmpty();
        assertThat(hung.offsets()).containsExactly(1L);
    }

    @Test
    void onlyTheLatestGrantFailsATask() {
        Client hung = mail.join(1);
        mail.append(0);
        Client next = mail.join(2);
        mail.pass(QueueDriver.TIMEOUT_MS + 2_000);
        TaskId latest = next.tasks.get(0).id();

        assertThat(hung.settle(new TaskAttemptOutcome.Reject("late")))
                .contains(LogError.GRANT_LOST);
        assertThat(next.settle(new TaskId(latest.partition(), 0, new TaskGrant(9, 1)), DONE))
                .contains(LogError.RECONNECT);
        assertThat(next.settle(latest, DONE)).isEmpty();
        assertThat(next.settle(latest, DONE)).describedAs("repeated").isEmpty();
        assertThat(mail.letters).isEmpty();
    }

    @Test
    void anotherPrincipalCanNeitherSettleNorResumeAfterAFailover() {
        Client alice = mail.join(Optional.of("alice"), 1);
        mail.append(0);
        mail.failOver();
        Client bob = mail.join(Optional.of("bob"), 1);
        WorkerPoll thief =
                new WorkerPoll(
                        new WorkerIdentity(alice.holder.workerId(), Optional.of("bob")),
                        99,
                        1,
                        1_000,
                        TaskGrant.NONE,
                        false);

        assertThat(bob.settle(alice.tasks.get(0).id(), DONE)).contains(LogError.GRANT_LOST);
        assertThat(mail.queue().poll(thief, mail.now()).map(LogFailure::error))
                .contains(LogError.MEMBER_EXISTS);
        assertThat(alice.settle(DONE)).isEmpty();
    }

    @Test
    void aNewStreamGetsTheTasksThatItMissedUnchanged() {
        Client worker = mail.join(3);
        mail.append(0, 0, 0);
        List<AssignedTask> missed = List.copyOf(worker.tasks.subList(1, 3));
        worker.received = worker.tasks.get(0).id().grant();
        worker.tasks.clear();
        worker.stream = 99;
        mail.failOver();

        assertThat(worker.tasks).isEqualTo(missed);
    }

    @Test
    void aStoppedWorkerReturnsLaterTasksWithTheirAttempts() {
        Client leaving = mail.join(3);
        mail.append(0, 0, 0);
        mail.queue().stop(leaving.holder, leaving.tasks.get(0).id().grant(), mail.now());
        Client next = mail.join(3);

        assertThat(next.offsets()).containsExactly(1L, 2L);
        assertThat(next.tasks).allMatch(task -> task.attempt() == 1);
        assertThat(leaving.last.idle()).isFalse();
        leaving.settle(DONE);
        assertThat(leaving.last.idle()).isTrue();
    }

    @Test
    void aDeadlyRecordCostsItsNeighboursTwoAttempts() {
        mail = new QueueDriver(settings(false, 5, 0, 100), MEMORY_BYTES);
        mail.append(0, 0, 0, 0);
        List<Integer> attempts = new ArrayList<>();
        for (int life = 0; life < 8; life++) {
            Client worker = mail.join(10);
            while (!worker.tasks.isEmpty() && !worker.offsets().contains(1L)) {
                attempts.add(worker.tasks.get(0).attempt());
                worker.settle(DONE);
            }
            worker.die();
            mail.pass(8_000);
        }
        assertThat(attempts).containsExactly(3, 3, 3);
        assertThat(mail.letters).extracting(letter -> letter.id().offset()).containsExactly(1L);
    }

    @Test
    void aKeyWaitsForItsRetryAndIsFreedByADeadLetter() {
        mail = new QueueDriver(settings(true, 3, 0, 100), MEMORY_BYTES);
        Client worker = mail.join(10);
        mail.append(7, 7, 8, 0, 0);
        assertThat(worker.offsets()).containsExactly(0L, 2L, 3L, 4L);

        worker.settle(RETRY);
        assertThat(drain(worker)).isEqualTo(3);
        mail.failOver();
        mail.pass(1_000);
        assertThat(worker.offsets()).containsExactly(0L);
        worker.settle(new TaskAttemptOutcome.Reject("invalid"));
        assertThat(worker.offsets()).containsExactly(1L);
    }

    @Test
    void atItsLimitTheCursorStopsAndRetriesContinue() {
        mail = new QueueDriver(settings(false, 3, 0, 2), MEMORY_BYTES);
        Client worker = mail.join(10);
        mail.append(0, 0, 0);
        worker.settle(RETRY);
        mail.pass(1_000);

        assertThat(worker.offsets()).containsExactly(1L, 0L);
        assertThat(figures().obstacle().orElseThrow()).contains("max_open");
        assertThat(drain(worker)).isEqualTo(3);
        assertThat(figures().obstacle()).isEmpty();
    }

    @Test
    void aPartitionThatFillsTheMemoryStopsNoOther() {
        long memoryBytes = 256 << 10;
        mail = new QueueDriver(settings(false, 3, 0, 10_000), memoryBytes);
        for (int i = 0; i < 300; i++) {
            mail.topic.append(0, 0, Long.MAX_VALUE, Optional.empty(), 10_000);
        }
        Client worker = mail.join(1);
        mail.other.append(0, 0, 0, Optional.empty(), 200_000);
        mail.pass(1_000);

        assertThat(worker.tasks)
                .extracting(task -> task.id().partition())
                .containsExactly(mail.other.id);
        assertThat(figures().obstacle().orElseThrow()).contains("no memory");
        assertThat(mail.memory.usedBytes()).isLessThan(memoryBytes / 2);
    }

    @Test
    void aDelayOfTheQueueHoldsRecordsWithoutState() {
        mail = new QueueDriver(settings(false, 3, 5_000, 100), MEMORY_BYTES);
        Client worker = mail.join(1);
        mail.append(0);
        mail.pass(4_999);
        assertThat(worker.tasks).isEmpty();
        assertThat(figures().waiting()).isZero();

        mail.pass(1);
        assertThat(worker.offsets()).containsExactly(0L);
    }

    @Test
    void recordsFromAClockThatWasAheadWaitForOneDelay() {
        mail = new QueueDriver(settings(false, 3, 5_000, 100), MEMORY_BYTES);
        Client worker = mail.join(3);
        long tomorrowMs = mail.now().wallMs() + 86_400_000;
        mail.topic.append(0, tomorrowMs, 0, Optional.empty(), 1);
        mail.topic.append(0, tomorrowMs + 1, 0, Optional.empty(), 1);
        mail.append(0);
        mail.pass(4_999);
        assertThat(worker.tasks).isEmpty();

        mail.pass(1);
        assertThat(worker.offsets()).containsExactly(0L, 1L, 2L);
    }

    @Test
    void laterRecordsFromAClockThatIsAheadWaitToo() {
        mail = new QueueDriver(settings(false, 3, 5_000, 100), MEMORY_BYTES);
        Client worker = mail.join(3);
        for (int earlier = 0; earlier < 3; earlier++) {
            mail.topic.append(0, mail.now().wallMs() + 86_400_000, 0, Optional.empty(), 1);
            mail.run();
            mail.pass(4_999);
            assertThat(worker.offsets()).hasSize(earlier);

            mail.pass(1);
            assertThat(worker.offsets()).hasSize(earlier + 1);
        }
    }

    @Test
    void suchARecordBehindAGapDoesNotInheritTheWaitOfAnother() {
        mail = new QueueDriver(settings(false, 3, 5_000, 100), MEMORY_BYTES);
        Client worker = mail.join(3);
        mail.topic.append(0, mail.now().wallMs() + 86_400_000, 0, Optional.empty(), 1);
        mail.topic.appendGap();
        mail.run();
        mail.pass(4_900);
        mail.topic.append(0, mail.now().wallMs() + 86_400_000, 0, Optional.empty(), 1);
        mail.run();

        mail.pass(4_900);

        assertThat(worker.offsets()).containsExactly(0L);
    }

    @Test
    void aRecordThatIsTooLargeOrMalformedFailsAlone() {
        Client worker = mail.join(1);
        mail.topic.append(0, 0, 0, Optional.empty(), QueueDriver.MAX_BYTES + 1);
        mail.topic.append(0, 0, 0, Optional.of("no time"), 1);
        mail.append(0);
        assertThat(drain(worker)).isOne();
        mail.pass(3_000);

        assertThat(mail.letters).extracting(PendingDeadLetter::attempts).containsExactly(0, 3);
        assertThat(mail.letters.get(1).error()).contains("accepts only");
    }

    @Test
    void aTaskStaysOpenUntilItsDeadLetterIsStored() {
        Client worker = mail.join(1);
        mail.append(0);
        mail.isDeadTopicDown = true;
        worker.settle(new TaskAttemptOutcome.Reject("invalid"));
        worker.die();
        mail.failOver();
        assertThat(figures().dying()).isOne();
        assertThat(figures().obstacle().orElseThrow()).contains("the disk is full");

        mail.isDeadTopicDown = false;
        mail.pass(1_000);
        assertThat(mail.letters).hasSize(1);
        assertThat(figures().dying()).isZero();
    }

    @Test
    void unreadRecordsOfADeletedTopicAreCountedAlsoByTheNextCoordinator() {
        mail.append(new long[30]);
        mail.join(2);
        mail.queue().onEnd(mail.topic.id, 30);
        mail.run();
        mail.failOver();
        mail.queue().follow(List.of(), List.of(mail.deadTopic.id), any -> true);

        assertThat(figures().entry().expired()).isEqualTo(30);
    }

    @Test
    void recordsThatCompactionHasRemovedAreCountedAlsoAfterItIsTurnedOff() {
        mail.append(new long[10]);
        mail.queue().onPolicy(true);
        List.of(0, 4, 9).forEach(mail.topic::compactAway);
        mail.queue().onEnd(mail.topic.id, 10);
        mail.queue().onPolicy(false);
        mail.run();
        mail.failOver();
        mail.topic.appendGap();
        mail.append(0);

        assertThat(drain(mail.join(3))).isEqualTo(8);
        assertThat(figures().entry().expired()).isEqualTo(3);
    }

    @Test
    void deletedDeadLettersAreCountedIfARedriveCoversThem() {
        mail.append(new long[4]);
        Client worker = mail.join(4);
        while (!worker.tasks.isEmpty()) {
            assertThat(worker.settle(new TaskAttemptOutcome.Reject("no"))).isEmpty();
        }
        worker.die();
        mail.queue().redrive(mail.deadTopic.id, 3);
        mail.queue().onLogStart(mail.deadTopic.id, 4);

        assertThat(figures().entry().expired()).isEqualTo(3);
        assertThat(figures().entry().deadExpired()).isOne();
    }

    @Test
    void figuresNameWorkersThatHangAndSuspectsThatWait() {
        mail.append(new long[5]);
        mail.join(5).die();
        mail.join(5).die();
        mail.pass(2_000);
        Client last = mail.join(1);
        assertThat(figures().obstacle().orElseThrow())
                .contains("4 tasks have each lost two workers");

        mail.pass(QueueDriver.TIMEOUT_MS);
        assertThat(last.lost).hasSize(1);
        assertThat(figures().obstacle().orElseThrow()).contains("restart them");
    }

    @Test
    void aRedriveTakesEachDeadLetterOnce() {
        Client worker = mail.join(1);
        mail.append(0);
        worker.settle(new TaskAttemptOutcome.Reject("invalid"));
        mail.queue().redrive(mail.deadTopic.id, mail.deadTopic.endOffset());
        mail.run();
        assertThat(worker.tasks).extracting(AssignedTask::attempt).containsExactly(1);

        worker.settle(new TaskAttemptOutcome.Reject("still invalid"));
        mail.failOver();
        mail.pass(10_000);
        assertThat(worker.tasks).isEmpty();
        assertThat(mail.letters).hasSize(2);
    }

    @Test
    void recordsThatRetentionDeletesAreCountedAndFreeTheirKey() {
        mail = new QueueDriver(settings(true, 3, 0, 1), MEMORY_BYTES);
        Client worker = mail.join(1);
        mail.append(7, 7, 7, 7);
        worker.settle(RETRY);
        mail.topic.deleteBelow(3);
        mail.pass(1_000);

        assertThat(worker.offsets()).containsExactly(3L);
        assertThat(figures().entry().expired()).isEqualTo(3);
    }

    @Test
    void aRecordThatCompactionRemovedExpiresAlone() {
        Client worker = mail.join(1);
        mail.append(0, 0);
        worker.settle(RETRY);
        worker.settle(DONE);
        mail.topic.compactAway(0);
        mail.pass(1_000 + QueueDriver.READ_WAIT_MS);

        assertThat(worker.tasks).isEmpty();
        assertThat(figures().waiting()).isZero();
        assertThat(figures().entry().expired()).isOne();
    }

    @Test
    void newRecordsUnderFinishedOffsetsAreDelivered() {
        mail = new QueueDriver(settings(false, 3, 0, 1), MEMORY_BYTES);
        Client worker = mail.join(1);
        mail.append(0, 0, 0);
        worker.settle(DONE);
        worker.settle(DONE);
        worker.settle(RETRY);
        mail.failOver(); // the cursor is at its limit, so only the retry reads
        mail.topic.truncate(1);
        mail.append(0, 0);
        mail.pass(1_000);

        assertThat(worker.offsets()).containsExactly(1L);
        assertThat(drain(worker)).isEqualTo(2);
    }

    @Test
    void aResetTakesHeldTasksAway() {
        Client worker = mail.join(2);
        mail.append(0);
        TaskId before = worker.tasks.get(0).id();
        mail.queue().reset(mail.topic.id, new LogPosition(0, OptionalInt.empty()));
        mail.run();

        assertThat(worker.lost).containsExactly(before);
        assertThat(worker.settle(DONE)).contains(LogError.GRANT_LOST);
        assertThat(worker.tasks).extracting(AssignedTask::attempt).containsExactly(1);
    }

    @Test
    void onlyAConfirmedDeletionOfTheTopicEndsItsTasks() {
        Client worker = mail.join(1);
        mail.append(0);
        mail.queue().follow(List.of(), List.of(), any -> false);
        assertThat(figures().held()).isOne();

        mail.queue().follow(List.of(), List.of(), any -> true);
        mail.run();
        mail.failOver();
        assertThat(worker.lost).hasSize(1);
        assertThat(figures().partitions()).isEmpty();
        assertThat(figures().entry().expired()).isOne();
    }

    @Test
    void fixedSettingsCannotChange() {
        assertThat(mail.queue().alter(settings(true, 3, 0, 100)).map(LogFailure::error))
                .contains(LogError.INVALID_CONFIG);
        assertThat(mail.queue().alter(settings(false, 9, 0, 100))).isEmpty();
        mail.run();
        mail.failOver();

        assertThat(mail.queue().settings().maxAttempts()).hasValue(9);
    }

    @Test
    void aDeletionThatBrokeOffIsFinishedByTheNextCoordinator() {
        Client worker = mail.join(1);
        mail.append(0);
        assertThat(mail.delete().map(LogFailure::error)).contains(LogError.GROUP_NOT_EMPTY);
        worker.die();
        assertThat(mail.delete()).isEmpty();
        assertThat(mail.memory.usedBytes()).isZero();

        List<QueueRecord> deletion = mail.queues.takeRecords();
        int entry = deletion.indexOf(new QueueRecord.OfQueue(QueueDriver.QUEUE, Optional.empty()));
        for (int written = entry + 1; written <= deletion.size(); written++) {
            QueueTable table = new QueueTable();
            Stream.concat(mail.log.stream(), deletion.stream().limit(written))
                    .forEach(table::apply);
            QueueCoordinatorState next =
                    QueueCoordinatorState.begin(
                            table, new TaskGrant(1, 0), mail.memory, mail.now());
            assertThat(next.all()).isEmpty();
            assertThat(next.takeRecords())
                    .containsExactlyInAnyOrderElementsOf(
                            deletion.subList(written, deletion.size()));
        }
    }

    @Test
    void workersAndQueuesAboveTheMemoryAreRefused() {
        mail = new QueueDriver(settings(false, 3, 0, 100), 256 << 10);
        IntStream.range(0, 8).forEach(any -> mail.join(1));
        WorkerPoll ninth =
                new WorkerPoll(
                        new WorkerIdentity(99, Optional.empty()),
                        99,
                        1,
                        1_000,
                        TaskGrant.NONE,
                        false);
        SortedMap<PartitionId, LogPosition> starts = new TreeMap<>();
        IntStream.range(0, 6)
                .forEach(number ->
                        starts.put(
                                new FakePartition(3, number).id,
                                new LogPosition(0, OptionalInt.empty())));

        assertThat(mail.queue().poll(ninth, mail.now()).map(LogFailure::error))
                .contains(LogError.OVERLOADED);
        assertThat(
                        mail.queues
                                .put(
                                        "other",
                                        settings(false, 3, 0, 100),
                                        starts,
                                        true,
                                        new TreeMap<>(),
                                        mail.now())
                                .map(LogFailure::error))
                .contains(LogError.OVERLOADED);
    }

    @Test
    void aNewPartitionStartsAsSoonAsThereIsMemory() {
        QueueMemory.Accounts others = mail.memory.open();
        others.tasks().add(MEMORY_BYTES);
        mail.queue()
                .follow(
                        List.of(mail.topic.id, mail.other.id, new FakePartition(1, 2).id),
                        List.of(mail.deadTopic.id),
                        any -> true);
        assertThat(figures().obstacle().orElseThrow()).contains("no memory");

        others.close();
        mail.pass(100);

        assertThat(figures().partitions()).hasSize(4);
        assertThat(figures().obstacle()).isEmpty();
    }

    @Test
    void theRepairOfAClockEndsNoPauseThatBeganMeanwhile() {
        mail.clockBehindMs = 600_000;
        Client worker = mail.join(1);
        mail.append(0);
        worker.settle(new TaskAttemptOutcome.Retry("busy", OptionalLong.of(2_000)));

        mail.clockBehindMs = 0;
        mail.pass(500);
        mail.failOver();

        mail.pass(1_300);
        assertThat(worker.tasks).isEmpty();
        mail.pass(400);
        assertThat(worker.tasks).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void aClockThatIsBehindDoesNotChangeAPause(boolean failsOver, boolean isRepaired) {
        QueueDriver mail = new QueueDriver(QueueDriver.settings(false, 3, 0, 100), 64 << 20);
        Client worker = mail.join(1);
        mail.append(0);
        assertThat(worker.settle(new TaskAttemptOutcome.Retry("busy", OptionalLong.of(2_000))))
                .isEmpty();

        mail.clockBehindMs = 600_000;
        if (failsOver) {
            mail.failOver();
        }

        mail.pass(500);
        mail.clockBehindMs = isRepaired ? 0 : mail.clockBehindMs;
        mail.pass(1_400);
        assertThat(worker.tasks).isEmpty();
        mail.pass(isRepaired ? 300 : 200); // each step of the clock hides a tick
        assertThat(worker.tasks).hasSize(1);
    }
}
