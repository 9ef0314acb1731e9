// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.model.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Help.Ansi;

class MainTest {
    @Test
    void aCommandIsTheSameWithoutTheOthers() {
        String all = Cli.run("--help").out();
        List<String> names =
                all.substring(all.indexOf("Commands:"))
                        .lines()
                        .map(line -> line.replaceFirst("^  (\\S+) .*|.*", "$1"))
                        .filter(name -> !name.isEmpty())
                        .toList();
        assertThat(names).contains("quickstart", "topic", "version").hasSizeGreaterThan(10);
        var whole = Main.commandLine(Streams.ofProcess(), Map.of()).getSubcommands();
        for (String name : names) {
            assertThat(Cli.run(name, "--help").out())
                    .isEqualTo(whole.get(name).getUsageMessage(Ansi.OFF))
                    .contains("taffrail " + name);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--bootstrap a:1 ", "--stacktrace --profile=group "})
    void onlyTheNamedCommandIsDescribed(String options) {
        String[] args = (options + "topic list").split(" ", -1);

        var commands = Main.commandLine(Streams.ofProcess(), Map.of(), args).getSubcommands();

        assertThat(commands).containsOnlyKeys("topic");
        assertThat(commands.get("topic").getSubcommands()).containsOnlyKeys("list");
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandHelps(List<String> command) {
        Cli.Result help = Cli.run(Stream.concat(command.stream(), Stream.of("--help")).toArray());

        assertThat(help.exitCode()).isZero();
        assertThat(help.out())
                .startsWith(("Usage: taffrail " + String.join(" ", command)).strip())
                .contains("Exit codes: 0");
        assertThat(help.err()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"produce", "consume", "log append", "log cat"})
    void helpSaysThatOnlyATabHasAnEscapeInAKeySeparator(String command) {
        Cli.Result help = Cli.run(Stream.of((command + " --help").split(" ")).toArray());

        String text = help.out().replaceAll("\\s+", " ");
        assertThat(text.substring(text.indexOf("--key-separator=S"))).contains("\\t is a tab.");
    }

    static Stream<Arguments> commands() {
        return Stream.of(
                        List.of(),
                        List.of("log"),
                        List.of("log", "append"),
                        List.of("log", "cat"),
                        List.of("log", "dump"),
                        List.of("log", "verify"),
                        List.of("completion"),
                        List.of("version"),
                        List.of("quickstart"),
                        List.of("server"),
                        List.of("dev-cluster"),
                        List.of("test-node"),
                        List.of("console"),
                        List.of("produce"),
                        List.of("consume"),
                        List.of("topic"),
                        List.of("topic", "create"),
                        List.of("topic", "list"),
                        List.of("topic", "describe"),
                        List.of("topic", "alter"),
                        List.of("topic", "offsets"),
                        List.of("topic", "trim"),
                        List.of("topic", "delete"),
                        List.of("cluster"),
                        List.of("cluster", "describe"),
                        List.of("cluster", "health"),
                        List.of("cluster", "quorum"),
                        List.of("cluster", "watch"),
                        List.of("cluster", "reassign"),
                        List.of("cluster", "elect"),
                        List.of("cluster", "replace-disk"),
                        List.of("cluster", "add-controller"),
                        List.of("cluster", "remove-controller"),
                        List.of("cluster", "transfer-controller"),
                        List.of("broker"),
                        List.of("broker", "describe"),
                        List.of("broker", "decommission"),
                        List.of("broker", "unregister"),
                        List.of("top"),
                        List.of("bench"),
                        List.of("bench", "produce"),
                        List.of("bench", "consume"),
                        List.of("bench", "latency"))
                .map(Arguments::of);
    }

    @ParameterizedTest
    @MethodSource("wrongCalls")
    void whoCallsItWronglyIsTold(List<String> args, String message) {
        Cli.Result result = Cli.run(args.toArray());

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(message).contains("--help");
    }

    static Stream<Arguments> wrongCalls() {
        return Stream.of(
                Arguments.of(List.of(), "subcommand"),
                Arguments.of(List.of("log"), "subcommand"),
                Arguments.of(List.of("lgo"), "lgo"),
                Arguments.of(List.of("log", "append"), "DIR"),
                Arguments.of(List.of("log", "append", "d", "--compress", "zstd"), "--compress"),
                Arguments.of(List.of("log", "append", "d", "--compression", "brotli"), "brotli"),
                Arguments.of(List.of("log", "append", "d", "--batch-bytes", "x"), "--batch-bytes"),
                Arguments.of(List.of("log", "append", "d", "--batch-bytes", "0"), "--batch-bytes"),
                Arguments.of(List.of("log", "append", "d", "--flush", "never"), "never"),
                Arguments.of(
                        List.of("log", "append", "d", "--segment-bytes", "1"), "segment.bytes"),
                Arguments.of(List.of("log", "append", "d", "--topic", "a/b"), "a/b"),
                Arguments.of(List.of("log", "append", "d", "--partition", "-1"), "--partition"),
                Arguments.of(
                        List.of("log", "append", "d", "--key-separator", ""), "--key-separator"),
                Arguments.of(List.of("log", "cat", "d", "--format", "xml"), "xml"),
                Arguments.of(List.of("log", "cat", "d", "--from", "-1"), "negative"),
                Arguments.of(List.of("log", "dump", "d", "-o", "xml"), "xml"),
                Arguments.of(
                        List.of("log", "dump", "d", "--records", "--segments"),
                        "cannot be used together"),
                Arguments.of(List.of("log", "verify", "d", "--identity", "x"), "'x' is not"),
                Arguments.of(List.of("log", "verify"), "DIR"),
                Arguments.of(List.of("topic", "list", "--bootstrap", "localhost"), "has no port"),
                Arguments.of(List.of("topic", "list", "--bootstrap", "a:1,b"), "has no port"),
                Arguments.of(List.of("topic", "create", "a/b"), "a/b"),
                Arguments.of(List.of("topic", "create", "t", "--partitions", "0"), "--partitions"),
                Arguments.of(List.of("topic", "create", "t", "--config", "k"), "KEY=VALUE"),
                Arguments.of(List.of("topic", "alter", "t"), "nothing to change"),
                Arguments.of(
                        List.of("topic", "alter", "t", "--config", "k=v", "--unset", "k"), "both"),
                Arguments.of(List.of("topic", "trim", "t", "--partition", "0"), "--before"),
                Arguments.of(
                        List.of("topic", "trim", "t", "--partition", "0", "--before", "-1"),
                        "'-1' is not an offset"),
                Arguments.of(List.of("produce"), "TOPIC"),
                Arguments.of(
                        List.of("produce", "t", "f", "--message", "m"), "cannot be used together"),
                Arguments.of(
                        List.of("produce", "t", "--key", "k", "--key-separator", ":"),
                        "cannot be used together"),
                Arguments.of(List.of("produce", "t", "-key=abc"), "--key with two dashes"),
                Arguments.of(List.of("consume", "t", "-group", "g"), "--group with two dashes"),
                Arguments.of(List.of("produce", "t", "--header", "=v"), "NAME=VALUE"),
                Arguments.of(List.of("produce", "t", "--partition", "-1"), "--partition"),
                Arguments.of(List.of("produce", "t", "--acks", "some"), "some"),
                Arguments.of(List.of("consume", "t", "--from", "start"), "'start' is not earliest"),
                Arguments.of(List.of("consume", "t", "--from", "-2"), "--tail 2"),
                Arguments.of(List.of("consume", "t", "--to", "1h"), "There is no end time"),
                Arguments.of(List.of("consume", "t", "-f", "%k %s"), "'{key} {value}'"),
                Arguments.of(List.of("group", "lag"), "'taffrail group describe'?"),
                Arguments.of(List.of("consume", "t", "--from", "@noon"), "is not a time"),
                Arguments.of(
                        List.of("consume", "t", "--tail", "1", "--from", "2"),
                        "cannot be used together"),
                Arguments.of(List.of("consume", "t", "--format", "valeu"), "'valeu' is not one of"),
                Arguments.of(
                        List.of("consume", "t", "--format", "{valeu}"), "{valeu} is not one of"),
                Arguments.of(List.of("broker", "describe", "x"), "'x' is not"),
                Arguments.of(List.of("broker", "decommission"), "ID"),
                Arguments.of(
                        List.of("broker", "decommission", "1", "--cancel", "--throttle", "1"),
                        "cannot be used together"),
                Arguments.of(List.of("cluster", "reassign", "--partition", "0"), "--topic"),
                Arguments.of(List.of("cluster", "reassign", "--to", "1"), "--topic"),
                Arguments.of(
                        List.of("cluster", "reassign", "--balance", "--cancel"),
                        "cannot be used together"),
                Arguments.of(
                        List.of("cluster", "reassign", "--file", "f", "--topic", "t"),
                        "cannot be used together"),
                Arguments.of(List.of("cluster", "reassign", "--throttle", "5 Mbit"), "5 Mbit"),
                Arguments.of(List.of("cluster", "reassign", "--dry-run"), "--dry-run needs"),
                Arguments.of(List.of("cluster", "elect", "--unclean"), "--topic"),
                Arguments.of(List.of("cluster", "add-controller"), "NODE"),
                Arguments.of(List.of("cluster", "add-controller", "1", "--api", "a"), "no port"),
                Arguments.of(List.of("cluster", "add-controller", "1", "--raft", "a_b:1"), "a_b"),
                Arguments.of(List.of("dev-cluster"), "--data"),
                Arguments.of(List.of("dev-cluster", "--data", "d", "--nodes", "0"), "--nodes"),
                Arguments.of(List.of("dev-cluster", "--data", "d", "--set", "x"), "KEY=VALUE"),
                Arguments.of(List.of("bench", "produce", "--records", "0"), "at least one"),
                Arguments.of(List.of("bench", "produce", "--batch-bytes", "0"), "batchBytes"),
                Arguments.of(List.of("bench", "latency", "--record-bytes", "8"), "--record-bytes"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    tpoic list          | tpoic   | taffrail topic
                    topics list         | topics  | taffrail topic
                    consme t --group g  | consme  | taffrail consume
                    topic lst           | lst     | taffrail topic list
                    topic desc t        | desc    | taffrail topic describe
                    group rm g          | rm      | taffrail group delete
                    topic consume t     | consume | taffrail consume
                    health              | health  | taffrail cluster health
                    acl ad              | ad      | taffrail acl add
                    """)
    void anUnknownCommandIsAnErrorWithASuggestionAlsoBesideHelp(
            String line, String word, String meant) {
        for (String help : List.of("", " --help")) {
            Cli.Result result = Cli.run((Object[]) (line + help).split(" ", -1));

            assertThat(result.exitCode()).isEqualTo(2);
            assertThat(result.out()).isEmpty();
            assertThat(result.err())
                    .contains("no command '" + word + "'", "Did you mean '" + meant + "'?");
        }
    }

    @Test
    void suggestsNoCommandThatIsNotSimilar() {
        assertThat(Cli.run("frobnicate").err()).contains("no command 'frobnicate'").hasLineCount(2);
    }

    @Test
    void saysItsVersion() {
        assertThat(Cli.run("--version").out()).matches("taffrail \\d+\\.\\d+\\.\\d+\\S*\n");
        assertThat(Cli.run("version").out()).isEqualTo(Cli.run("--version").out());
    }

    @Test
    void printsACompletionScriptThatKnowsTheOptions() {
        Cli.Result result = Cli.run("completion");

        assertThat(result.exitCode()).isZero();
        assertThat(result.out())
                .startsWith("#!/usr/bin/env bash")
                .contains("--compression", "\"none\" \"gzip\" \"snappy\" \"lz4\" \"zstd\"");
    }

    @Test
    void refusesArgumentsWhoseBytesJavaLost() {
        Cli.Result result = Cli.run("produce", "t", "--message", "Gr\uFFFD\uFFFDe");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("argument 4, 'Gr??e'", "LC_ALL").hasLineCount(1);
    }

    @Test
    void onlyCommandsThatConnectMindAWrongVariable() {
        Map<String, String> wrong = Map.of("TAFFRAIL_BOOTSTRAP", "localhost");

        assertThat(Cli.runWith(wrong, "version").exitCode()).isZero();
        Cli.Result list = Cli.runWith(wrong, "topic", "list");
        assertThat(list.exitCode()).isEqualTo(2);
        assertThat(list.err()).contains("environment variable TAFFRAIL_BOOTSTRAP", "has no port");
    }

    @Test
    void anEmptyVariableCountsAsNone() {
        Cli.Result help = Cli.runWith(Map.of("TAFFRAIL_BOOTSTRAP", ""), "version");

        assertThat(help.exitCode()).as(help.err()).isZero();
        assertThat(new TaffrailCommand(Cli.isolated(Map.of("TAFFRAIL_BOOTSTRAP", " "))).bootstrap())
                .containsExactly(new HostPort("localhost", 9650));
        assertThat(
                        new TaffrailCommand(
                                        Cli.isolated(
                                                Map.of("TAFFRAIL_BOOTSTRAP", "a:1, http://b:2/")))
                                .bootstrap())
                .containsExactly(new HostPort("a", 1), new HostPort("b", 2));
    }

    @Test
    void readsATildeThatNoShellReplaced() {
        String home = Optional.ofNullable(System.getenv("HOME")).orElse("");
        assumeTrue(home.startsWith("/"));

        assertThat(PathOption.read("~/a b")).isEqualTo(Path.of(home, "a b"));
        assertThat(PathOption.read("~")).isEqualTo(Path.of(home));
        assertThat(PathOption.read("./~")).isEqualTo(Path.of("./~"));
    }
}
