// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.TaskChange;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.console.web.ConsoleRequestException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Serves the web console's pages and forms that list, show and change the single jobs of a work
 * queue.
 */
final class ConsoleJobPages {
    private static final int ROWS = 100;

    /** Each page lists all jobs before it again. */
    private static final int MAX_PAGES = 100;

    private ConsoleJobPages() {}

    static void list(ConsolePageRequest visit) throws IOException {
        String queue = visit.query().required("queue");
        String state =
                visit.query()
                        .choice(
                                "state", "all", "unread", "delayed", "waiting", "held", "dying",
                                "dead");
        Set<TaskState> states =
                state.equals("all")
                        ? Set.of()
                        : Set.of(TaskState.valueOf(state.toUpperCase(Locale.ROOT)));
        String key = visit.query().raw("key");
        int page = Math.clamp(visit.query().optionalInt("page").orElse(1), 1, MAX_PAGES);
        int end = page * ROWS;
        // A search is never answered from an earlier one, and may take long.
        List<TaskDescription> jobs =
                key.isEmpty()
                        ? visit.need(
                                visit.monitor().jobs(queue, states, end + 1),
                                ConsolePageRequest.USUAL)
                        : TaffrailClient.await(
                                visit.admin().findTasks(queue, key.getBytes(UTF_8), end + 1));
        visit.render(
                "jobs",
                "queue",
                visit.need(visit.monitor().queue(queue), ConsolePageRequest.USUAL),
                "state",
                key.isEmpty() ? state : "",
                "jobs",
                jobs.subList(Math.min(end - ROWS, jobs.size()), Math.min(end, jobs.size())),
                "page",
                page,
                "isLastPage",
                page == MAX_PAGES,
                "hasMore",
                jobs.size() > end);
    }

    static void one(ConsolePageRequest visit) throws IOException {
        String queue = visit.query().required("queue");
        String topic = nameIn(visit).partition().topic();
        visit.render(
                "job",
                "topicId",
                visit.want(visit.monitor().topic(topic), ConsolePageRequest.USUAL)
                        .value()
                        .map(found -> found.topicId().toString())
                        .orElse(""),
                "queue",
                visit.need(visit.monitor().queue(queue), ConsolePageRequest.USUAL),
                "job",
                visit.need(visit.monitor().job(queue, nameIn(visit)), ConsolePageRequest.USUAL));
    }

    static void change(ConsolePageRequest visit) throws IOException {
        String queue = visit.query().required("queue");
        TaskName job = nameIn(visit);
        if (visit.query().has("id")) {
            var _ = TopicForms.topicOf(visit); // in a new topic, the name means another job
        }
        Admin admin = visit.admin();
        TaskChange result =
                TaffrailClient.await(
                        switch (visit.query().required("action")) {
                            case "cancel" -> admin.cancelTask(queue, job);
                            case "retry" -> admin.retryTask(queue, job);
                            case "redrive" -> admin.redriveTask(queue, job);
                            case "discard" -> admin.discardTask(queue, job);
                            default ->
                                    throw ConsoleRequestException.invalid(
                                            "The action must be cancel, retry, redrive or discard.");
                        });
        if (!result.changed()) {
            throw new ConsoleRequestException(
                    409, "Nothing was changed. " + ConsoleFormat.sentence(result.cause()));
        }
        visit.changed(ConsoleFormat.link("/queue/job", "queue", queue, "job", job));
    }

    private static TaskName nameIn(ConsolePageRequest visit) {
        try {
            return TaskName.parse(visit.query().text("job"));
        } catch (IllegalArgumentException e) {
            throw ConsoleRequestException.invalid(ConsoleFormat.sentence(e.getMessage()));
        }
    }
}
