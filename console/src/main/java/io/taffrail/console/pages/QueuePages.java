// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.ConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.console.live.CachedAdminQuery;
import io.taffrail.console.records.DeadLetterRow;
import io.taffrail.console.records.LossWarnings;
import io.taffrail.console.records.OffsetRangeReader;
import io.taffrail.console.records.PartitionOffsetRange;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import io.taffrail.console.values.QueueRate;
import io.taffrail.console.web.ConsoleRequestException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Pages and forms of work queues. */
final class QueuePages {
    private static final int ROWS = 100;
    private static final int DEAD_LETTERS = 50;

    private QueuePages() {}

    static void list(ConsolePageRequest visit) throws IOException {
        List<QueueDescription> queues =
                visit.need(visit.monitor().queues(), ConsolePageRequest.USUAL).stream()
                        .filter(queue -> ConsoleListPage.matches(visit.query(), queue.queue()))
                        .toList();
        visit.render("queues", "queues", ConsoleListPage.of(queues, visit.query(), ROWS));
    }

    static void one(ConsolePageRequest visit) throws IOException {
        QueueDescription queue =
                visit.need(
                        visit.monitor().queue(visit.query().required("queue")),
                        ConsolePageRequest.USUAL);
        // A queue reads only for its workers, so the end counts, and not its cursor.
        Map<PartitionRef, Long> ends = new HashMap<>();
        queue.partitions().forEach(each -> ends.put(each.partition(), Long.MAX_VALUE));
        visit.render(
                "queue",
                "queue",
                queue,
                "blockers",
                GroupPages.blockers(visit, ends),
                "partitions",
                ConsoleListPage.of(queue.partitions(), visit.query(), ROWS));
    }

    /**
     * Shows the newest dead letters that no redrive has covered. They are a part of their own,
     * because the page renews its figures each second.
     */
    static void deadLetters(ConsolePageRequest visit) throws IOException {
        QueueDescription queue =
                TaffrailClient.await(visit.admin().describeQueue(visit.query().required("queue")));
        String topic = queue.settings().deadTopic();
        PayloadDecoder values =
                new PayloadDecoder(
                        PayloadFormat.AUTO,
                        visit.frame().types().ofValues(queue.settings().topic()));
        List<DeadLetterRow> rows = new ArrayList<>();
        try (OffsetRangeReader reader =
                new OffsetRangeReader(
                        visit.session().client(),
                        ConsumerSettings.OutOfRangePolicy.NEAREST,
                        () -> {})) {
            reader.read(
                    newest(queue).stream().toList(),
                    record -> rows.add(0, DeadLetterRow.of(record, values)));
        }
        visit.render(
                "part/deadLetters",
                "queue",
                queue.queue(),
                "topic",
                topic,
                "hasOlder",
                rows.size() == DEAD_LETTERS,
                "rows",
                stillDead(visit, queue, rows));
    }

    /** Leaves out the letters that were discarded, or redriven singly. */
    private static List<DeadLetterRow> stillDead(
            ConsolePageRequest visit, QueueDescription queue, List<DeadLetterRow> rows) {
        PartitionRef partition = PartitionRef.of(queue.settings().deadTopic(), 0);
        try {
            List<TaskDescription> jobs =
                    TaffrailClient.await(
                            visit.admin()
                                    .describeTasks(
                                            queue.queue(),
                                            rows.stream()
                                                    .map(row ->
                                                            new TaskName(partition, row.offset()))
                                                    .toList()));
            return IntStream.range(0, rows.size())
                    .filter(i -> jobs.get(i).state() == TaskState.DEAD)
                    .mapToObj(rows::get)
                    .toList();
        } catch (TaffrailException e) {
            if (CachedAdminQuery.isOutage(e)) {
                throw e;
            }
            return rows; // as for a user who may read only the dead topic
        }
    }

    /** Returns the end of the dead topic's first partition, to which the broker appends. */
    private static Optional<PartitionOffsetRange> newest(QueueDescription queue) {
        return queue.partitions().stream()
                .filter(each -> each.redriveOffset().isPresent())
                .findFirst()
                .map(dead -> {
                    long end =
                            dead.endOffset()
                                    .orElseThrow(() ->
                                            new ConsoleRequestException(
                                                    503,
                                                    "The leader of the dead topic does not answer."));
                    return new PartitionOffsetRange(
                            dead.partition(),
                            Math.max(dead.redriveOffset().getAsLong(), end - DEAD_LETTERS),
                            end);
                });
    }

    static void create(ConsolePageRequest visit) throws IOException {
        QueueForm form = QueueForm.read(visit.exchange().form());
        // The brokers accept a queue that exists with the same settings, but ignore the start.
        if (exists(visit, form.queue())) {
            throw new ConsoleRequestException(
                    409,
                    "The queue '%s' exists already. Nothing was changed.".formatted(form.queue()));
        }
        String dead = form.settings().deadTopic();
        if (visit.wantsPreview() && !dead.isEmpty() && hasRecords(visit, dead)) {
            visit.ask(
                    List.of(
                            "topic '%s' has records already. Dead letters would lie among them, and a redrive would run all that is written there from now on"
                                    .formatted(dead)),
                    "Create all the same",
                    "yes");
            return;
        }
        try {
            TaffrailClient.await(
                    visit.admin().createQueue(form.queue(), form.settings(), form.start()));
        } catch (TaffrailException e) {
            throw e.field().isEmpty()
                    ? e
                    : ConsoleRequestException.invalid(
                            ConsoleFormat.sentence(QueueForm.withLabels(e.getMessage())));
        }
        visit.changed(ConsoleFormat.link("/queue", "queue", form.queue()));
    }

    private static boolean hasRecords(ConsolePageRequest visit, String topic) {
        return TaffrailClient.await(visit.admin().listTopicStatistics(topic, false)).stream()
                .anyMatch(each -> each.topic().topic().equals(topic) && each.sizeBytes() > 0);
    }

    private static boolean exists(ConsolePageRequest visit, String queue) {
        try {
            TaffrailClient.await(visit.admin().describeQueue(queue));
            return true;
        } catch (TaffrailException e) {
            if (CachedAdminQuery.isOutage(e)) {
                throw e;
            }
            return false; // the creation explains a wrong name or a missing permission
        }
    }

    static void redrive(ConsolePageRequest visit) throws IOException {
        String queue = visit.query().required("queue");
        long count = TaffrailClient.await(visit.admin().redriveQueue(queue));
        visit.changed(ConsoleFormat.link("/queue", "queue", queue, "redriven", count));
    }

    static void pause(ConsolePageRequest visit) throws IOException {
        change(visit, visit.admin()::pauseQueue);
    }

    static void resume(ConsolePageRequest visit) throws IOException {
        change(visit, visit.admin()::resumeQueue);
    }

    static void limit(ConsolePageRequest visit) throws IOException {
        double perSecond = rate(visit.exchange().form().text("rate"));
        change(visit, queue -> visit.admin().limitQueue(queue, perSecond));
    }

    private static double rate(String text) {
        try {
            return QueueRate.parse(text);
        } catch (IllegalArgumentException e) {
            throw ConsoleRequestException.invalid(ConsoleFormat.sentence(e.getMessage()));
        }
    }

    private static void change(
            ConsolePageRequest visit, Function<String, CompletableFuture<?>> call)
            throws IOException {
        String queue = visit.query().required("queue");
        TaffrailClient.await(call.apply(queue));
        visit.changed(ConsoleFormat.link("/queue", "queue", queue));
    }

    static void delete(ConsolePageRequest visit) throws IOException {
        String queue = visit.query().required("queue");
        if (!visit.confirmsDeletion(queue, () -> LossWarnings.ofQueue(visit.admin(), queue))) {
            return;
        }
        TaffrailClient.await(visit.admin().deleteQueue(queue));
        visit.changed(ConsoleFormat.link("/queues"));
    }
}
