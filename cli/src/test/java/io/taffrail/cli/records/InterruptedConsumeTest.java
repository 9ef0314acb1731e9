// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import io.taffrail.cli.fake.FakeAdminCluster;
import io.taffrail.testsupport.fake.FakeGroups;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the program as a process that is ended by a signal or by the reader of its output. */
@Tag("processes")
class InterruptedConsumeTest {
    private static final int ENDED_BY_SIGTERM = 143;

    @Test
    void whatIsReadIsOutAtOnceAndASignalEndsItInOrder() throws Exception {
        try (FakeAdminCluster cluster = new FakeAdminCluster()) {
            cluster.createTopic("one", 1);
            Cli.Result produced =
                    Cli.run(
                            "a\nb\n".getBytes(UTF_8),
                            "produce",
                            "one",
                            "--bootstrap",
                            cluster.bootstrap());
            assertThat(produced.exitCode()).as(produced.err()).isZero();
            Process consume = start(cluster);
            try (BufferedReader lines =
                    new BufferedReader(new InputStreamReader(consume.getInputStream(), UTF_8))) {
                assertThat(lines.readLine()).isEqualTo("a");
                assertThat(lines.readLine()).isEqualTo("b");

                consume.toHandle().destroy();

                assertThat(lines.readLine()).isNull();
                requireInTime(consume.waitFor(60, TimeUnit.SECONDS), "the process ends");
                assertThat(consume.exitValue()).isEqualTo(ENDED_BY_SIGTERM);
            } finally {
                consume.destroyForcibly();
            }
        }
    }

    @Test
    void endsWhenTheReaderOfAPipeHasLeftAlsoWhileItWaitsForMore() throws Exception {
        try (FakeAdminCluster cluster = new FakeAdminCluster()) {
            cluster.createTopic("one", 1);
            Cli.run("produce", "one", "--message", "a", "--bootstrap", cluster.bootstrap());
            Process consume = start(cluster);
            try (BufferedReader lines =
                    new BufferedReader(new InputStreamReader(consume.getInputStream(), UTF_8))) {
                assertThat(lines.readLine()).isEqualTo("a");
                consume.getInputStream().close();

                requireInTime(consume.waitFor(60, TimeUnit.SECONDS), "the process ends");
                assertThat(consume.exitValue()).isZero();
            } finally {
                consume.destroyForcibly();
            }
        }
    }

    @Timeout(120)
    @Test
    void memberLeavesItsGroupBeforeASignalEndsTheProcess() throws Exception {
        try (FakeAdminCluster cluster = new FakeAdminCluster()) {
            cluster.createTopic("one", 1);
            FakeGroups groups = cluster.logs().groups();
            Process consume = start(cluster, "--group", "g");
            try {
                Cli.run("produce", "one", "--message", "a", "--bootstrap", cluster.bootstrap());
                while (groups.committed("one", 0) < 1) {
                    assertThat(consume.waitFor(20, TimeUnit.MILLISECONDS)).isFalse();
                }
                synchronized (groups) { // delays the coordinator's answer
                    consume.toHandle().destroy();
                    assertThat(consume.waitFor(1, TimeUnit.SECONDS))
                            .as("ended without the answer")
                            .isFalse();
                }
                requireInTime(consume.waitFor(60, TimeUnit.SECONDS), "the process ends");
                assertThat(groups.members()).isEmpty();
            } finally {
                consume.destroyForcibly();
            }
        }
    }

    private static Process start(FakeAdminCluster cluster, String... options) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        // Otherwise logback reports the several configuration files in the tests'
                        // class path.
                        "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener",
                        "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", // as bin/taffrail does
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.taffrail.cli.Main",
                        "consume",
                        "one",
                        "--bootstrap",
                        cluster.bootstrap());
        builder.command().addAll(List.of(options));
        return builder.redirectErrorStream(true).start();
    }
}
