// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.TaskRejection;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Paused work queue with a rate limit in {@link ReleasedData}. These are its jobs:
 *
 * <pre>
 *   done        finished
 *   dead        a dead letter
 *   discarded   a dead letter that an operator has ended
 *   scheduled   due in 2100, and passed by the cursor (Q18)
 *   cancelled   scheduled, passed by the cursor, cancelled, and due by now
 *   skipped     cancelled ahead of the cursor (Q21)
 *   paused      sent during the pause
 * </pre>
 */
final class RecordedJobs {
    /** Name of the queue, and of its topic. */
    private static final String NAME = "reminders";

    private static final List<String> JOBS =
            List.of("done", "dead", "discarded", "scheduled", "cancelled", "skipped", "paused");
    private static final Instant FAR = Instant.parse("2100-01-01T00:00:00Z");
    private static final double RATE = 500;

    private RecordedJobs() {}

    private static TaskName job(String name) {
        return new TaskName(PartitionRef.of(NAME, 0), JOBS.indexOf(name));
    }

    private static TaskDescription describe(Admin admin, String name) {
        return await(admin.describeTask(NAME, job(name)));
    }

    static void write(NodeProcess node) throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                Producer producer = client.newProducer();
                NodeChannel channel = NodeChannel.to(node)) {
            Admin admin = client.admin();
            await(admin.createTopic(NewTopic.named(NAME).withConfig("retention.ms", "-1")));
            await(admin.createQueue(NAME, QueueSettings.of(NAME), StartFrom.earliest()));
            StubWorker worker = new StubWorker(channel, NAME, 10);
            await(producer.send(ProducerRecord.of(NAME, "done")));
            worker.finish(worker.expect("done 1"));
            for (String name : List.of("dead", "discarded")) {
                await(producer.send(ProducerRecord.of(NAME, name)));
                String id = worker.expect(name + " 1").get(0);
                worker.settle(
                        SettleRequest.newBuilder()
                                .addReject(TaskRejection.newBuilder().setId(id).setError("bad")));
                awaitState(admin, name, TaskState.DEAD);
            }
            assertThat(await(admin.discardTask(NAME, job("discarded"))).changed()).isTrue();

            Instant soon = Instant.now().plus(Duration.ofSeconds(5));
            await(producer.send(ProducerRecord.of(NAME, "scheduled").withDeliverAt(FAR)));
            await(producer.send(ProducerRecord.of(NAME, "cancelled").withDeliverAt(soon)));
            awaitState(admin, "cancelled", TaskState.DELAYED);
            assertThat(await(admin.cancelTask(NAME, job("cancelled"))).previousState())
                    .isEqualTo(TaskState.DELAYED);
            worker.stop();

            await(admin.limitQueue(NAME, RATE));
            await(admin.pauseQueue(NAME));
            await(producer.send(ProducerRecord.of(NAME, "skipped")));
            await(producer.send(ProducerRecord.of(NAME, "paused")));
            assertThat(await(admin.cancelTask(NAME, job("skipped"))).previousState())
                    .isEqualTo(TaskState.UNREAD);
            Deadline.await("the cancelled job is due", () -> Instant.now().isAfter(soon));
            check(admin);
        }
    }

    private static void awaitState(Admin admin, String name, TaskState state) throws Exception {
        Deadline.await(name + " is " + state, () -> describe(admin, name).state() == state);
    }

    /** Checks the recorded state, and changes nothing. */
    static void check(Admin admin) {
        assertThat(await(admin.describeQueue(NAME)))
                .returns(true, QueueDescription::paused)
                .returns(RATE, QueueDescription::ratePerSecond)
                .returns(2L, QueueDescription::cancelledTotal);
        requireStates(admin, TaskState.DELAYED, TaskState.UNREAD);
        assertThat(describe(admin, "scheduled").due()).hasValue(FAR);
        assertThat(describe(admin, "dead").letter()).isPresent();
    }

    private static void requireStates(Admin admin, TaskState scheduled, TaskState paused) {
        assertThat(await(admin.describeTasks(NAME, JOBS.stream().map(RecordedJobs::job).toList())))
                .map(TaskDescription::state)
                .containsExactly(
                        TaskState.DONE,
                        TaskState.DEAD,
                        TaskState.DISCARDED,
                        scheduled,
                        TaskState.CANCELLED,
                        TaskState.CANCELLED,
                        paused);
    }

    /**
     * Resumes the queue, and runs all that can run. The cancelled and discarded jobs would come
     * before the last one.
     */
    static void run(NodeProcess node, Admin admin) {
        await(admin.resumeQueue(NAME));
        try (NodeChannel channel = NodeChannel.to(node)) {
            StubWorker worker = new StubWorker(channel, NAME, 10);
            worker.finish(worker.expect("paused 1"));
            requireStates(admin, TaskState.DELAYED, TaskState.DONE);

            assertThat(await(admin.retryTask(NAME, job("scheduled"))).changed()).isTrue();
            worker.finish(worker.expect("scheduled 1"));
            requireStates(admin, TaskState.DONE, TaskState.DONE);

            await(admin.redriveQueue(NAME));
            worker.finish(worker.expect("dead 1"));
        }
        QueueDescription queue = await(admin.describeQueue(NAME));
        assertThat(queue.waiting() + queue.held() + queue.delayed()).isZero();
    }
}
