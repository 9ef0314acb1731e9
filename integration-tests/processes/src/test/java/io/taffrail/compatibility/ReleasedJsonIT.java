// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild.Outcome;
import io.taffrail.node.SharedNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that commands print the JSON that the released builds print. */
@ExtendWith(SharedNode.class)
class ReleasedJsonIT {
    /** Command that no case can run, because it reads a service account from a fixed path. */
    private static final String ONLY_IN_A_POD = "taffrail kuberneteslabel ";

    @TestFactory
    List<DynamicTest> keepsTheOutput(NodeProcess node, @TempDir Path folder) throws Exception {
        Map<String, JsonOutput> outputs =
                ReleasedJson.run(JsonCase.all(), ReleasedJsonIT::runHere, node.api(), folder);
        List<DynamicTest> tests = new ArrayList<>();
        for (Release release : Release.values()) {
            Map<String, JsonOutput> recorded = ReleasedJson.read(release);
            for (JsonCase each : ReleasedJson.cases(release)) {
                String title = each.title();
                tests.add(
                        dynamicTest(
                                release + ": " + title,
                                () -> compare(each, outputs.get(title), recorded.get(title))));
            }
        }
        return tests;
    }

    private static void compare(JsonCase command, JsonOutput output, JsonOutput recorded)
            throws IOException {
        assertThat(recorded)
                .as("recording of '%s'; see ReleasedBuildIT", command.title())
                .isNotNull();
        try {
            if (command.usesNode()) {
                output.requireAllOf(recorded);
            } else {
                output.requireSameAs(promised(command, recorded));
            }
        } catch (AssertionError e) {
            throw new AssertionError(
                    "'%s' in json-commands.txt no longer prints what a released build prints:%s"
                            .formatted(command.title(), e.getMessage()),
                    e);
        }
    }

    /** Applies the one change of an exit code that docs/reference/compatibility.md announces. */
    private static JsonOutput promised(JsonCase command, JsonOutput recorded) {
        return command.title().equals("dump a damaged log")
                ? new JsonOutput(1, recorded.lines())
                : recorded;
    }

    static Outcome runHere(List<String> arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream err = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
        int exitCode =
                Main.run(
                        Streams.of(InputStream.nullInputStream(), out, err, false),
                        arguments.toArray(String[]::new));
        return new Outcome(exitCode, out.toString(UTF_8));
    }

    private static String printedFor(String answer, String command) throws IOException {
        try (FixedAnswers server = FixedAnswers.start()) {
            server.give(List.of(answer));
            return runHere(
                            List.of(
                                    (command + " -o json --bootstrap " + server.address())
                                            .split(" ", -1)))
                    .out();
        }
    }

    /** Released builds refuse unknown fields in the file of {@code cluster reassign --file}. */
    @Test
    void addsNoFieldToAPlan() throws IOException {
        String plan =
                "PlanReassignment reassignments { partition { topic: 't' topic_id: 'id' } target { broker_ids: 1 } }";

        assertThat(printedFor(plan, "cluster reassign --balance --dry-run"))
                .isEqualTo(
"""
{"reassignments":[{"partition":{"topic":"t","partition":0},"target":{"brokerIds":[1]}}],"movedReplicaCount":0}
""");
    }

    /** Released builds print these characters as they are. A parser reads the same text. */
    @Test
    void escapesTheControlCharactersThatJsonAllows() throws IOException {
        String groups = "ListGroups groups { group_id: '\\177\\302\\233\\342\\200\\256' }";

        assertThat(printedFor(groups, "group list"))
                .startsWith("{\"groupId\":\"\\u007F\\u009b\\u202e\",");
    }

    @ParameterizedTest
    @EnumSource
    void everyReleasedCommandWithJsonHasARecordedLine(Release release) throws IOException {
        Set<String> options = ReleasedNames.OPTIONS.read(release);
        Map<String, JsonOutput> recorded = ReleasedJson.read(release);

        assertThat(ReleasedJson.cases(release))
                .filteredOn(each -> !recorded.get(each.title()).lines().isEmpty())
                .map(each -> each.commandIn(options) + " --output VALUE")
                .containsAll(
                        options.stream()
                                .filter(name -> name.endsWith(" --output VALUE"))
                                .filter(name -> !name.startsWith(ONLY_IN_A_POD))
                                .toList());
    }
}
