// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.queues.decide.QueueDriver.Client;
import io.taffrail.broker.queues.decide.TaskDelivery.AssignedTask;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests Q17. Each test begins with offset 2 reserved for the first of two idle workers. */
class TaskReservationsTest {
    private static final TaskAttemptOutcome DONE = new TaskAttemptOutcome.Done();

    private final QueueDriver mail =
            new QueueDriver(QueueDriver.settings(false, 3, 0, 100), 64 << 20);
    private Client first;
    private Client second;

    @BeforeEach
    void letEachWorkerDoATask() {
        mail.reportsCommits = true;
        first = mail.join(1);
        second = mail.join(1);
        for (Client worker : List.of(first, second)) {
            mail.append(0);
            assertThat(worker.last.isReserved()).isFalse();
            assertThat(worker.settle(DONE)).isEmpty();
        }
    }

    private Optional<TaskReservation> reservation() {
        return mail.queue().partitions().get(0).cursor().reservation();
    }

    /** Delivers the reserved record, and replaces the coordinator before that is written. */
    private void deliverAndLoseTheWrite() {
        int committed = mail.log.size();
        mail.append(0);
        assertThat(first.last.isReserved()).isTrue();
        mail.log.subList(committed, mail.log.size()).clear();
        mail.replaceCoordinator();
    }

    @Test
    void workersTakeTurnsAndNoTaskWaitsForACommit() {
        for (long offset = 2; offset < 12; offset++) {
            Client worker = offset % 2 == 0 ? first : second;
            mail.append(0);

            assertThat(worker.offsets()).containsExactly(offset);
            assertThat(worker.last.isReserved()).isTrue();
            assertThat(worker.settle(DONE)).isEmpty();
        }
    }

    @Test
    void aReservationEndsBeforeANewCoordinatorCouldGiveUpItsWorker() {
        mail.pass(TaskReservations.VALID_MS);
        int written = mail.log.size();
        mail.pass(WorkerRegistry.LEASE_MS);

        assertThat(reservation()).isEmpty();
        assertThat(mail.log).as("an idle queue writes nothing").hasSize(written);
        mail.append(0);
        assertThat(List.of(first.last, second.last)).noneMatch(TaskDelivery::isReserved);
    }

    @Test
    void theWorkerKeepsATaskWhoseDeliveryWasNotWritten() {
        deliverAndLoseTheWrite();

        assertThat(second.poll()).isEmpty();
        mail.run();
        assertThat(first.poll()).isEmpty();
        mail.run();

        assertThat(second.offsets()).isEmpty();
        assertThat(first.offsets()).containsExactly(2L);
        assertThat(first.settle(DONE)).isEmpty();
        assertThat(mail.queue().partitions().get(0).unfinishedOffset()).isEqualTo(3);
    }

    @Test
    void itsOutcomeCountsBeforeAnyPollOrRead() {
        deliverAndLoseTheWrite();

        assertThat(first.settle(DONE)).isEmpty();
        mail.failOver();

        assertThat(first.offsets()).isEmpty();
        assertThat(second.offsets()).isEmpty();
    }

    @Test
    void theAttemptCountsIfTheWorkerDiesWithTheCoordinator() {
        deliverAndLoseTheWrite();
        mail.clients.clear();
        mail.pass(2 * WorkerRegistry.LEASE_MS);

        assertThat(mail.join(1).tasks).extracting(AssignedTask::attempt).containsExactly(2);
    }

    @Test
    void aRecordFromAfterItsEndLosesNoAttempt() {
        mail.replaceCoordinator();
        mail.clients.clear();
        mail.pass(2 * WorkerRegistry.LEASE_MS);
        mail.append(0);

        assertThat(mail.join(1).tasks).extracting(AssignedTask::attempt).containsExactly(1);
    }

    @Test
    void onlyAStreamThatKnowsTheLastGrantEndsAnInheritedReservation() {
        mail.replaceCoordinator();
        WorkerPoll stale =
                new WorkerPoll(first.holder, 99, 1, QueueDriver.MAX_BYTES, TaskGrant.NONE, false);

        assertThat(mail.queue().poll(stale, mail.now())).isEmpty();
        assertThat(reservation()).isPresent();
        assertThat(first.poll()).isEmpty();
        assertThat(reservation()).isEmpty();
    }

    @Test
    void aRecordThatTheWorkerCannotTakeIsNotHeldForIt() {
        mail.replaceCoordinator();
        mail.topic.append(0, mail.now().wallMs(), 0, Optional.empty(), QueueDriver.MAX_BYTES + 1);
        second.maxBytes = 2 * QueueDriver.MAX_BYTES;

        assertThat(second.poll()).isEmpty();
        mail.run();

        assertThat(second.offsets()).containsExactly(2L);
    }

    @Test
    void aResetTellsTheWorkerOfATaskThatOnlyTheFormerCoordinatorKnew() {
        deliverAndLoseTheWrite();
        mail.queue().reset(mail.topic.id, new LogPosition(3, OptionalInt.empty()));

        assertThat(first.poll()).isEmpty();
        mail.run();

        assertThat(first.lost).containsExactly(first.tasks.get(0).id());
    }

    @Test
    void aQueueWithASingleAttemptReservesNothing() {
        QueueDriver once = new QueueDriver(QueueDriver.settings(false, 1, 0, 100), 64 << 20);
        once.reportsCommits = true;
        Client worker = once.join(5);
        once.append(0);
        once.append(0);

        assertThat(worker.tasks).hasSize(2);
        assertThat(worker.last.isReserved()).isFalse();
    }

    @Test
    void aWorkerThatLeavesLosesItsReservation() {
        first.die();
        mail.append(0);

        assertThat(second.tasks).extracting(AssignedTask::attempt).containsExactly(1);
    }
}
