// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Writer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.TaffrailClient;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.StubTransactions;
import io.taffrail.node.Taffrail;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands and metrics with which operators find and end transactions. */
@ExtendWith(SharedNode.class)
@Timeout(120)
class TransactionCommandsIT {
    private NodeProcess node;
    private NodeChannel channel;
    private Taffrail taffrail;

    @BeforeEach
    void connect(NodeProcess shared, @TempDir Path folder) {
        node = shared;
        channel = NodeChannel.to(node);
        taffrail = new Taffrail(folder, node.api());
    }

    @AfterEach
    void disconnect() {
        channel.close();
    }

    private String run(String command) throws IOException {
        return taffrail.runHere(command.split(" ", -1)).requireDone().out();
    }

    /**
     * Creates a topic that holds one record of an open transaction, in a group of the same name.
     */
    private Writer begin(String topic, String writerName) {
        channel.createTopic(topic, 1);
        return channel.beginTransaction(topic, writerName, topic);
    }

    @Test
    void operatorFindsAndAbortsATransaction() throws Exception {
        String id = WriterIds.format(begin("undecided", "night shift é").getProducerId());
        run("produce undecided --message later");

        assertThat(run("transaction list"))
                .containsPattern(id + " +undecided +0 +undecided +0 +0 +1 +\\d");
        assertThat(run("transaction list --group another")).hasLineCount(1);
        assertThat(run("transaction list --group undecided -o json"))
                .hasLineCount(1)
                .startsWith("{\"writerId\":\"" + id + "\"")
                .contains("\"groupId\":\"undecided\"", "\"number\":0", "\"recordCount\":\"1\"");
        assertThat(run("transaction describe")).containsPattern(id + " .* undecided");
        assertThat(run("transaction describe undecided"))
                .containsPattern(id + " +night shift é +- +open +- +0 +0 +2m ");
        assertThat(node.metric("taffrail_transactions_open ")).isGreaterThanOrEqualTo(1);
        assertThat(node.metric("taffrail_transaction_oldest_age_seconds ")).isPositive();
        FutureTask<String> export =
                new FutureTask<>(() -> run("consume undecided --from earliest --until-end"));
        new Thread(export, "export").start();

        assertThat(taffrail.runHere("transaction", "abort", id, "--group", "another").err())
                .contains("cannot close writer " + id);
        assertThat(export).isNotDone();
        assertThat(run("transaction abort " + id + " --group undecided -o json"))
                .isEqualTo("{\"writerId\":\"" + id + "\",\"committedCount\":0}\n");

        Deadline.await("the transaction has ended", () -> !run("transaction list").contains(id));
        assertThat(run("transaction describe undecided -o json"))
                .contains("\"name\":\"night shift é\"", "\"closedCause\":\"OPERATOR\"");
        assertThat(export.get()).isEqualTo("later\n");
        assertThat(run("consume undecided --group undecided --until-end")).isEqualTo("later\n");
    }

    @Test
    void aGroupReachesItsEndWhileAnotherMemberStaysBeforeMarkers() throws Exception {
        channel.createTopic("marked", 1);
        StubTransactions log = new StubTransactions(channel.channel(), "marked");
        log.commit(log.begin("committed"));
        log.abort(log.begin("aborted"));
        log.settle();
        GroupConsumerSettings manual = GroupConsumerSettings.defaults().withAutoCommit(false);
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                GroupConsumer owner =
                        client.newGroupConsumer("marked", List.of("marked"), manual)) {
            for (ConsumerRecord record : owner.poll(Duration.ofSeconds(60))) {
                TaffrailClient.await(owner.commitAsync(record));
            }
            FutureTask<String> command =
                    new FutureTask<>(() -> run("consume marked --group marked --until-end"));
            new Thread(command, "until-end").start();
            try {
                assertThat(command).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("");
                assertThat(owner.assignment()).hasSize(1);
            } finally {
                command.cancel(true);
            }
        }
    }

    @Test
    void forcedAbortEndsOnlyTheNamedTransaction() throws Exception {
        String id = WriterIds.format(begin("forced", "").getProducerId());
        String force =
                "transaction abort " + id + " --force --topic forced --partition 0 --number ";

        assertThat(taffrail.runHere((force + 1).split(" ", -1)).err()).contains("is not open");
        assertThat(run("transaction list --group forced")).contains(id);
        assertThat(run(force + "0 -o json"))
                .contains("\"number\":0,\"topic\":\"forced\",\"partition\":0");

        assertThat(run("transaction list --group forced -o json")).isEmpty();
        assertThat(run("consume forced --from earliest --until-end")).isEmpty();
    }
}
