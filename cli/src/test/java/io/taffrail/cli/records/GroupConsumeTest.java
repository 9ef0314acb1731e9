// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import io.taffrail.cli.fake.FakeAdminCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what {@code consume --group} commits when it ends. */
@Timeout(60)
class GroupConsumeTest {
    private final FakeAdminCluster cluster = new FakeAdminCluster();

    @BeforeEach
    void createTopic() {
        cluster.createTopic("t", 2);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void produce(String lines) {
        Cli.run(
                lines.getBytes(UTF_8),
                "produce",
                "t",
                "--partition",
                0,
                "--bootstrap",
                cluster.bootstrap());
    }

    private Object[] consume(Object... options) {
        return Stream.concat(
                        Stream.of(
                                "consume", "t", "--group", "g", "--bootstrap", cluster.bootstrap()),
                        Stream.of(options))
                .toArray();
    }

    private long committed() {
        return cluster.logs().groups().committed("t", 0);
    }

    @Test
    void eachRunUntilTheEndPrintsWhatIsNew() {
        assertThat(Cli.run(consume("--until-end")).exitCode()).isZero();
        produce("a\nb\nc\n");

        assertThat(Cli.run(consume("--until-end", "--max-records", 1)).lines())
                .containsExactly("a");
        assertThat(committed()).isEqualTo(1);
        assertThat(Cli.run(consume("--until-end")).lines()).containsExactly("b", "c");
        assertThat(committed()).isEqualTo(3);
        Cli.Result idle = Cli.run(consume("--until-end"));
        assertThat(idle.out() + idle.err()).isEmpty();
    }

    @Test
    void warnsOfCommittedRecordsWhenTheReaderOfAPipeLeaves() {
        produce("x\n".repeat(1500));
        OutputStream pipe =
                new OutputStream() {
                    private int bytes;

                    @Override
                    public void write(int b) throws IOException {
                        write(new byte[1], 0, 1);
                    }

                    @Override
                    public void write(byte[] data, int at, int length) throws IOException {
                        bytes += length;
                        if (bytes > 2400) {
                            throw new IOException("Broken pipe");
                        }
                    }
                };

        Cli.Result result = Cli.runInto(pipe, new byte[0], consume());

        assertThat(result.exitCode()).isZero();
        assertThat(committed()).isBetween(1L, 1200L);
        assertThat(result.err())
                .contains(
                        "committed " + committed() + " records",
                        "skips",
                        "t-0 at offset 0",
                        "--max-records");
    }

    @Test
    void commitsPartitionsWithTheSameNumberInSeveralTopics() {
        cluster.createTopic("u", 1);
        produce("a\nb\n");
        Cli.run("produce", "u", "--message", "c", "--bootstrap", cluster.bootstrap());

        assertThat(Cli.run(consume("u", "--until-end")).lines())
                .containsExactlyInAnyOrder("a", "b", "c");
        assertThat(committed()).isEqualTo(2);
        assertThat(cluster.logs().groups().committed("u", 0)).isEqualTo(1);
    }
}
