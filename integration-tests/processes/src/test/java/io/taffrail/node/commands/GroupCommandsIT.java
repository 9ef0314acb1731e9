// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.GroupConsumer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands for groups as scripts use them. */
@ExtendWith(SharedNode.class)
@Timeout(120)
@Tag("processes")
class GroupCommandsIT {
    private NodeProcess node;
    private Taffrail taffrail;

    @BeforeEach
    void connect(NodeProcess shared, @TempDir Path folder) {
        node = shared;
        taffrail = new Taffrail(folder, node.api());
    }

    private String run(String command) throws IOException {
        return taffrail.runHere(command.split(" ", -1)).requireDone().out();
    }

    @Test
    void describeNamesATopicThatDoesNotExist() throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                GroupConsumer member = client.newGroupConsumer("misspelt", List.of("ordres"))) {
            while (member.memberId().isEmpty()) {
                assertThat(member.poll(Duration.ofMillis(20))).isEmpty();
            }

            assertThat(run("group describe misspelt"))
                    .contains("topics that do not exist: ordres\n");
            assertThat(run("group describe misspelt -o json"))
                    .contains("\"missingTopics\":[\"ordres\"]");
        }
    }

    @Test
    void nameThatNoNewGroupMayHaveIsAUsageError() throws IOException {
        run("topic create ill-named --partitions 1");

        assertThat(taffrail.runHere("consume", "ill-named", "--group", "a\nb").exitCode())
                .isEqualTo(2);
        assertThat(
                        taffrail.runHere(
                                        "group",
                                        "reset",
                                        "a\nb",
                                        "--topic",
                                        "ill-named",
                                        "--to",
                                        "0")
                                .exitCode())
                .isEqualTo(2);
    }

    @Test
    void newGroupStartsAtAnOffsetAndPassesDeletedRecords() throws IOException {
        run("topic create nightly --partitions 1");
        run("produce nightly --message a --message b");
        assertThat(run("group reset nightly --topic nightly --to 1"))
                .containsPattern("nightly +0 +0 +1\n");
        assertThat(run("consume nightly --group nightly --until-end")).isEqualTo("b\n");

        run("produce nightly --message c");
        assertThat(refusal("topic trim nightly --before latest"))
                .contains(
                        "lose up to 3 records", "group 'nightly' would miss up to 1 unread record");
        assertThat(refusal("topic trim nightly --before 2")).doesNotContain("group");
        assertThat(refusal("topic alter nightly --config retention.bytes=0"))
                .contains("group 'nightly' would miss up to 1 unread record");
        assertThat(refusal("topic delete nightly"))
                .contains("group 'nightly' would lose its offsets and up to 1 unread record");
        assertThat(refusal("group delete nightly")).contains("lose its offsets in 'nightly'");
        run("topic trim nightly --before latest --yes");

        assertThat(run("group describe nightly")).containsPattern("nightly +0 +\\d +0 ");
        assertThat(warnings("group describe nightly"))
                .contains("deleted offsets 2 to 2 of nightly-0 before group nightly read them");
        assertThat(run("consume nightly --group nightly --until-end")).isEmpty();
    }

    @Test
    void resetToATimeSkipsNothingWhereTheGroupHasAPosition() throws Exception {
        run("topic create lagging --partitions 2");
        run("group reset lagging --topic lagging --to earliest");
        run("topic alter lagging --partitions 3");
        for (int partition = 0; partition < 3; partition++) {
            run("produce lagging --message a --message b --partition " + partition);
        }
        run("group reset lagging --topic lagging --partition 1 --to 1");
        long sentMs = System.currentTimeMillis();
        Deadline.await("all records are older", () -> System.currentTimeMillis() > sentMs + 1);

        for (String time : List.of("--to 1ms", "--by 1ms --topic lagging")) {
            assertThat(failure("group reset lagging " + time))
                    .contains("has not reached that time", "reset it to latest");
        }
        assertThat(failure("group reset lagging --to @2100-01-01")).contains("in the future");

        run("produce lagging --message c --partition 1");
        run("group reset lagging --topic lagging --partition 1 --to 3");
        String between = "--to @" + Instant.ofEpochMilli(sentMs + 1);
        assertThat(run("group reset lagging " + between))
                .containsPattern("lagging +0 +0 +0\nlagging +1 +3 +2\nlagging +2 +0 +0\n");
        assertThat(run("group reset lagging --by 1h")).containsPattern("lagging +1 +2 +0\n");

        run("group reset partly --topic lagging --partition 1 --to 3");
        assertThat(failure("group reset partly " + between))
                .contains("no offset in partition 0 of topic lagging", "on their own");
        assertThat(run("group reset partly --dry-run --to 1h"))
                .containsPattern("lagging +1 +3 +0\n");
        run("group reset partly --topic lagging --partition 0 " + between);
        run("group reset partly --topic lagging --partition 2 --to earliest");
        assertThat(run("group reset partly " + between))
                .containsPattern("lagging +0 +2 +2\nlagging +1 +3 +2\nlagging +2 +0 +0\n");
        assertThat(run("group reset unborn --topic lagging --to 1ms"))
                .containsPattern("lagging +0 +0 +2\n");
    }

    @Test
    void resetSaysWhenItCreatesTheGroup() throws IOException {
        run("topic create bills --partitions 1");
        String reset = "group reset biling --topic bills --to 0";

        assertThat(warnings(reset + " --dry-run"))
                .contains("no group biling, so this would create");
        assertThat(warnings(reset)).contains("no group biling, so this has created it");
        assertThat(warnings(reset)).isEmpty();
        assertThat(warnings("group describe biling")).isEmpty();
    }

    private String failure(String command) throws IOException {
        Taffrail.Outcome outcome = taffrail.runHere(command.split(" ", -1));
        assertThat(outcome.exitCode()).isNotZero();
        return outcome.err();
    }

    private String refusal(String command) throws IOException {
        Taffrail.Outcome outcome = taffrail.runHere(command.split(" ", -1));
        assertThat(outcome.exitCode()).isOne();
        assertThat(outcome.err()).contains("give --yes");
        return outcome.err();
    }

    private String warnings(String command) throws IOException {
        return taffrail.runHere(command.split(" ", -1)).requireDone().err();
    }

    @Test
    void untilEndWaitsForThePartitionOfAnotherMember() throws Exception {
        run("topic create held --partitions 1");
        run("produce held --message a");
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                GroupConsumer owner = client.newGroupConsumer("held", List.of("held"))) {
            assertThat(owner.poll(Duration.ofSeconds(60))).hasSize(1);
            FutureTask<String> command =
                    new FutureTask<>(() -> run("consume held --group held --until-end"));
            new Thread(command).start();
            try {
                Deadline.await(
                        "the command has joined",
                        () ->
                                TaffrailClient.await(client.admin().describeGroup("held"))
                                                .members()
                                                .size()
                                        == 2);
                assertThat(command).isNotDone();

                owner.commit();

                assertThat(command.get()).isEmpty();
            } finally {
                command.cancel(true);
            }
        }
    }

    @Test
    void lagAndResetCoverNewPartitionsUntilThePositionsAreDeleted() throws IOException {
        run("topic create regrown --partitions 1");
        run("group reset regrown --topic regrown --to latest");
        run("topic alter regrown --partitions 2");
        run("produce regrown --partition 1 --message a --message b");

        assertThat(run("group describe regrown")).containsPattern("regrown +1 +- +2 ");
        assertThat(run("group list --lag --prefix regrown -o json"))
                .contains("\"lagRecords\":\"2\"");
        assertThat(run("group reset regrown --to latest")).containsPattern("regrown +1 +0 +2\n");
        assertThat(taffrail.runHere("group", "delete", "regrown", "--topic", "").exitCode())
                .isEqualTo(2);
        assertThat(run("group delete regrown --topic regrown --yes -o json"))
                .contains("\"topic\":\"regrown\"");
        assertThat(run("group describe regrown")).doesNotContain("\nregrown");
        assertThat(taffrail.runHere("group", "delete", "regrown", "--topic", "regrown").err())
                .contains("has no positions in topic 'regrown'");
    }
}
