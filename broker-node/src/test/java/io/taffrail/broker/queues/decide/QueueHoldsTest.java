// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.RetentionHold;
import io.taffrail.broker.queues.decide.QueueDriver.Client;
import io.taffrail.model.TopicId;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests of what a queue holds against retention (H2). */
class QueueHoldsTest {
    private final QueueDriver mail =
            new QueueDriver(QueueDriver.settings(false, 3, 0, 100), 64 << 20);

    private long held(String topic, PartitionId partition, Map<Integer, Long> epochStarts) {
        RetentionHold hold =
                mail.queues.holdOn(topic, partition, new TreeMap<>(epochStarts)).orElseThrow();
        assertThat(hold.holder()).isEqualTo(QueueDriver.QUEUE);
        return hold.offset();
    }

    private long heldJob() {
        return held(mail.queue().settings().topic(), mail.topic.id, Map.of());
    }

    private long heldLetter() {
        return held(mail.queue().settings().deadTopic(), mail.deadTopic.id, Map.of());
    }

    @Test
    void aJobIsHeldUntilItIsDoneAlsoByTheNextCoordinator() {
        mail.append(0, 0, 0);
        assertThat(heldJob()).as("unread").isZero();

        Client worker = mail.join(3);
        worker.settle(new TaskAttemptOutcome.Done());
        assertThat(heldJob()).as("running").isOne();

        worker.settle(new TaskAttemptOutcome.Retry("busy", OptionalLong.of(3_600_000)));
        worker.settle(new TaskAttemptOutcome.Done());
        mail.failOver();
        assertThat(heldJob()).as("waiting for a retry").isOne();
    }

    @Test
    void aScheduledJobIsHeldBehindTheCursor() {
        Client worker = mail.join(1);
        long nowMs = mail.now().wallMs();
        mail.topic.append(0, nowMs, nowMs + 3_600_000, Optional.empty(), 100);
        mail.append(0);
        worker.settle(new TaskAttemptOutcome.Done());

        assertThat(heldJob()).isZero();
    }

    @Test
    void markersHoldNothing() {
        mail.topic.appendGap();
        mail.topic.appendGap();
        mail.count(mail.topic);
        assertThat(heldJob()).isEqualTo(2);

        mail.append(0);
        mail.count(mail.topic);
        assertThat(heldJob()).isEqualTo(2);
    }

    @Test
    void aDeadLetterIsHeldUntilItIsDiscardedOrHasRun() {
        mail.append(0, 0);
        Client worker = mail.join(2);
        worker.settle(new TaskAttemptOutcome.Reject("no"));
        worker.settle(new TaskAttemptOutcome.Reject("no"));
        assertThat(heldJob()).isEqualTo(2);
        assertThat(heldLetter()).isZero();

        change(0, TaskStatus.Action.DISCARD);
        assertThat(heldLetter()).isOne();

        change(1, TaskStatus.Action.REDRIVE);
        assertThat(heldLetter()).isOne();
        worker.settle(new TaskAttemptOutcome.Done());
        assertThat(heldLetter()).isEqualTo(2);
    }

    private void change(long letter, TaskStatus.Action action) {
        TaskAdminDecisions jobs = mail.queue().jobs(mail.now());
        jobs.change(
                jobs.find(mail.deadTopic.id, letter, OptionalInt.empty()).orElseThrow(),
                OptionalInt.of(0),
                0,
                action);
        mail.run();
    }

    @Test
    void aQueueHoldsAllThatItCannotJudgeAndNothingOfOtherTopics() {
        mail.append(0);
        mail.join(1).settle(new TaskAttemptOutcome.Done());
        String topic = mail.queue().settings().topic();
        assertThat(heldJob()).isOne();

        assertThat(held(topic, mail.topic.id, Map.of(7, 0L)))
                .as("after an unclean election")
                .isZero();
        assertThat(held(topic, mail.topic.id, Map.of(1_000_000, 1L))).as("after a restore").isOne();
        assertThat(held(topic, new PartitionId(mail.topic.id.topicId(), 9), Map.of()))
                .as("new partition")
                .isZero();
        assertThat(
                        mail.queues.holdOn(
                                "another", new PartitionId(TopicId.random(), 0), new TreeMap<>()))
                .isEmpty();
    }
}
