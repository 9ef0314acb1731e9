// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.DecisionTime;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;

/**
 * Operator of a {@link QueueHistory}, who changes single jobs, pauses the queue and limits its
 * rate.
 */
final class HistoryOperator {
    private final Random random;
    private final QueueLedger ledger;
    private final List<Runnable> answers;
    private final boolean cancelsHeld;
    private QueueDeliveryControls dealtUnder = QueueDeliveryControls.NONE;
    private long dealtSinceMs;
    private long dealt;
    private int controlCalls;
    private int life;

    /**
     * @param answers gets what must run once the changes so far are committed
     */
    HistoryOperator(
            Random random, QueueLedger ledger, List<Runnable> answers, boolean cancelsHeld) {
        this.random = random;
        this.ledger = ledger;
        this.answers = answers;
        this.cancelsHeld = cancelsHeld;
    }

    /** Perhaps makes a call. Returns whether that has changed a job. */
    boolean act(TaskQueue queue, FakePartition partition, TaskGrant lastGrant, DecisionTime now) {
        if (random.nextInt(queue.controls().equals(QueueDeliveryControls.NONE) ? 80 : 15) == 0) {
            control(
                    queue,
                    queue.controls().equals(QueueDeliveryControls.NONE)
                            ? new QueueDeliveryControls(random.nextBoolean(), random.nextInt(2) * 8)
                            : QueueDeliveryControls.NONE,
                    lastGrant);
        }
        List<TaskRecord> records = partition.recordsBelow(partition.endOffset());
        if (records.isEmpty()) {
            return false;
        }
        TaskRecord record =
                records.get(
                        records.size()
                                - 1
                                - random.nextInt(
                                        Math.min(records.size(), random.nextBoolean() ? 3 : 60)));
        List<TaskStatus.Action> actions = List.of(TaskStatus.Action.values());
        TaskStatus.Action action = actions.get(random.nextInt(actions.size()));
        OptionalInt epoch = OptionalInt.of(record.leaderEpoch());
        TaskAdminDecisions jobs = queue.jobs(now);
        TaskStatus job = jobs.find(partition.id, record.offset(), epoch).orElseThrow();
        if (record.offset() < partition.startOffset()
                || jobs.refusalOf(job, epoch, 0, action).isPresent()
                || (job.state() == TaskStatus.State.HELD && !cancelsHeld)) {
            return false;
        }
        jobs.change(job, epoch, 0, action);
        answer(ledger.onAction(partition.id, record, action));
        return true;
    }

    void control(TaskQueue queue, QueueDeliveryControls wanted, TaskGrant lastGrant) {
        queue.control(wanted);
        ledger.onPause(Optional.empty());
        int call = ++controlCalls;
        answer(() ->
                ledger.onPause(
                        Optional.of(lastGrant)
                                .filter(any -> wanted.paused() && call == controlCalls)));
    }

    private void answer(Runnable confirmation) {
        int asked = life;
        answers.add(() -> {
            if (asked == life) {
                confirmation.run();
            }
        });
    }

    void onFailover() {
        life++;
        dealtUnder = QueueDeliveryControls.NONE;
    }

    /**
     * Checks that a coordinator has given no more grants than its rate allows since it first dealt
     * under it.
     */
    void onDeal(
            QueueDeliveryControls controls,
            List<TaskDelivery> deliveries,
            TaskGrant before,
            long nowMs) {
        if (!controls.equals(dealtUnder)) {
            dealtUnder = controls;
            dealtSinceMs = nowMs;
            dealt = 0;
        }
        dealt +=
                deliveries.stream()
                        .flatMap(each -> each.tasks().stream())
                        .filter(task -> task.id().grant().isAfter(before))
                        .count();
        if (controls.ratePerSecond() > 0) {
            assertThat(dealt * 1_000.0)
                    .describedAs("7: grants under %s", controls)
                    .isLessThanOrEqualTo(controls.ratePerSecond() * (nowMs - dealtSinceMs));
        }
    }
}
