// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Checks the commands of docs/operate/alerts.md without a cluster. {@code OperationsGuideIT} runs them.
 */
class OperationsPageTest {
    private static final Path PAGE = Path.of("..", "docs/operate/alerts.md");
    private static final CommandLine TAFFRAIL =
            Main.commandLine(Streams.ofProcess(), Map.of())
                    .setCaseInsensitiveEnumValuesAllowed(true);

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex, Pattern.DOTALL)
                .matcher(text)
                .results()
                .map(found -> found.group(1).strip())
                .toList();
    }

    @Test
    void everyCommandInAShellBlockParses() throws IOException {
        String script =
                String.join("\n", find("```sh\n(.*?)```", Files.readString(PAGE)))
                        .replace("\\\n", "")
                        .replaceAll("\"?\\$(\\{.*?}|\\w+)\"?", "1");
        List<String> commands = find("\\btaffrail ([^;|<>#\n]*)", script);

        assertThat(commands)
                .hasSizeGreaterThan(25)
                .allSatisfy(command -> TAFFRAIL.parseArgs(command.split(" +", -1)));
    }

    @Test
    void everyCommandInTheTextExists() throws IOException {
        String text = Files.readString(PAGE).replaceAll("(?s)```.*?```", "");
        List<String> commands =
                find(
                        "`(?:taffrail )?((?:topic|cluster|broker|log|acl|bench|recovery|transaction)\\s[^`]*)`",
                        text);

        assertThat(commands)
                .hasSizeGreaterThan(15)
                .allSatisfy(
                        command -> {
                            List<String> words = List.of(command.split("\\s+", -1));
                            CommandLine named =
                                    TAFFRAIL.getSubcommands()
                                            .get(words.get(0))
                                            .getSubcommands()
                                            .get(words.get(1));
                            assertThat(named).as(command).isNotNull();
                            assertThat(named.getCommandSpec().optionsMap().keySet())
                                    .containsAll(
                                            words.stream()
                                                    .filter(word -> word.startsWith("-"))
                                                    .toList());
                        });
    }
}
