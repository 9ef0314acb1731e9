// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.cli.TextTable;
import io.taffrail.cli.cluster.ClusterTables;
import io.taffrail.cli.top.TerminalLine.Style;
import io.taffrail.cli.topic.TopicTables;
import io.taffrail.client.admin.BrokerSummary.State;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.HealthProblem;
import io.taffrail.client.admin.ReplicaDescription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lays out the view of {@code taffrail top} as lines that fit the size of the terminal. */
final class TopScreenLayout {
    /** Rows for all except the brokers and the lower table. */
    private static final int OTHER_ROWS = 7;

    private static final int MIN_BROKERS = 3;
    private static final int NAMED_PARTITIONS = 3;

    private TopScreenLayout() {}

    /** Returns the whole view: health, controllers, brokers, and as many rows as fit. */
    static List<TerminalLine> lines(TopView view, TopViewOptions choice, TerminalSize size) {
        List<TerminalLine> lines = new ArrayList<>();
        lines.add(health(view));
        lines.add(TerminalLine.plain(totals(view)));
        int free = Math.max(0, size.rows() - OTHER_ROWS);
        List<TopRow> rows = choice.rows(view.partitions());
        int brokers = Math.max(Math.min(free, MIN_BROKERS), free - Math.min(rows.size(), free / 2));
        lines.add(TerminalLine.plain(""));
        lines.addAll(brokers(view.brokers(), brokers));
        lines.add(incompleteSums(rows).orElse(TerminalLine.plain("")));
        int left = Math.max(1, size.rows() - lines.size() - 1);
        List<TopRow> shown = rows.size() <= left ? rows : rows.subList(0, left - 1);
        lines.addAll(choice.byTopic() ? topics(shown) : partitions(shown));
        if (shown.size() < rows.size()) {
            lines.add(TerminalLine.plain("and " + (rows.size() - shown.size()) + " more"));
        }
        return fitted(lines, size);
    }

    /**
     * Returns all lines of the live view, with the keys in the last one.
     *
     * @param view empty until the cluster has answered
     * @param notice reason why the view is old; it replaces the health, which is unknown then
     */
    static List<TerminalLine> live(
            Optional<TopView> view,
            Optional<String> notice,
            TopViewOptions choice,
            TerminalSize size) {
        List<TerminalLine> lines = new ArrayList<>(List.of(TerminalLine.plain("connecting")));
        if (view.isPresent()) {
            TerminalSize rest = new TerminalSize(Math.max(1, size.rows() - 1), size.columns());
            lines = new ArrayList<>(lines(view.get(), choice, rest));
        }
        if (notice.isPresent()) {
            lines.set(0, new TerminalLine(Style.BAD, notice.get()));
        }
        while (lines.size() < size.rows() - 1) {
            lines.add(TerminalLine.plain(""));
        }
        lines.add(keys(choice));
        return fitted(lines, size);
    }

    /** Returns a warning that names the partitions that the rows of topics leave out. */
    private static Optional<TerminalLine> incompleteSums(List<TopRow> rows) {
        List<String> silent =
                rows.stream()
                        .flatMap(row ->
                                row instanceof TopRow.Topic topic
                                        ? topic.partitions().stream()
                                        : Stream.<TopRow.Partition>empty())
                        .filter(row -> row.state().offsets().isEmpty())
                        .map(TopRow.Partition::toString)
                        .toList();
        if (silent.isEmpty()) {
            return Optional.empty();
        }
        int named = Math.min(silent.size(), NAMED_PARTITIONS);
        return Optional.of(
                new TerminalLine(
                        Style.WARNING,
                        "the sums lack partitions that did not answer: "
                                + String.join(", ", silent.subList(0, named))
                                + (named < silent.size()
                                        ? " and " + (silent.size() - named) + " more"
                                        : "")));
    }

    /** Returns the lines without the parts that are outside the terminal. */
    private static List<TerminalLine> fitted(List<TerminalLine> lines, TerminalSize size) {
        return lines.stream().limit(size.rows()).map(l -> l.truncated(size.columns())).toList();
    }

    /** Returns the last line, which explains the keys. */
    private static TerminalLine keys(TopViewOptions choice) {
        if (choice.typing()) {
            return new TerminalLine(
                    Style.HEADING,
                    "show topics that contain: " + choice.filter() + "_   Enter: keep  Esc: all");
        }
        return new TerminalLine(
                Style.HEADING,
                "q quit  s sort by: %s  t %s  / filter%s  p %s"
                        .formatted(
                                choice.sort(),
                                choice.byTopic() ? "partitions" : "topics",
                                choice.filter().isEmpty() ? "" : ": " + choice.filter(),
                                choice.paused() ? "continue (PAUSED)" : "pause"));
    }

    /** Returns the problems in one line; {@code cluster health} explains them. */
    private static TerminalLine health(TopView view) {
        if (view.problems().isEmpty()) {
            return new TerminalLine(Style.GOOD, "healthy");
        }
        return new TerminalLine(
                Style.BAD,
                view.problems().stream()
                        .map(HealthProblem::summary)
                        .collect(Collectors.joining("; ", "not healthy: ", "")));
    }

    private static String totals(TopView view) {
        ClusterDescription cluster = view.cluster();
        return "records/s in: %s; controllers %s, active %s; brokers %d, topics %d, partitions %d"
                .formatted(
                        view.recordsPerSecond().isPresent()
                                ? cell(view.recordsPerSecond())
                                : "not known yet",
                        TopicTables.list(cluster.controllerIds()),
                        cluster.activeControllerId().isPresent()
                                ? cluster.activeControllerId().getAsInt()
                                : "none",
                        cluster.brokers().size(),
                        cluster.health().topicCount(),
                        cluster.health().partitionCount());
    }

    /** Returns the brokers by id. If not all fit, inactive brokers come first. */
    private static List<TerminalLine> brokers(List<TopView.Broker> brokers, int rows) {
        boolean fit = brokers.size() <= rows;
        List<TopView.Broker> shown =
                fit
                        ? brokers
                        : brokers.stream()
                                .sorted(Comparator.comparing(TopScreenLayout::isActive))
                                .limit(Math.max(0, rows - 1))
                                .toList();
        TextTable table =
                new TextTable(
                        "BROKER", "STATE", "LEADERS", "REPLICAS", "RECORDS/S", "ADDRESS", "NOTES");
        for (TopView.Broker broker : shown) {
            table.row(
                    broker.summary().brokerId(),
                    ClusterTables.state(broker.summary()),
                    broker.leaders(),
                    broker.replicas(),
                    cell(broker.recordsPerSecond()),
                    broker.summary().address(),
                    String.join("; ", ClusterTables.notes(broker.summary())));
        }
        List<TerminalLine> lines =
                styled(
                        table,
                        shown.stream().map(b -> isActive(b) ? Style.PLAIN : Style.BAD).toList());
        if (!fit) {
            lines.add(
                    TerminalLine.plain("and " + (brokers.size() - shown.size()) + " more brokers"));
        }
        return lines;
    }

    private static boolean isActive(TopView.Broker broker) {
        return broker.summary().state() == State.ACTIVE;
    }

    private static List<TerminalLine> partitions(List<TopRow> rows) {
        TextTable table =
                new TextTable(
                        "PARTITION",
                        "LEADER",
                        "REPLICAS",
                        "ISR",
                        "RECORDS/S",
                        "REPLICA LAG",
                        "LOG MB",
                        "REMOTE MB",
                        "UPLOAD LAG",
                        "NOTES");
        table.omitIfEmpty("REMOTE MB", "UPLOAD LAG");
        for (TopRow row : rows) {
            TopRow.Partition partition = (TopRow.Partition) row;
            table.row(
                    partition,
                    partition.state().leaderId().isPresent()
                            ? partition.state().leaderId().getAsInt()
                            : "",
                    TopicTables.list(
                            partition.state().replicas().stream()
                                    .map(ReplicaDescription::brokerId)
                                    .toList()),
                    TopicTables.list(partition.state().isr()),
                    cell(row.recordsPerSecond()),
                    cell(row.lagRecords()),
                    megabytes(row.logBytes()),
                    megabytes(row.remoteBytes()),
                    row.uploadLag().map(TextTable::time).orElse(""),
                    String.join("; ", TopicTables.notes(partition.state())));
        }
        return styled(table, rows.stream().map(TopScreenLayout::style).toList());
    }

    private static List<TerminalLine> topics(List<TopRow> rows) {
        TextTable table =
                new TextTable(
                        "TOPIC",
                        "PARTITIONS",
                        "NO LEADER",
                        "REPLICAS NOT IN SYNC",
                        "RECORDS/S",
                        "REPLICA LAG",
                        "LOG MB",
                        "REMOTE MB",
                        "UPLOAD LAG");
        table.omitIfEmpty("REMOTE MB", "UPLOAD LAG");
        for (TopRow row : rows) {
            List<TopRow.Partition> partitions = ((TopRow.Topic) row).partitions();
            table.row(
                    row.topic(),
                    partitions.size(),
                    partitions.stream()
                            .filter(partition -> partition.state().leaderId().isEmpty())
                            .count(),
                    row.outOfSync(),
                    cell(row.recordsPerSecond()),
                    cell(row.lagRecords()),
                    megabytes(row.logBytes()),
                    megabytes(row.remoteBytes()),
                    row.uploadLag().map(TextTable::time).orElse(""));
        }
        return styled(table, rows.stream().map(TopScreenLayout::style).toList());
    }

    private static Style style(TopRow row) {
        return switch (row.condition()) {
            case HEALTHY -> Style.PLAIN;
            case UNDER_REPLICATED -> Style.WARNING;
            case UNDER_MIN_ISR, LEADERLESS -> Style.BAD;
        };
    }

    private static List<TerminalLine> styled(TextTable table, List<Style> rows) {
        List<String> texts = table.lines();
        List<TerminalLine> lines = new ArrayList<>();
        lines.add(new TerminalLine(Style.HEADING, texts.get(0)));
        for (int n = 0; n < rows.size(); n++) {
            lines.add(new TerminalLine(rows.get(n), texts.get(n + 1)));
        }
        return lines;
    }

    private static Object cell(OptionalDouble rate) {
        return rate.isPresent() ? Math.round(rate.getAsDouble()) : "";
    }

    private static Object cell(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : "";
    }

    private static Object megabytes(OptionalLong bytes) {
        return bytes.isPresent() ? bytes.getAsLong() / 1_000_000 : "";
    }
}
