// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.queues;

import static io.taffrail.client.TaffrailClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.taffrail.api.v1.ListTasksRequest;
import io.taffrail.api.v1.ListTasksResponse;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.TaskRejection;
import io.taffrail.api.v1.TaskRetry;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.client.Admin;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.RetryLaterException;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Single jobs, pauses and limits on a real node. Each test has a topic and a queue with its own
 * name.
 */
@Tag("processes")
@ExtendWith(SharedNode.class)
class JobsIT {
    @TempDir private Path folder;
    private NodeProcess process;
    private NodeChannel node;
    private TaffrailClient client;
    private Admin admin;
    private Producer producer;
    private String name;

    @BeforeEach
    void createQueue(NodeProcess shared, TestInfo test) {
        process = shared;
        node = NodeChannel.to(shared);
        client = TaffrailClient.connect(shared.api().toString());
        admin = client.admin();
        producer = client.newProducer();
        name = test.getTestMethod().orElseThrow().getName();
        node.createTopic(name, 2);
        await(admin.createQueue(name, QueueSettings.of(name), StartFrom.earliest()));
    }

    @AfterEach
    void close() {
        client.close();
        node.close();
    }

    private Taffrail.Outcome queue(String command, Object... more) throws IOException {
        return new Taffrail(folder, process.api())
                .runHere(
                        Stream.concat(
                                        Stream.of("queue", command, name),
                                        Stream.of(more).map(Object::toString))
                                .toArray(String[]::new));
    }

    private ProducerRecord record(String value) {
        return ProducerRecord.of(name, value).withPartition(0);
    }

    private TaskName send(ProducerRecord record) {
        return TaskName.of(await(producer.send(record)));
    }

    private WorkCall work(int maxTasks) {
        return WorkCall.start(
                node.channel(),
                WorkRequest.newBuilder().setQueue(name).setMaxTasks(maxTasks).setName("web-1:42"));
    }

    private void settle(SettleRequest.Builder outcome) {
        assertThat(
                        QueueServiceGrpc.newBlockingStub(node.channel())
                                .settle(outcome.setQueue(name).build())
                                .getRefusedList())
                .isEmpty();
    }

    private void reject(Task task) {
        settle(
                SettleRequest.newBuilder()
                        .addReject(
                                TaskRejection.newBuilder()
                                        .setId(task.getId())
                                        .setError("no such\u001b[2J user")));
    }

    private TaskDescription describe(TaskName job) {
        return await(admin.describeTask(name, job));
    }

    private void awaitState(TaskName job, TaskState state) throws Exception {
        Deadline.await(job + " is " + state, () -> describe(job).state() == state);
    }

    private static String value(Task task) {
        return task.getRecord().getValue().toStringUtf8();
    }

    @Test
    void aSuccessorShowsTheDelayOfARetryBeforeItHasAWorker() throws Exception {
        TaskName job = send(record("mail"));
        client.work(
                name,
                _ -> {
                    client.close();
                    throw new RetryLaterException(Duration.ofHours(1));
                },
                1);
        client = TaffrailClient.connect(process.api().toString());
        admin = client.admin();
        TaskDescription before = describe(job);

        queue("delete", "--yes").requireDone();
        await(admin.createQueue(name, QueueSettings.of(name), StartFrom.earliest()));

        assertThat(describe(job))
                .returns(TaskState.DELAYED, TaskDescription::state)
                .returns(before.due(), TaskDescription::due);
        assertThat(await(admin.listTasks(name, Set.of(TaskState.DELAYED), 5))).hasSize(1);
    }

    @Test
    void aJobIsFollowedByItsNameThroughEachState() throws Exception {
        TaskName job = send(record("mail").withDeliverAfter(Duration.ofHours(1)));
        assertThat(describe(job).state()).isEqualTo(TaskState.DELAYED);
        assertThat(await(admin.listTasks(name, Set.of(TaskState.DELAYED), 5))).hasSize(1);
        assertThat(describe(job).due()).isPresent();
        try (WorkCall worker = work(1)) {
            awaitState(job, TaskState.DELAYED);
            assertThat(queue("retry", job).requireDone().out()).contains("delayed", "due now");
            Task first = worker.next();
            assertThat(queue("tasks", job).requireDone().out()).contains("held", "web-1:42");
            assertThat(queue("describe").requireDone().out()).contains("web-1:42");

            settle(
                    SettleRequest.newBuilder()
                            .addRetry(
                                    TaskRetry.newBuilder()
                                            .setId(first.getId())
                                            .setError("smtp is down")
                                            .setDelayMs(3_600_000)));
            assertThat(queue("tasks", "--state", "delayed").requireDone().out())
                    .contains(job.toString(), "smtp is down");
            assertThat(await(admin.retryTask(name, job)).changed()).isTrue();
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
            assertThat(describe(job).attempts()).isEqualTo(2);
            assertThat(queue("tasks").requireDone().out())
                    .contains(job.toString(), name + ".dead/0/0", "no such")
                    .doesNotContain("\u001b");

            queue("redrive", "--task", job).requireDone();
            Task redriven = worker.next();
            assertThat(await(admin.listTasks(name, Set.of(), 5)))
                    .extracting(TaskDescription::name, TaskDescription::state)
                    .containsExactly(tuple(job, TaskState.HELD));
            settle(SettleRequest.newBuilder().addDone(redriven.getId()));
            assertThat(describe(job).state()).isEqualTo(TaskState.DONE);
            assertThat(await(admin.redriveQueue(name))).isZero();
            send(record("next"));
            assertThat(value(worker.next())).isEqualTo("next");
        }
    }

    @Test
    void aCancelledJobIsNeitherCountedNorRun() throws Exception {
        TaskName job = send(record("cancelled"));
        send(record("kept"));

        queue("cancel", job, "--dry-run").requireDone();
        assertThat(queue("cancel", job).requireDone().out()).contains("unread", "cancelled");
        Taffrail.Outcome again = queue("cancel", job, name + "/0/9", name + "/7/0");

        assertThat(again.exitCode()).isOne();
        assertThat(again.out())
                .contains("cancelled", "has ended already", "the topic has no such record");
        assertThat(queue("cancel", "other/0/0").err()).contains("are in topic " + name);
        assertThat(await(admin.describeQueue(name)))
                .extracting(each -> each.unread().orElseThrow(), each -> each.cancelledTotal())
                .containsExactly(1L, 1L);
        try (WorkCall worker = work(5)) {
            assertThat(value(worker.next())).isEqualTo("kept");
        }
    }

    @Test
    void aJobBehindAnOpenTransactionCanBeCancelled() throws Exception {
        try (var open =
                        client.newTransactionalProducer(
                                name + "-writer", TransactionSettings.defaults());
                WorkCall worker = work(5)) {
            String large = "x".repeat(100_000); // a small one would wait in the client
            open.send(record(large));
            awaitOpenTransaction();
            TaskName job = send(ProducerRecord.of(name, "behind", "cancelled").withPartition(0));
            assertThat(await(admin.findTasks(name, "behind".getBytes(UTF_8), 500)))
                    .extracting(TaskDescription::name)
                    .containsExactly(job);
            assertThat(await(admin.cancelTask(name, job)).changed()).isTrue();
            assertThat(queue("tasks", job).out()).contains("cancelled").doesNotContain(" 0");
            open.commit();
            send(record("kept"));

            assertThat(List.of(value(worker.next()), value(worker.next())))
                    .containsExactly(large, "kept");
        }
    }

    @Test
    void aDiscardEndsAllCopiesOfALetter() throws Exception {
        TaskName job = send(record("discarded"));
        TaskName other = send(record("redriven"));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
            awaitState(other, TaskState.DEAD);
            send(letter("0"));
            assertThat(queue("retry", job).out()).contains("redrive or discard it");

            queue("discard", job).requireDone();

            assertThat(describe(job).state()).isEqualTo(TaskState.DISCARDED);
            assertThat(await(admin.redriveQueue(name))).isOne();
            Task redriven = worker.next();
            assertThat(value(redriven)).isEqualTo("redriven");
            settle(SettleRequest.newBuilder().addDone(redriven.getId()));
            // The cursor has now passed all letters.
            assertThat(List.of(describe(job).state(), describe(other).state()))
                    .containsExactly(TaskState.DISCARDED, TaskState.DONE);
        }
    }

    @Test
    void anOffsetWithoutAJobIsNotDone() throws Exception {
        try (var aborted =
                        client.newTransactionalProducer(
                                name + "-writer", TransactionSettings.defaults());
                WorkCall worker = work(1)) {
            aborted.send(record("x".repeat(100_000)));
            awaitOpenTransaction();
            aborted.abort();
            TaskName job = send(record("done"));
            settle(SettleRequest.newBuilder().addDone(worker.next().getId()));

            assertThat(describe(job).state()).isEqualTo(TaskState.DONE);
            assertThat(describe(new TaskName(job.partition(), 0)).state())
                    .isEqualTo(TaskState.UNKNOWN);
        }
    }

    private void awaitOpenTransaction() throws Exception {
        Deadline.await(
                "the transaction is open",
                () -> !await(admin.listTransactions(name + "-writer")).transactions().isEmpty());
    }

    private ProducerRecord letter(String partition) {
        return ProducerRecord.of(name + ".dead", "copy")
                .withPartition(0)
                .withHeaders(
                        Map.of(
                                "taffrail-origin-topic",
                                name,
                                "taffrail-origin-partition",
                                partition,
                                "taffrail-origin-offset",
                                "0"));
    }

    @Test
    void aCancellationEndsAllRedrivenCopiesButNoLetterOfAnotherJob() throws Exception {
        TaskName job = send(record("cancelled"));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
        }
        send(letter("0"));
        TaskName former =
                send(letter("0").withHeader("taffrail-origin-timestamp", new byte[] {'1'}));
        TaskName malformed = send(letter("-1"));
        assertThat(await(admin.redriveQueue(name))).isEqualTo(4);

        assertThat(await(admin.cancelTask(name, job)).changed()).isTrue();

        assertThat(await(admin.listTasks(name, Set.of(), 10)))
                .extracting(left -> left.letter().orElseThrow())
                .containsExactly(former, malformed);
    }

    @Test
    void aKeyFindsItsJobsInAnyStateAndPartition() throws Exception {
        TaskName dead = send(ProducerRecord.of(name, "ada", "first").withPartition(0));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            await(admin.pauseQueue(name));
            awaitState(dead, TaskState.DEAD);
        }
        List<TaskName> jobs = new ArrayList<>(List.of(dead));
        for (int i = 0; i < 110; i++) { // more than a page
            send(ProducerRecord.of(name, "adam", "other").withPartition(1));
            jobs.add(send(ProducerRecord.of(name, "ada", "later").withPartition(1)));
        }
        await(admin.cancelTask(name, jobs.get(1)));

        List<TaskDescription> found = await(admin.findTasks(name, "ada".getBytes(UTF_8), 500));

        assertThat(found).extracting(TaskDescription::name).containsExactlyElementsOf(jobs);
        assertThat(found)
                .extracting(TaskDescription::state)
                .startsWith(TaskState.DEAD, TaskState.CANCELLED, TaskState.UNREAD);
        assertThat(await(admin.findTasks(name, new byte[0], 500))).isEmpty();
        assertThat(queue("tasks", name + "-0@0").out()).contains(" dead ");

        new Taffrail(folder, process.api())
                .runHere("topic", "trim", name, "--partition", "0", "--before", "1", "--yes")
                .requireDone();

        assertThat(await(admin.findTasks(name, "ada".getBytes(UTF_8), 500)))
                .hasSameSizeAs(jobs)
                .last()
                .extracting(TaskDescription::state)
                .isEqualTo(TaskState.DEAD);
    }

    @Test
    void oldDeadLettersDoNotHideThatOfANewJob() throws Exception {
        long yesterdayMs = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
        for (int i = 0; i < 80; i++) { // more than a search reads
            send(
                    ProducerRecord.of(name + ".dead", new byte[900_000])
                            .withPartition(0)
                            .withTimestampMs(yesterdayMs));
        }
        TaskName job = send(record("new"));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
        }
    }

    @Test
    void aJobIsFoundBehindMoreLettersThanASearchReads() throws Exception {
        for (int i = 0; i < 80; i++) {
            send(ProducerRecord.of(name + ".dead", new byte[900_000]).withPartition(0));
        }
        TaskName job = send(record("new"));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
            assertThat(await(admin.redriveTask(name, job)).changed()).isTrue();
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
            assertThat(await(admin.redriveTask(name, job)).changed()).isTrue();
            settle(SettleRequest.newBuilder().addDone(worker.next().getId()));

            assertThat(describe(job).state()).isEqualTo(TaskState.DONE);
        }
    }

    @Test
    void jobsAreCancelledAndRetriedByKeyOrState() throws Exception {
        List<TaskName> jobs = new ArrayList<>();
        for (String key : List.of("ada", "ada", "bob", "eve")) {
            jobs.add(
                    send(
                            ProducerRecord.of(name, key, "mail")
                                    .withDeliverAfter(Duration.ofDays(1))));
        }

        queue("cancel", "--key", "ada").requireDone();
        assertThat(queue("cancel", "--key", "ada").exitCode()).isOne();
        queue("retry", "--key", "bob").requireDone();
        assertThat(queue("cancel", "--state", "delayed").err()).contains("1 of its jobs", "--yes");
        assertThat(describe(jobs.get(3)).state()).isEqualTo(TaskState.DELAYED);
        queue("cancel", "--state", "delayed", "--yes").requireDone();

        assertThat(jobs.stream().map(job -> describe(job).state()))
                .containsExactly(
                        TaskState.CANCELLED,
                        TaskState.CANCELLED,
                        TaskState.WAITING,
                        TaskState.CANCELLED);
    }

    @Test
    void aListMissesNoJobThatTheQueueReadsBetweenTwoPages() throws Exception {
        for (int i = 0; i < 30; i++) {
            send(record("later").withDeliverAfter(Duration.ofDays(1)));
        }
        TaskName last = send(record("now"));
        var stub = QueueServiceGrpc.newBlockingStub(node.channel());
        var request =
                ListTasksRequest.newBuilder()
                        .setQueue(name)
                        .addStates(io.taffrail.api.v1.TaskState.TASK_STATE_DELAYED);
        var first = stub.listTasks(request.setPageSize(10).build());

        try (WorkCall worker = work(1)) {
            assertThat(worker.next().getRecord().getOffset()).isEqualTo(last.offset());
            var rest =
                    stub.listTasks(
                            request.setPageSize(100)
                                    .setPageToken(first.getNextPageToken())
                                    .build());

            assertThat(first.getTasksCount() + rest.getTasksCount()).isEqualTo(30);
        }
    }

    @Test
    void aNewQueueOfTheSameNameRunsOnlyWhatHadNotEnded() throws Exception {
        TaskName cancelled = send(ProducerRecord.of(name, "ada", "mail"));
        TaskName reminder =
                send(ProducerRecord.of(name, "bob", "mail").withDeliverAfter(Duration.ofDays(1)));
        assertThat(await(admin.cancelTasks(name, "ada".getBytes(UTF_8)))).hasSize(1);

        queue("delete", "--yes").requireDone();
        queue("create", "--topic", name, "--ordered").requireDone();
        assertThat(await(admin.listTasks(name, Set.of(), 10)))
                .extracting(TaskDescription::name)
                .containsExactly(reminder);

        queue("delete", "--yes").requireDone();
        queue("create", "--topic", name, "--from", "earliest").requireDone();
        assertThat(await(admin.describeTask(name, cancelled.toString())).state())
                .isEqualTo(TaskState.UNREAD);
    }

    @Test
    void aListedLetterNeverHasTheNameOfAnotherJob() throws Exception {
        TaskName job = send(record("unread"));
        TaskName letter = send(letter("0"));

        assertThat(await(admin.listTasks(name, Set.of(), 10)))
                .extracting(TaskDescription::name)
                .containsExactly(job, letter);
    }

    @Test
    void aLetterThatHasFailedAgainIsDeadUnderItsOwnName() throws Exception {
        TaskName job = send(record("poison"));
        try (WorkCall worker = work(1)) {
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
            TaskName first = describe(job).letter().orElseThrow();
            await(admin.redriveTask(name, first));
            reject(worker.next());

            awaitState(first, TaskState.DEAD);
            assertThat(describe(first).letter().orElseThrow().offset())
                    .isEqualTo(first.offset() + 1);
        }
    }

    @Test
    void aNameWithAKeyMeansNoOtherJob() throws Exception {
        TaskName job = send(ProducerRecord.of(name, "bob", "mail").withPartition(0));

        assertThat(describe(job.withKey("ada")).state()).isEqualTo(TaskState.ABSENT);
        assertThat(queue("cancel", job, "--key", "ada").out()).contains("no job with this key");
        assertThat(queue("tasks", job).out()).contains("bob", "unread");

        try (WorkCall worker = work(1)) {
            reject(worker.next());
            awaitState(job, TaskState.DEAD);
        }
        new Taffrail(folder, process.api())
                .runHere("topic", "trim", name, "--partition", "0", "--before", "1", "--yes")
                .requireDone();

        assertThat(await(admin.discardTask(name, job.withKey("ada"))).changed()).isFalse();
        assertThat(describe(job).keyText()).isEqualTo("bob");
        assertThat(await(admin.discardTask(name, job.withKey("bob"))).changed()).isTrue();
        assertThat(describe(job).state()).isEqualTo(TaskState.DISCARDED);
    }

    @Test
    void theLetterOfAFormerTopicsJobDoesNotEndTheNewOne() throws Exception {
        TaskName job = send(record("skipped"));
        queue("reset", "--to", "latest", "--yes").requireDone();
        send(letter("0").withHeader("taffrail-origin-timestamp", new byte[] {'1'}));
        await(admin.redriveQueue(name));
        try (WorkCall worker = work(1)) {
            settle(SettleRequest.newBuilder().addDone(worker.next().getId()));
        }
        assertThat(describe(job).state()).isEqualTo(TaskState.SKIPPED);

        new Taffrail(folder, process.api())
                .runHere("topic", "trim", name, "--partition", "0", "--before", "1", "--yes")
                .requireDone();
        assertThat(describe(job).state()).isEqualTo(TaskState.EXPIRED);
    }

    @Test
    void aJobShowsTheDelayOfItsQueue() throws Exception {
        queue("alter", "--delay", "1h").requireDone();
        assertThat(
                        describe(send(record("later").withDeliverAfter(Duration.ofSeconds(10))))
                                .due()
                                .orElseThrow())
                .isAfter(Instant.now().plusSeconds(3_000));
    }

    @Test
    void aRedrivenJobUsesTheRetentionOfTheDeadTopic() throws Exception {
        await(admin.alterTopicConfig(name + ".dead", Map.of("retention.ms", "60000"), Set.of()));
        send(letter("0"));
        await(admin.redriveQueue(name));
        String series = "taffrail_queue_retention_used_ratio{queue=\"" + name + "\"} ";

        Deadline.await(
                "the ratio is that of a minute, and not of a week",
                () ->
                        process.get("/metrics")
                                .body()
                                .lines()
                                .filter(line -> line.startsWith(series))
                                .anyMatch(line ->
                                        Double.parseDouble(line.substring(series.length()))
                                                > 0.01));
    }

    @Test
    void theCommandLineSchedulesAJobAndFindsIt() throws Exception {
        Taffrail taffrail = new Taffrail(folder, process.api());
        String summary =
                taffrail.runHere(
                                "produce",
                                name,
                                "-k",
                                "ada",
                                "--message",
                                "x",
                                "--deliver-after",
                                "1h")
                        .requireDone()
                        .err();
        assertThat(summary)
                .contains(
                        "the job's name is "
                                + await(admin.listTasks(name, Set.of(), 1)).get(0).name());

        assertThat(queue("tasks", "--key", "ada").out()).contains("DUE", "delayed");
        taffrail.runHere("produce", name, "--message", "x", "--deliver-after", "30d").requireDone();
        Deadline.await(
                "the list counts the job",
                () ->
                        await(admin.listQueues()).stream()
                                .anyMatch(each ->
                                        each.queue().equals(name) && each.unread().orElse(0) > 0));
        assertThat(taffrail.runHere("topic", "alter", name, "--config", "retention.ms=30m").err())
                .contains("only the last 30 minutes", "give --yes");
    }

    @Test
    void pagesHaveEachUnfinishedJobOnce() throws Exception {
        List<TaskName> jobs = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            jobs.add(
                    send(
                            record("later")
                                    .withPartition(i % 2)
                                    .withDeliverAfter(Duration.ofHours(1))));
        }
        await(admin.pauseQueue(name));
        try (WorkCall worker = work(1)) {
            awaitState(jobs.get(8), TaskState.DELAYED);
            awaitState(jobs.get(9), TaskState.DELAYED);
            for (int i = 0; i < 10; i++) {
                jobs.add(send(record("now").withPartition(i % 2)));
            }
            await(admin.cancelTask(name, jobs.remove(12)));

            for (int size : List.of(1, 3, 10, 19)) {
                List<String> listed = new ArrayList<>();
                ListTasksRequest.Builder request =
                        ListTasksRequest.newBuilder().setQueue(name).setPageSize(size);
                do {
                    ListTasksResponse page =
                            QueueServiceGrpc.newBlockingStub(node.channel())
                                    .listTasks(request.build());
                    assertThat(page.getTasksCount()).isLessThanOrEqualTo(size);
                    page.getTasksList()
                            .forEach(each ->
                                    listed.add(
                                            name
                                                    + "/"
                                                    + each.getName().getPartition()
                                                    + "/"
                                                    + each.getName().getOffset()));
                    request.setPageToken(page.getNextPageToken());
                } while (!request.getPageToken().isEmpty());
                assertThat(listed)
                        .containsExactlyInAnyOrderElementsOf(
                                jobs.stream().map(TaskName::toString).toList());
            }
            assertThat(queue("tasks", "--limit", 4).err()).contains("more than 4");
            await(admin.resumeQueue(name));
            assertThat(value(worker.next())).isEqualTo("now");
        }
    }

    @Test
    void aPauseAndALimitOutlastAChangeOfTheSettings() throws Exception {
        queue("pause").requireDone();
        assertThat(queue("limit", "--rate", "90/m").requireDone().err()).contains("paused", "90/m");
        queue("alter", "--max-attempts", 3).requireDone();

        assertThat(queue("describe").requireDone().out()).contains("paused max 90/m");
        queue("limit", "--rate", "unlimited").requireDone();
        queue("resume").requireDone();
        assertThat(queue("describe").requireDone().out()).doesNotContain("paused");
        assertThatThrownBy(() -> await(admin.limitQueue(name, 0))).hasMessageContaining("above 0");
        assertThatThrownBy(() -> await(admin.limitQueue(name, 1e300)))
                .hasMessageContaining("rate_per_second");
    }

    @Test
    void aJobMayBeDueAfterTheRetention() {
        assertThat(
                        describe(send(record("late").withDeliverAfter(Duration.ofDays(60))))
                                .due()
                                .orElseThrow())
                .isAfter(Instant.now().plus(Duration.ofDays(59)));
    }
}
