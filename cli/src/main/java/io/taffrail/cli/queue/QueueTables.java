// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskState;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.QueueCalls;
import io.taffrail.console.values.QueueRate;
import io.taffrail.console.values.QueueSetting;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Tables of queues, for people. */
final class QueueTables {
    private static final String UNKNOWN = "?";

    private QueueTables() {}

    static TextTable list(List<QueueDescription> queues) {
        TextTable table =
                new TextTable(
                        "QUEUE",
                        "TOPIC",
                        "STATE",
                        "WORKERS",
                        "UNREAD",
                        "WAITING",
                        "DELAYED",
                        "HELD",
                        "DEAD",
                        "EXPIRED",
                        "OLDEST",
                        "OLDEST DUE",
                        "DYING",
                        "EXPIRED DEAD",
                        "CANCELLED",
                        "PROBLEM");
        table.omitIfEmpty("STATE", "DYING", "EXPIRED DEAD", "CANCELLED", "PROBLEM");
        for (QueueDescription queue : queues) {
            table.row(
                    queue.queue(),
                    queue.settings().topic(),
                    state(queue),
                    queue.workers(),
                    cell(queue.unread(), queue.unreadExact()),
                    queue.waiting(),
                    queue.delayed(),
                    queue.held(),
                    cell(queue.deadLetters(), queue.deadLettersExact()),
                    queue.expiredTotal(),
                    queue.oldestAge().map(TextTable::time).orElse(UNKNOWN),
                    queue.oldestDueAge().map(TextTable::time).orElse(UNKNOWN),
                    unlessZero(queue.dying()),
                    unlessZero(queue.deadLettersExpiredTotal()),
                    unlessZero(queue.cancelledTotal()),
                    queue.problem());
        }
        return table;
    }

    static void write(QueueDescription queue, OutputStream out) throws IOException {
        list(List.of(queue)).writeTo(out);
        out.write('\n');
        settings(queue.settings()).writeTo(out);
        out.write('\n');
        TextTable partitions =
                new TextTable(
                        "TOPIC", "PARTITION", "FINISHED BELOW", "NEXT OFFSET", "END", "OPEN TASKS");
        queue.partitions()
                .forEach(each ->
                        partitions.row(
                                each.partition().topic(),
                                each.partition().partition(),
                                each.unfinishedOffset(),
                                each.nextOffset(),
                                cell(each.endOffset(), true),
                                each.open()));
        partitions.writeTo(out);
        if (!queue.firstWorkers().isEmpty()) {
            out.write('\n');
            TextTable workers = new TextTable("WORKER", "HELD", "MAX TASKS", "LOST");
            workers.omitIfEmpty("LOST");
            queue.firstWorkers()
                    .forEach(each ->
                            workers.row(
                                    each.name(),
                                    each.held(),
                                    each.maxTasks(),
                                    unlessZero(each.lost())));
            workers.writeTo(out);
        }
    }

    private static String state(QueueDescription queue) {
        String limit =
                queue.ratePerSecond() == 0 ? "" : "max " + QueueRate.text(queue.ratePerSecond());
        return queue.paused() ? ("paused " + limit).strip() : limit;
    }

    static String word(TaskState state) {
        return state.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    static void write(AdminReply<QueueCalls.Stored> stored, OutputOption output, Streams streams)
            throws IOException {
        if (output.json()) {
            ProtoJson.print(streams.out(), stored);
        } else {
            settings(stored.value().settings()).writeTo(streams.out());
        }
    }

    private static TextTable settings(QueueSettings settings) {
        TextTable table = new TextTable("SETTING", "VALUE");
        table.row("topic", settings.topic());
        table.row("deadTopic", settings.deadTopic());
        table.row("ordered", settings.ordered());
        Stream.of(QueueSetting.values())
                .forEach(setting -> table.row(setting.key(), setting.text(settings)));
        return table;
    }

    private static Object unlessZero(long figure) {
        return figure == 0 ? "" : figure;
    }

    static Object cell(OptionalLong figure, boolean isExact) {
        return figure.isPresent() ? TextTable.count(figure.getAsLong(), isExact) : UNKNOWN;
    }
}
