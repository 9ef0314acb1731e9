// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.HttpParameters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests when the list of queues and the page of one warn of missing workers. */
class QueuePagesTest {
    private static final HttpParameters QUERY = new HttpParameters(Map.of());
    private static final Optional<Duration> DUE = Optional.of(Duration.ofSeconds(3));
    private static final Optional<Duration> NOT_DUE = Optional.of(Duration.ZERO);

    private static QueueDescription queue(int workers, long unread, Optional<Duration> dueAge) {
        return new QueueDescription(
                "mail",
                QueueSettings.of("orders"),
                workers,
                OptionalLong.of(unread),
                0,
                0,
                0,
                0,
                OptionalLong.of(0),
                0,
                0,
                dueAge,
                "",
                List.of(),
                0,
                dueAge,
                true,
                true,
                false,
                0,
                0,
                List.of());
    }

    private static String render(String page, QueueDescription queue, boolean readOnly) {
        ConsolePageSettings setup = new ConsolePageSettings("test", readOnly, TopicTypes.NONE);
        return ConsoleTemplates.render(
                page,
                Map.of(
                        "frame",
                        new ConsolePageFrame("/", "/" + page, "", setup, Optional::empty),
                        "query",
                        QUERY,
                        "queue",
                        queue,
                        "queues",
                        ConsoleListPage.of(List.of(queue), QUERY, 10),
                        "partitions",
                        ConsoleListPage.of(queue.partitions(), QUERY, 10)));
    }

    private static List<String> bothPages(QueueDescription queue) {
        return List.of(render("queues", queue, false), render("queue", queue, false));
    }

    @Test
    void dueTasksWithoutAWorkerAreAWarning() {
        assertThat(bothPages(queue(0, 107, DUE))).allMatch(page -> page.contains("no worker"));
    }

    @Test
    void theCountsDecideIfTheAgeIsUnknown() {
        assertThat(bothPages(queue(0, 107, Optional.empty())))
                .allMatch(page -> page.contains("no worker"));
        assertThat(bothPages(queue(0, 0, Optional.empty())))
                .noneMatch(page -> page.contains("no worker"));
    }

    @Test
    void aQueueWithAWorkerOrWithoutDueTasksHasNoWarning() {
        for (QueueDescription queue :
                List.of(queue(1, 107, DUE), queue(0, 0, NOT_DUE), queue(0, 107, NOT_DUE))) {
            assertThat(bothPages(queue)).noneMatch(page -> page.contains("no worker"));
        }
    }

    @Test
    void aPausedQueueIsShownAsPausedAndLacksNoWorker() {
        QueueDescription paused =
                new QueueDescription(
                        "mail",
                        QueueSettings.of("orders"),
                        0,
                        OptionalLong.of(5),
                        0,
                        0,
                        0,
                        0,
                        OptionalLong.of(0),
                        0,
                        0,
                        DUE,
                        "",
                        List.of(),
                        0,
                        DUE,
                        true,
                        true,
                        true,
                        5 / 60.0,
                        0,
                        List.of());

        assertThat(bothPages(paused))
                .allSatisfy(page ->
                        assertThat(page).contains("paused", "5/m").doesNotContain("no worker"));
    }

    @Test
    void aReadOnlyConsoleOffersNoNewQueue() {
        assertThat(render("queues", queue(1, 0, NOT_DUE), false)).contains("./queues/create");
        assertThat(render("queues", queue(1, 0, NOT_DUE), true)).doesNotContain("create");
    }
}
