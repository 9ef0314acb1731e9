// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import static io.taffrail.cli.top.Snapshots.partition;
import static io.taffrail.cli.top.Snapshots.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.top.TopViewOptions.Sort;
import io.taffrail.client.admin.HealthProblem;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopViewTest {
    private static final OptionalInt ZERO = OptionalInt.of(0);
    private static final OptionalInt ONE = OptionalInt.of(1);
    private static final List<Integer> ALL = List.of(0, 1, 2);
    private static final TopicId ORDERS = TopicId.random();
    private static final TopicId CLICKS = TopicId.random();

    /** Two topics whose first partitions got 3,000 and 100 records in two seconds. */
    private static TopView twoTopics() {
        TopSnapshot before =
                Snapshots.of(
                        topic(CLICKS, "clicks", 1, partition(0, ZERO, ALL, 1_000, 0)),
                        topic(
                                ORDERS,
                                "orders",
                                1.5,
                                partition(0, ONE, ALL, 500, 0),
                                partition(1, ZERO, ALL, 70, 0)));
        TopSnapshot now =
                Snapshots.of(
                        topic(CLICKS, "clicks", 3, partition(0, ZERO, ALL, 4_000, 9)),
                        topic(
                                ORDERS,
                                "orders",
                                3.5,
                                partition(0, ONE, List.of(0, 1), 600, 40),
                                partition(1, OptionalInt.empty(), List.of(), 0, 0)));
        return TopView.of(Optional.of(before), now);
    }

    private static List<String> names(TopView view, TopViewOptions choice) {
        return choice.rows(view.partitions()).stream()
                .map(row -> row instanceof TopRow.Topic topic ? topic.topic() : row.toString())
                .toList();
    }

    private static List<String> texts(List<TerminalLine> lines) {
        return lines.stream().map(TerminalLine::text).toList();
    }

    @Test
    void ratesAreDifferencesOfLogEndsOverTheTimeBetweenTheAnswers() {
        TopView view = twoTopics();

        assertThat(view.partitions())
                .extracting(TopRow.Partition::recordsPerSecond)
                .containsExactly(
                        OptionalDouble.of(1_500), OptionalDouble.of(50), OptionalDouble.empty());
        assertThat(view.recordsPerSecond()).hasValue(1_550);
        assertThat(view.brokers())
                .extracting(TopView.Broker::recordsPerSecond)
                .containsExactly(
                        OptionalDouble.of(1_500), OptionalDouble.of(50), OptionalDouble.empty());
        assertThat(view.brokers()).extracting(TopView.Broker::leaders).containsExactly(1, 1, 0);
        assertThat(view.brokers()).extracting(TopView.Broker::replicas).containsExactly(3, 3, 3);
    }

    @Test
    void rateIsUnknownWithoutAnEarlierLogEndOfTheSameLog() {
        TopSnapshot now = Snapshots.of(topic(ORDERS, "orders", 3, partition(0, ZERO, ALL, 50, 0)));
        TopSnapshot recreated =
                Snapshots.of(topic(CLICKS, "orders", 1, partition(0, ZERO, ALL, 10, 0)));
        TopSnapshot truncated =
                Snapshots.of(topic(ORDERS, "orders", 1, partition(0, ZERO, ALL, 60, 0)));
        TopSnapshot silent =
                Snapshots.of(
                        topic(ORDERS, "orders", 1, partition(0, OptionalInt.empty(), ALL, 0, 0)));
        TopSnapshot smaller = Snapshots.of(topic(ORDERS, "orders", 1));

        for (TopSnapshot before : List.of(recreated, truncated, silent, smaller)) {
            assertThat(TopView.of(Optional.of(before), now).recordsPerSecond()).isEmpty();
        }
        assertThat(TopView.of(Optional.empty(), now).recordsPerSecond()).isEmpty();
    }

    @Test
    void sortsByTheChosenColumn() {
        TopView view = twoTopics();

        assertThat(names(view, TopViewOptions.of(Sort.PROBLEMS, false, "")))
                .containsExactly("orders-1", "orders-0", "clicks-0");
        assertThat(names(view, TopViewOptions.of(Sort.RATE, false, "")))
                .containsExactly("clicks-0", "orders-0", "orders-1");
        assertThat(names(view, TopViewOptions.of(Sort.LAG, false, "")))
                .containsExactly("orders-0", "clicks-0", "orders-1");
        assertThat(names(view, TopViewOptions.of(Sort.NAME, false, "ord")))
                .containsExactly("orders-0", "orders-1");
        assertThat(names(view, TopViewOptions.of(Sort.PROBLEMS, true, "")))
                .containsExactly("orders", "clicks");
    }

    @Test
    void showsTheWholeSummaryOfAProblem() {
        TopSnapshot now =
                new TopSnapshot(
                        Snapshots.of().cluster(),
                        List.of(new HealthProblem("1 queue is held up: mail", "start a worker")),
                        List.of());

        List<TerminalLine> lines =
                TopScreenLayout.lines(
                        TopView.of(Optional.empty(), now),
                        TopViewOptions.of(Sort.NAME, false, ""),
                        TerminalSize.UNLIMITED);

        assertThat(texts(lines)).startsWith("not healthy: 1 queue is held up: mail");
    }

    @Test
    void showsHealthBrokersAndPartitions() {
        List<TerminalLine> lines =
                TopScreenLayout.lines(
                        twoTopics(),
                        TopViewOptions.of(Sort.PROBLEMS, false, ""),
                        TerminalSize.UNLIMITED);

        assertThat(texts(lines))
                .containsExactly(
                        "not healthy: broker 2 is fenced",
                        "records/s in: 1550; controllers 0,1,2, active 1; brokers 3, topics 2, partitions 3",
                        "",
                        "BROKER  STATE   LEADERS  REPLICAS  RECORDS/S  ADDRESS     NOTES",
                        "     0  active        1         3       1500  host0:9650  -",
                        "     1  active        1         3         50  host1:9650  -",
                        "     2  fenced        0         3          -  host2:9650  -",
                        "",
                        "PARTITION  LEADER  REPLICAS  ISR    RECORDS/S  REPLICA LAG  LOG MB  NOTES",
                        "orders-1        -  0,1,2     -              -            -       -  no leader",
                        "orders-0        1  0,1,2     0,1           50           40       0  -",
                        "clicks-0        0  0,1,2     0,1,2       1500            9       4  -");
        assertThat(lines)
                .extracting(TerminalLine::style)
                .endsWith(
                        TerminalLine.Style.HEADING,
                        TerminalLine.Style.BAD,
                        TerminalLine.Style.WARNING,
                        TerminalLine.Style.PLAIN);
    }

    @Test
    void showsTopics() {
        assertThat(
                        texts(
                                TopScreenLayout.lines(
                                        twoTopics(),
                                        TopViewOptions.of(Sort.RATE, true, ""),
                                        TerminalSize.UNLIMITED)))
                .endsWith(
                        "the sums lack partitions that did not answer: orders-1",
                        "TOPIC   PARTITIONS  NO LEADER  REPLICAS NOT IN SYNC  RECORDS/S  REPLICA LAG  LOG MB",
                        "clicks           1          0                     0       1500            9       4",
                        "orders           2          1                     4         50           40       0");
    }

    @Test
    void showsTheSumOfRemoteBytesAndTheLongestUploadLag() {
        TopView view =
                TopView.of(
                        Optional.empty(),
                        Snapshots.of(
                                topic(
                                        ORDERS,
                                        "orders",
                                        1,
                                        Snapshots.tiered(
                                                partition(0, ZERO, ALL, 0, 0),
                                                5_000_000,
                                                Duration.ofSeconds(40)),
                                        Snapshots.tiered(
                                                partition(1, ONE, ALL, 0, 0),
                                                2_000_000,
                                                Duration.ofSeconds(3)))));

        assertThat(
                        String.join(
                                "\n",
                                texts(
                                        TopScreenLayout.lines(
                                                view,
                                                TopViewOptions.of(Sort.NAME, true, ""),
                                                TerminalSize.UNLIMITED))))
                .containsPattern("REMOTE MB +UPLOAD LAG\norders .* 7 +40.0s$");
        assertThat(
                        String.join(
                                "\n",
                                texts(
                                        TopScreenLayout.lines(
                                                view,
                                                TopViewOptions.of(Sort.NAME, false, ""),
                                                TerminalSize.UNLIMITED))))
                .containsPattern("orders-0 .* 5 +40.0s +-\norders-1 .* 2 +3.0s +-");
    }

    @Test
    void fitsAnyTerminal() {
        TopView view =
                TopView.of(
                        Optional.empty(),
                        Snapshots.of(
                                30,
                                topic(
                                        ORDERS,
                                        "orders",
                                        1,
                                        IntStream.range(0, 50)
                                                .mapToObj(n -> partition(n, ZERO, ALL, n, 0))
                                                .toArray(
                                                        io.taffrail.client.admin
                                                                                .PartitionDescription
                                                                        []
                                                                ::new))));
        TopViewOptions choice = TopViewOptions.of(Sort.NAME, false, "");
        for (int rows = 0; rows < 100; rows++) {
            List<TerminalLine> lines =
                    TopScreenLayout.lines(view, choice, new TerminalSize(rows, 33));
            assertThat(lines).hasSizeLessThanOrEqualTo(rows);
            assertThat(lines).allMatch(line -> line.text().length() <= 33);
        }
        assertThat(texts(TopScreenLayout.lines(view, choice, new TerminalSize(24, 80))))
                .hasSize(24)
                .contains("and 22 more brokers", "and 42 more")
                .anyMatch(line -> line.startsWith("     2  fenced"));
    }

    @Test
    void oldViewDoesNotClaimToBeHealthy() {
        TopViewOptions choice = TopViewOptions.of(Sort.NAME, false, "");
        TerminalSize size = new TerminalSize(20, 90);

        assertThat(texts(TopScreenLayout.live(Optional.empty(), Optional.empty(), choice, size)))
                .hasSize(20)
                .startsWith("connecting", "");
        assertThat(
                        texts(
                                TopScreenLayout.live(
                                        Optional.of(twoTopics()),
                                        Optional.of("no answer for 9 s"),
                                        choice,
                                        size)))
                .hasSize(20)
                .startsWith(
                        "no answer for 9 s",
                        "records/s in: 1550; controllers 0,1,2, active 1; brokers 3, topics 2, partitions 3")
                .endsWith("", "q quit  s sort by: name  t topics  / filter  p pause")
                .noneMatch(line -> line.contains("healthy"));
    }

    @Test
    void asksALargeClusterLessOften() {
        Duration interval = Duration.ofSeconds(2);

        assertThat(LiveView.pauseAfter(Duration.ofMillis(90), interval)).isEqualTo(interval);
        assertThat(LiveView.pauseAfter(Duration.ofSeconds(1), interval)).hasSeconds(3);
        assertThat(LiveView.pauseAfter(Duration.ofSeconds(9), interval)).hasSeconds(5);
    }

    @Test
    void keysChangeTheChoice() {
        TopViewOptions choice = TopViewOptions.of(Sort.PROBLEMS, false, "");

        assertThat(choice.press("s").sort()).isEqualTo(Sort.RATE);
        assertThat(choice.press("sssss")).isEqualTo(choice);
        assertThat(choice.press("t").byTopic()).isTrue();
        assertThat(choice.press("p").paused()).isTrue();
        assertThat(choice.press("q").ended()).isTrue();
        assertThat(choice.press("\033[A")).isEqualTo(choice);
        assertThat(choice.press("/sq\177q").filter()).isEqualTo("sq");
        assertThat(choice.press("/sq\nq"))
                .isEqualTo(TopViewOptions.of(Sort.PROBLEMS, false, "sq").quit());
        assertThat(choice.press("/sq").press("\033")).isEqualTo(choice);
    }

    @Test
    void linesHaveNoControlCharacters() {
        assertThat(TerminalLine.plain("a\033[2Jb\nc\u009b").text())
                .isEqualTo("a\\u001b[2Jb\\nc\\u009b");
    }
}
