// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.fake.FakeAdminCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the question before a topic with records gets more partitions. */
class ConfirmationPromptTest {
    private static final String GROW = "topic alter t --config segment.ms=12345 --partitions 3";
    private static final String WARNING = "has records";
    private static final String QUESTION = "[y/N]";

    private final FakeAdminCluster cluster = new FakeAdminCluster();

    @BeforeEach
    void start() {
        cluster.createTopic("t", 2);
        assertThat(Cli.run("a\n".getBytes(UTF_8), (Object[]) words("produce t")).exitCode())
                .isZero();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private String[] words(String command) {
        return ("--bootstrap " + cluster.bootstrap() + " " + command).split(" ", -1);
    }

    private int partitions() {
        return cluster.logs().topic("t").orElseThrow().partitions().size();
    }

    @Test
    void alterChangesNothingUntilThePersonAgrees() {
        for (String answer : new String[] {"", "\n", "no\n"}) {
            Cli.Result refused = Cli.runTyped(answer, words(GROW));
            assertThat(refused.exitCode()).isOne();
            assertThat(refused.err()).contains(WARNING, QUESTION);
        }
        assertThat(partitions()).isEqualTo(2);
        assertThat(Cli.run((Object[]) words("topic describe t")).out()).doesNotContain("12345");
        assertThat(Cli.runTyped("y\n", words(GROW)).exitCode()).isZero();
        assertThat(partitions()).isEqualTo(3);
    }

    @Test
    void aScriptMustAgreeWithAnOption() {
        Cli.Result result = Cli.run((Object[]) words(GROW));
        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains(WARNING, "--yes");
        assertThat(partitions()).isEqualTo(2);
        assertThat(Cli.run((Object[]) words(GROW + " --yes")).exitCode()).isZero();
        assertThat(partitions()).isEqualTo(3);
    }

    @Test
    void aTopicWithoutRecordsGrowsWithoutAQuestion() {
        cluster.createTopic("empty", 2);
        assertThat(Cli.runTyped("", words(GROW.replace(" t ", " empty "))).exitCode()).isZero();
    }

    @Test
    void applyAsksUnlessItIsADryRun(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("t.yaml"), "topics: {t: {partitions: 3}}");
        assertThat(Cli.runTyped("", words("apply --dry-run " + file)).err())
                .contains(WARNING)
                .doesNotContain(QUESTION);
        assertThat(Cli.runTyped("n\n", words("apply " + file)).exitCode()).isOne();
        assertThat(partitions()).isEqualTo(2);
        assertThat(Cli.runTyped("yes\n", words("apply " + file)).exitCode()).isZero();
        assertThat(partitions()).isEqualTo(3);
    }
}
