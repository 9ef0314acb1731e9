// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.api.v1.ListGroupsResponse;
import io.taffrail.cli.fake.FakeAdminCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class CompletionTest {
    private static final List<String> GROUPS =
            List.of("g $(touch made)", "g`touch made`;*", "g'\"\\!:ä", "g\nb");

    @TempDir private Path folder;

    private static final class Groups extends GroupServiceGrpc.GroupServiceImplBase {
        @Override
        public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> out) {
            ListGroupsResponse.Builder all = ListGroupsResponse.newBuilder();
            GROUPS.forEach(name -> all.addGroups(GroupSummary.newBuilder().setGroupId(name)));
            out.onNext(all.build());
            out.onCompleted();
        }
    }

    /** Returns the answer to the script. The variable must lose against an address in the line. */
    private static Cli.Result ask(String line) {
        Cli.Result result =
                Cli.runWith(
                        Map.of("TAFFRAIL_BOOTSTRAP", "no-port"), "completion", "--line=" + line);
        assertThat(result.exitCode()).isZero();
        assertThat(result.err()).isEmpty();
        return result;
    }

    @Test
    void bashAndZshGetTheSameScriptAndOtherShellsAnError() {
        assertThat(Cli.run("completion", "bash").out())
                .isEqualTo(Cli.run("completion", "zsh").out())
                .isEqualTo(Cli.run("completion").out());
        assertThat(Cli.run("completion", "fish").exitCode()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    `consume `                 | orders other
                    consume -n 5 other or      | ders
                    topic describe 'or         | ders
                    group reset g --topic o    | rders ther
                    queue create q --topic=ot  | her
                    topic create o             | ``
                    produce orders o           | ``
                    consume orders --from o    | ``
                    log append d --topic o     | ``
                    tpoic o                    | ``
                    """)
    void offersTheRestOfATopicWhereOneFits(String line, String rests) {
        try (FakeAdminCluster cluster = new FakeAdminCluster()) {
            cluster.createTopic("orders", 1);
            cluster.createTopic("other", 1);

            Cli.Result answer = ask("taffrail -b " + cluster.bootstrap() + " " + line);

            assertThat(String.join(" ", answer.lines())).isEqualTo(rests);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "group reset g --to e, earliest",
        "queue reset q --to l, latest",
        "consume t --from e, earliest",
        "topic create t --config retention.m, retention.ms=",
        "topic alter t -c cleanup, cleanup.policy=",
        "topic alter t --unset cleanup, cleanup.policy"
    })
    void bashCompletesPositionsAndSettings(String line, String completed) throws Exception {
        Files.write(folder.resolve("script"), Cli.run("completion", "bash").output());
        String pressTab =
                """
                source ./script
                compopt() { :; }
                COMP_LINE="taffrail $0" COMP_POINT=${#COMP_LINE}
                COMP_WORDS=($COMP_LINE) COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                _taffrail_with_names false "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
                echo "${COMPREPLY[@]}"
                """;
        Process bash =
                new ProcessBuilder("bash", "-c", pressTab, line)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .start();

        assertThat(new String(bash.getInputStream().readAllBytes(), UTF_8))
                .isEqualTo(completed + "\n");
    }

    @Test
    void saysNothingWithoutAnAnswerOrAnAddress() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(
                            ask("taffrail --bootstrap=127.0.0.1:"
                                            + mute.getLocalPort()
                                            + " consume ")
                                    .out())
                    .isEmpty();
        }
        assertThat(ask("taffrail consume ").out()).isEmpty();
    }

    @Test
    void bashReadsEachOfferedNameAsText() throws Exception {
        Server server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new Groups())
                        .build()
                        .start();
        try {
            String line = "taffrail -b 127.0.0.1:" + server.getPort() + " group describe g";
            Files.write(folder.resolve("answer"), ask(line).output());
            assertThat(ask(line + "\\").lines()).hasSize(3).contains("`touch\\ made\\`\\;\\*");
            assertThat(ask(line + "\"").out()).isEmpty();
        } finally {
            server.shutdownNow();
        }
        Files.write(folder.resolve("script"), Cli.run("completion", "bash").output());
        String pressTabAndEnter =
                """
                source ./script
                taffrail() { cat answer; }
                compopt() { :; } # works only at a terminal
                COMP_LINE='taffrail group describe g' COMP_POINT=25 COMP_CWORD=3
                COMP_WORDS=(taffrail group describe g)
                _taffrail_with_names taffrail g describe
                for word in "${COMPREPLY[@]}"; do eval "printf '%s\\n' $word"; done
                """;

        Process bash =
                new ProcessBuilder("bash", "-c", pressTabAndEnter)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .start();

        assertThat(new String(bash.getInputStream().readAllBytes(), UTF_8).lines())
                .containsExactlyInAnyOrderElementsOf(GROUPS.subList(0, 3));
        assertThat(bash.waitFor()).isZero();
        assertThat(folder.resolve("made")).doesNotExist();
    }
}
