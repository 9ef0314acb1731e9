// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.JavaCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code taffrail test-node} as the fixtures of the client packages do. */
@Tag("processes")
@Timeout(180)
class TestNodeCommandIT {
    @TempDir private Path temporary;
    private Process process;

    private void start(String setting) throws IOException {
        List<String> command =
                new ArrayList<>(
                        JavaCommand.ofTheseClasses(
                                JavaCommand.shortLived("-Djava.io.tmpdir=" + temporary)));
        command.addAll(List.of("io.taffrail.cli.Main", "test-node", "--set", setting));
        ProcessBuilder program = new ProcessBuilder(command);
        program.environment().put("TAFFRAIL_NODE_ID", "of another node");
        process = program.start();
    }

    @AfterEach
    void stop() {
        process.destroyForcibly().onExit().join();
    }

    @Test
    void theNodeServesUntilStdinEndsAndLeavesNothingBehind() throws Exception {
        start("default.partitions=3");

        String line = process.inputReader(UTF_8).readLine();
        try (TaffrailClient client =
                TaffrailClient.connect(
                        new ObjectMapper().readTree(line).get("bootstrap").asText())) {
            client.admin().createTopic(NewTopic.named("orders")).join();
            assertThat(client.newProducer().partitionCount("orders")).isEqualTo(3);
        }
        process.getOutputStream().close();

        assertThat(process.getErrorStream()).asString(UTF_8).doesNotContain("INFO");
        assertThat(process.waitFor()).isZero();
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void theCommandNamesAWrongSetting() throws Exception {
        start("default.partition=3");

        assertThat(process.getErrorStream()).asString(UTF_8).contains("default.partitions");
        assertThat(process.waitFor()).isEqualTo(2);
        assertThat(temporary).isEmptyDirectory();
    }
}
