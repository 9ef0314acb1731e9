// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static io.taffrail.broker.queues.decide.QueueDriver.settings;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.queues.decide.QueueDriver.Client;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Histories in which one job must not use up the workers of others (Q5, Q6, Q14). */
class SharedWorkersTest {
    private static final TaskAttemptOutcome DONE = new TaskAttemptOutcome.Done();
    private static final long ATTEMPT_MS = QueueDriver.TIMEOUT_MS + 8_000;

    private QueueDriver mail = new QueueDriver(settings(false, 5, 0, 100), 64 << 20);

    private int open() {
        return mail.queue().partitions().get(0).open();
    }

    @Test
    void aWorkerBetweenTwoPollsDoesNotCountAsHung() {
        Client hung = mail.join(1);
        mail.append(0);
        mail.append(0);
        mail.pass(QueueDriver.TIMEOUT_MS + 200);
        assertThat(hung.lost).hasSize(1);
        assertThat(mail.queue().figures().obstacle().orElseThrow()).contains("all workers");

        Client fresh = mail.join(1);
        assertThat(fresh.tasks).hasSize(1);
        mail.clients.remove(fresh); // so it does not poll again
        mail.append(0);
        mail.pass(WorkerRegistry.POLL_MS);

        assertThat(mail.queue().figures().obstacle().orElse("")).doesNotContain("all workers");
        fresh.settle(DONE);
        assertThat(mail.queue().figures().obstacle().orElse("")).doesNotContain("all workers");
    }

    @Test
    void aHungWorkerTellsANewCoordinatorWhatTakesItsRoom() {
        Client hung = mail.join(1);
        mail.append(0);
        mail.pass(QueueDriver.TIMEOUT_MS);
        mail.append(0);
        mail.failOver();
        TaskGrant received = hung.tasks.get(1).id().grant();
        List<TaskId> running = List.of(hung.tasks.get(0).id());
        mail.queue().onRunning(hung.holder, received, running);
        hung.settle(hung.tasks.remove(1).id(), new TaskAttemptOutcome.Release());
        mail.pass(ATTEMPT_MS);
        assertThat(hung.offsets()).containsExactly(0L);
        assertThat(mail.queue().figures().obstacle().orElseThrow()).contains("all workers");
        hung.settle(DONE);
        assertThat(hung.tasks).extracting(TaskDelivery.AssignedTask::attempt).containsExactly(1);

        mail.queue().onRunning(hung.holder, received, running); // a delayed copy
        assertThat(mail.queue().figures().obstacle()).isEmpty();
    }

    @Test
    void aBurstGoesToTheWorkersWithTheFewestTasks() {
        Client busy = mail.join(8);
        mail.append(0, 0, 0);
        List<Client> idle = List.of(mail.join(8), mail.join(8), mail.join(1));
        mail.append(new long[7]);
        assertThat(busy.tasks).hasSize(3);
        assertThat(idle).map(worker -> worker.tasks.size()).containsExactly(3, 3, 1);
    }

    @Test
    void aLargeRecordGoesToAWorkerThatAcceptsIt() {
        Client large = mail.join(2);
        mail.append(0);
        Client small = mail.join(2);
        small.maxBytes = 10;
        assertThat(small.poll()).isEmpty();
        mail.append(0);
        assertThat(large.tasks)
                .extracting(TaskDelivery.AssignedTask::attempt)
                .containsExactly(1, 1);
    }

    @Test
    void aJobThatIsPostponedWithoutAPauseLetsOthersRun() {
        Client worker = mail.join(1);
        mail.append(0, 0);
        worker.settle(new TaskAttemptOutcome.Postpone("", OptionalLong.of(0)));
        assertThat(worker.offsets()).containsExactly(1L);
    }

    @Test
    void jobsThatArePostponedInTurnLetOthersRun() {
        Client worker = mail.join(1);
        mail.append(new long[6]);
        Set<Long> seen = new HashSet<>();
        for (int i = 0; i < 40; i++) {
            seen.addAll(worker.offsets());
            worker.settle(new TaskAttemptOutcome.Postpone("", OptionalLong.of(0)));
        }
        assertThat(seen).hasSize(6);
    }

    @Test
    void aJobWaitsForTheBackOffFromItsSecondLostWorkerOn() {
        mail.append(0);
        mail.join(1).die();
        Client second = mail.join(1);
        assertThat(second.tasks).hasSize(1);
        second.die();
        Client third = mail.join(1);
        mail.pass(1_500);
        assertThat(third.tasks).isEmpty();
        mail.pass(500);
        assertThat(third.tasks).hasSize(1);
    }

    @Test
    void aJobThatHangsLeavesHalfOfThePlacesAndIsReported() {
        List<Client> workers = Stream.generate(() -> mail.join(1)).limit(4).toList();
        mail.append(0);
        mail.pass(5 * ATTEMPT_MS);
        assertThat(workers).filteredOn(worker -> worker.tasks.isEmpty()).hasSize(2);
        assertThat(mail.letters).singleElement().returns(5, PendingDeadLetter::attempts);
        assertThat(mail.queue().figures().obstacle().orElseThrow()).contains("half of the");
    }

    @Test
    void aResetOfBusyWorkersIsReportedOnlyIfTheyDoNotAnswer() {
        mail.join(4);
        mail.append(0, 0);
        mail.queue().reset(mail.topic.id, new LogPosition(2, OptionalInt.empty()));
        mail.pass(1_000);
        assertThat(mail.queue().figures().obstacle()).isEmpty();
        mail.pass(WorkerRegistry.SEARCH_MS);
        assertThat(mail.queue().figures().obstacle()).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"falls silent", "ends the stream", "is the coordinator"})
    void aWorkerGivesUpItsTaskBeforeAnotherGetsItIfItsBroker(String fate) {
        Client cutOff = mail.join(1);
        mail.append(0);
        mail.clients.remove(cutOff);
        Client next = mail.join(1);
        switch (fate) {
            case "ends the stream" ->
                    mail.queue().leave(cutOff.holder, cutOff.stream, true, mail.now());
            case "is the coordinator" -> mail.failOver();
            default -> {}
        }

        // The answer to its last poll, the silence that it bears, its search, and its timer.
        mail.pass(2_500 + 5_000 + 10_000 + 500);
        assertThat(next.tasks).isEmpty();
        mail.pass(2_100);
        assertThat(next.offsets()).containsExactly(0L);
    }

    @Test
    void aLateSuccessEndsTheNextAttempt() {
        Client slow = mail.join(1);
        mail.append(0);
        Client next = mail.join(2);
        mail.pass(ATTEMPT_MS);
        assertThat(slow.settle(DONE)).isEmpty();
        assertThat(next.lost).containsExactly(next.tasks.get(0).id());
        mail.failOver();
        assertThat(open()).isZero();
    }

    @Test
    void aLateSuccessCountsAfterTheLeaseButNotFromAnotherPrincipal() {
        Client paused = mail.join(Optional.of("alice"), 1);
        mail.append(0);
        paused.die();
        mail.join(Optional.of("alice"), 1);
        assertThat(mail.join(Optional.of("bob"), 1).settle(paused.tasks.get(0).id(), DONE))
                .contains(LogError.GRANT_LOST);
        assertThat(paused.settle(DONE)).isEmpty();
        assertThat(open()).isZero();
    }

    @Test
    void aLateSuccessFreesAKeyOnlyWhenTheNextAttemptEnds() {
        mail = new QueueDriver(settings(true, 2, 0, 100), 64 << 20);
        Client worker = mail.join(3);
        mail.append(7, 7);
        mail.pass(ATTEMPT_MS);
        worker.settle(DONE);
        assertThat(worker.offsets()).containsExactly(0L);
        mail.pass(QueueDriver.TIMEOUT_MS);
        assertThat(worker.offsets()).containsExactly(0L, 1L);
        assertThat(mail.letters).isEmpty();
    }

    @Test
    void aLateSuccessDoesNotCountForAnotherRecordAtItsOffset() {
        Client worker = mail.join(3);
        mail.append(0);
        mail.topic.truncate(0);
        mail.append(0);
        assertThat(worker.offsets()).containsExactly(0L, 0L);
        assertThat(worker.settle(DONE)).contains(LogError.GRANT_LOST);
        assertThat(open()).isOne();
    }

    @Test
    void jobsThatFailWithTwoStoppingWorkersRunOneAtATime() {
        mail.append(0, 0, 0);
        for (int i = 0; i < 2; i++) {
            Client worker = mail.join(3);
            assertThat(worker.tasks).hasSize(3);
            mail.queue().stop(worker.holder, worker.received, mail.now());
            while (!worker.tasks.isEmpty()) {
                worker.settle(
                        new TaskAttemptOutcome.Retry("an output has failed", OptionalLong.of(0)));
            }
        }

        assertThat(mail.join(3).tasks).hasSize(1);
    }

    @Test
    void aJobThatHangsLeavesTheSecondOfTwoPlacesToOtherJobs() {
        mail.join(1);
        mail.append(0);
        Client free = mail.join(1);
        for (long offset = 1; offset <= 10; offset++) {
            mail.append(0);
            assertThat(free.offsets()).containsExactly(offset);
            free.settle(DONE);
            mail.pass(ATTEMPT_MS / 2);
        }

        assertThat(mail.letters).singleElement().returns(5, PendingDeadLetter::attempts);
        assertThat(mail.queue().figures().obstacle().orElseThrow()).contains("half of the");
    }

    @Test
    void aHungJobThatIsRedrivenLeavesTheLastPlace() {
        Client worker = mail.join(8);
        mail.append(0);
        mail.pass(5 * ATTEMPT_MS);
        mail.queue().redrive(mail.deadTopic.id, 1);
        mail.pass(5 * ATTEMPT_MS);
        assertThat(worker.tasks).hasSize(7);
    }

    @Test
    void twoHungJobsLeaveTheLastPlace() {
        Client worker = mail.join(8);
        mail.append(0, 0);
        mail.pass(5 * ATTEMPT_MS);
        assertThat(worker.tasks).hasSize(7);
    }

    @Test
    void thePlacesOfAStoppedWorkerDoNotCount() {
        Client stopped = mail.join(8);
        mail.append(0);
        mail.pass(QueueDriver.TIMEOUT_MS);
        mail.queue().stop(stopped.holder, stopped.received, mail.now());
        Client successor = mail.join(3);
        mail.pass(4 * ATTEMPT_MS);
        assertThat(successor.tasks).hasSize(1);
    }

    @Test
    void aHungJobLeavesTheSecondOfTwoPlacesOfAQuietQueue() {
        Client worker = mail.join(2);
        mail.append(0);
        mail.pass(2 * ATTEMPT_MS);
        mail.append(0);
        assertThat(worker.offsets()).containsExactly(0L, 1L);
    }

    @Test
    void aWithheldJobRunsAsSoonAsItsWorkerIsRestarted() {
        Client hung = mail.join(4);
        mail.append(0);
        mail.pass(2 * ATTEMPT_MS);
        hung.die();
        assertThat(mail.join(4).tasks)
                .extracting(TaskDelivery.AssignedTask::attempt)
                .containsExactly(3);
    }

    @Test
    void aWithheldJobRunsAsSoonAsThereAreMorePlaces() {
        mail.join(4);
        mail.append(0);
        mail.pass(2 * ATTEMPT_MS);
        assertThat(mail.join(4).offsets()).containsExactly(0L);
    }

    @Test
    void theJobOfAFrozenWorkerReachesTheOnlyOtherOneWithItsLastAttempt() {
        OptionalLong timeoutMs = OptionalLong.of(1_000);
        TaskQueueSettings brief =
                new TaskQueueSettings(
                        "emails",
                        "mail.dead",
                        false,
                        OptionalInt.of(2),
                        100,
                        100,
                        timeoutMs,
                        0,
                        100);
        mail = new QueueDriver(brief, 64 << 20);
        Client frozen = mail.join(1);
        mail.append(0);
        Client other = mail.join(1);
        mail.pass(29_000); // its broker polls for it, until it misses the pings
        frozen.die();
        assertThat(other.tasks).extracting(TaskDelivery.AssignedTask::attempt).containsExactly(2);
        assertThat(mail.letters).isEmpty();
    }

    @Test
    void aNewCoordinatorWaitsForTheReportOfAHungJob() {
        Client worker = mail.join(2);
        mail.append(0);
        mail.pass(QueueDriver.TIMEOUT_MS);
        mail.failOver();
        mail.pass(WorkerRegistry.POLL_MS);
        mail.queue().onRunning(worker.holder, worker.received, worker.lost);
        mail.pass(ATTEMPT_MS);
        assertThat(worker.tasks).hasSize(1);
    }
}
