// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.client.admin.TopicStatistics;
import io.taffrail.console.live.TopicThroughput;
import io.taffrail.console.records.ReaderLossWarnings;
import io.taffrail.console.web.HttpParameters;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/** Pages of all topics and of one. */
final class TopicPages {
    private static final int ROWS = 100;

    private TopicPages() {}

    static void list(ConsolePageRequest visit) throws IOException {
        HttpParameters query = visit.query();
        List<TopicStatistics> all = visit.need(visit.monitor().topics(), ConsolePageRequest.USUAL);
        TopicThroughput rates = visit.monitor().throughput();
        List<TopicRow> rows =
                all.stream()
                        .filter(each ->
                                (query.has("internal") || !each.topic().internal())
                                        && ConsoleListPage.matches(query, each.topic().topic()))
                        .map(each -> new TopicRow(each, rates.of(each.topic().topic())))
                        .sorted(order(query))
                        .toList();
        visit.render(
                "topics",
                "topics",
                ConsoleListPage.of(rows, query, ROWS),
                "tiered",
                rows.stream().anyMatch(row -> row.sums().uploadLag().isPresent()));
    }

    /** Returns the order of a column, the largest first. The list is ordered by name already. */
    private static Comparator<TopicRow> order(HttpParameters query) {
        String column =
                query.choice(
                        "sort",
                        "name",
                        "partitions",
                        "size",
                        "remote",
                        "offsets",
                        "records",
                        "in",
                        "out");
        return Comparator.comparingDouble(row ->
                -switch (column) {
                    case "partitions" -> (double) row.sums().topic().partitionCount();
                    case "size" -> (double) row.sums().sizeBytes();
                    case "remote" -> (double) row.sums().remoteBytes();
                    case "offsets" -> (double) row.sums().offsetCount();
                    case "records" -> row.rates().map(TopicThroughput.Rates::records).orElse(0.0);
                    case "in" -> row.rates().map(TopicThroughput.Rates::bytesIn).orElse(0.0);
                    case "out" -> row.rates().map(TopicThroughput.Rates::bytesOut).orElse(0.0);
                    default -> 0.0;
                });
    }

    static TopicDescription topic(ConsolePageRequest visit) {
        return visit.need(
                visit.monitor().topic(visit.query().required("topic")), ConsolePageRequest.USUAL);
    }

    static void partitions(ConsolePageRequest visit) throws IOException {
        visit.monitor().topics().refresh(ConsolePageRequest.USUAL);
        TopicDescription topic = topic(visit);
        visit.render(
                "topic",
                "topic",
                topic,
                "rates",
                visit.monitor().throughput().of(topic.topic()),
                "partitions",
                ConsoleListPage.of(
                        topic.partitions().stream().map(PartitionRow::new).toList(),
                        visit.query(),
                        ROWS));
    }

    static void groups(ConsolePageRequest visit) throws IOException {
        TopicDescription topic = topic(visit);
        List<GroupLag> groups =
                visit.need(visit.monitor().groupsOf(topic.topic()), ConsolePageRequest.USUAL);
        visit.render(
                "topicGroups", "topic", topic, "groups", GroupPages.page(groups, visit.query()));
    }

    static void queues(ConsolePageRequest visit) throws IOException {
        TopicDescription topic = topic(visit);
        List<QueueDescription> queues =
                visit.need(visit.monitor().queues(), ConsolePageRequest.USUAL).stream()
                        .filter(queue -> ReaderLossWarnings.uses(queue, topic.topic()))
                        .toList();
        visit.render(
                "topicQueues",
                "topic",
                topic,
                "queues",
                ConsoleListPage.of(queues, visit.query(), ROWS));
    }

    static void settings(ConsolePageRequest visit) throws IOException {
        visit.render("topicSettings", "topic", topic(visit));
    }
}
