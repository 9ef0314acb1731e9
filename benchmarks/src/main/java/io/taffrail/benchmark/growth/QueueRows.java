// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.LogServiceGrpc.getAppendMethod;
import static io.taffrail.api.v1.QueueServiceGrpc.getDescribeQueueMethod;
import static io.taffrail.api.v1.QueueServiceGrpc.getSettleMethod;
import static io.taffrail.benchmark.growth.Row.adding;
import static io.taffrail.benchmark.growth.Row.all;
import static io.taffrail.benchmark.growth.Row.idle;
import static io.taffrail.benchmark.growth.Row.one;
import static io.taffrail.benchmark.growth.Site.await;
import static io.taffrail.benchmark.growth.Site.each;
import static io.taffrail.benchmark.growth.Site.repeat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.QueueDescription;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** Rows about work queues. */
final class QueueRows {
    static final List<Series> ALL =
            List.of(
                    new Series(
                            "dead letters",
                            3_000,
                            Site::plain,
                            QueueRows::addLetters,
                            one(
                                    "job-state",
                                    (site, _) ->
                                            site.admin
                                                            .describeTask("jobs", "jobs/0/0")
                                                            .get()
                                                            .state()
                                                    == TaskState.DONE)),
                    new Series(
                            "scheduled jobs",
                            30_000,
                            Site::plain,
                            QueueRows::addScheduled,
                            all(
                                    "find-job",
                                    (site, _) ->
                                            site.admin
                                                            .findTasks(
                                                                    "jobs",
                                                                    "k0".getBytes(UTF_8),
                                                                    10)
                                                            .get()
                                                            .size()
                                                    == 1),
                            adding("cancel-job", 30, QueueRows::cancel)),
                    new Series(
                            "workers",
                            150,
                            Site::plain,
                            QueueRows::addWorkers,
                            one("one-task", (site, _) -> runTask(site))),
                    new Series(
                            "queues",
                            50,
                            Site::plain,
                            (site, from, to) -> each(from, to, i -> queue(site, "q" + i)),
                            idle(
                                    "idle-queues",
                                    (site, size) -> site.admin.listQueues().get().size() == size)));

    private static final Semaphore FINISHED = new Semaphore(0);
    private static final AtomicInteger CANCELLED = new AtomicInteger();

    private QueueRows() {}

    private static void queue(Site site, String name) throws Exception {
        site.topic(name, 1);
        site.admin.ensureQueue(name, QueueSettings.of(name), StartFrom.earliest()).get();
    }

    /** Starts a worker that finishes jobs without a value, and rejects the others. */
    private static void work(Site site, int maxTasks) {
        var request = WorkRequest.newBuilder().setQueue("jobs").setMaxTasks(maxTasks).build();
        var responses = QueueServiceGrpc.newBlockingStub(site.channel).work(request);
        Thread.startVirtualThread(() -> {
            try {
                while (responses.hasNext()) {
                    List<Task> tasks = responses.next().getTasksList();
                    String outcomes =
                            repeat(
                                    0,
                                    tasks.size(),
                                    i ->
                                            (tasks.get(i).getRecord().hasValue()
                                                            ? "reject {id: '%s'}"
                                                            : "done: '%s'")
                                                    .formatted(tasks.get(i).getId()));
                    if (!tasks.isEmpty()) {
                        int refused =
                                site.call(getSettleMethod(), "queue: 'jobs' %s", outcomes)
                                        .getRefusedCount();
                        FINISHED.release(tasks.size() - refused);
                    }
                }
            } catch (IOException | StatusRuntimeException _) {
                // The run is over. If it is not, the row fails, because its jobs stay open.
            }
        });
    }

    private static boolean runTask(Site site) throws Exception {
        var _ = FINISHED.drainPermits();
        site.call(getAppendMethod(), "topic: 'jobs' records {}");
        return FINISHED.tryAcquire(1, MINUTES);
    }

    private static void addLetters(Site site, int from, int to) throws Exception {
        if (from == 0) {
            queue(site, "jobs");
            work(site, 1_000);
            verify(runTask(site));
        }
        String jobs = ("records {value: '" + "x".repeat(1_000) + "'}").repeat(500);
        each(from / 500, to / 500, _ -> site.call(getAppendMethod(), "topic: 'jobs' %s", jobs));
        verify(await(() -> describe(site).getDeadLetterCount() == to));
    }

    private static void addWorkers(Site site, int from, int to) throws Exception {
        queue(site, "jobs");
        each(from, to, _ -> work(site, 1));
        verify(await(() -> describe(site).getWorkerCount() == to));
    }

    private static QueueDescription describe(Site site) throws IOException {
        return site.call(getDescribeQueueMethod(), "queue: 'jobs'").getQueue();
    }

    private static void addScheduled(Site site, int from, int to) throws Exception {
        if (from == 0) {
            queue(site, "jobs");
            work(site, 1);
        }
        try (TaffrailClient client = TaffrailClient.connect(site.node.api().toString());
                Producer producer = client.newProducer()) {
            for (int i = from; i < to; i++) {
                var _ =
                        producer.send(
                                ProducerRecord.of("jobs", "k" + i, "x")
                                        .withDeliverAfter(Duration.ofDays(1)));
            }
        }
        verify(
                await(() ->
                        site.admin.describeTask("jobs", "jobs/0/" + (to - 1)).get().state()
                                == TaskState.DELAYED));
    }

    private static boolean cancel(Site site, int size) throws Exception {
        return site.admin
                .cancelTask("jobs", "jobs/0/" + (size / 2 + CANCELLED.incrementAndGet()))
                .get()
                .changed();
    }
}
