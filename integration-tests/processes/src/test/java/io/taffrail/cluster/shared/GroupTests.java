// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.Operator;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.workload.Deadline;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests consumer groups with the command line. */
interface GroupTests {
    FaultyCluster cluster();

    /** Returns a folder for temporary files. */
    Path folder();

    private Operator operator() {
        return cluster().operator();
    }

    private void produce(int from, int to) throws Exception {
        Path file = folder().resolve("shared-" + from);
        Files.write(file, lines(from, to));
        for (int partition = 0; partition < 3; partition++) {
            operator().done("produce", "shared", file, "--partition", partition);
        }
    }

    private static List<String> lines(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    /**
     * One member reads a topic, a second one takes its share of new records, and the first reads on
     * when the second has left and after a reset.
     */
    @Test
    default void commandsShareATopicInAGroup() throws Exception {
        cluster().createTopic("shared", 0);
        produce(0, 10);
        Operator.Command first =
                operator().start("consume", "shared", "--group", "readers", "--max-records", 70);
        awaitLines(first, 30);
        Operator.Command second =
                operator().start("consume", "shared", "--group", "readers", "--max-records", 5);
        Deadline.await(
                "both are members",
                () -> operator().done("group", "list").out().matches("(?s).*readers +stable +2.*"));
        assertThat(operator().run("group", "delete", "readers", "--yes").err())
                .contains("has 2 members");

        produce(10, 20);
        assertThat(second.requireDone().out().lines()).hasSize(5);
        awaitLines(first, 55);

        Operator.Command plan =
                operator().done("group", "reset", "readers", "--to", 15, "--dry-run");
        assertThat(plan.out()).contains(" 15\n");
        operator().done("group", "reset", "readers", "--to", 15);
        assertThat(first.requireDone().out().lines()).hasSize(70);
        assertThat(operator().done("group", "describe", "readers").out())
                .contains("readers: empty, 0 members");
        operator().done("group", "delete", "readers", "--yes");
    }

    private static void awaitLines(Operator.Command command, long count) throws Exception {
        Deadline.require(
                count + " records are printed", () -> command.out().lines().count() == count);
    }
}
