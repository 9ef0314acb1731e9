// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code taffrail completion}. */
@Command(
        name = "completion",
        description = {
            "Print a completion script for bash and zsh.",
            "The Tab key then completes commands, options, and the names of topics, groups and queues."
                    + " To use it in this shell: source <(taffrail completion bash)"
        })
final class CompletionCommand implements Callable<Integer> {
    /**
     * Follows picocli's script, which completes commands and options without starting Java. Names
     * come from the cluster, so they must never pass through eval or compgen -W, which expand them.
     */
    private static final String NAMES =
            """

            # Asks the cluster for names if nothing else fits. Each line of the answer is the quoted rest of a name.
            function _taffrail_with_names() {
              local program=$1 typed=$2 rest
              COMPREPLY=()
              _complete_taffrail "$@"
              # A value follows the name of a setting.
              if [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *.* && $3 =~ ^(-c|--config)$ && ${COMP_WORDS[*]} == *" topic "* ]]; then
                COMPREPLY[0]+==
                compopt -o nospace 2>/dev/null
              fi
              [[ ${#COMPREPLY[@]} -eq 0 ]] || return 0
              [[ $program != \\~/* ]] || program=$HOME/${program#*/}
              while IFS= read -r rest; do
                COMPREPLY+=("$typed$rest")
              done < <("$program" completion "--line=${COMP_LINE:0:$COMP_POINT}" 2>/dev/null </dev/null)
            }
            complete -F _taffrail_with_names -o default taffrail taffrail.sh taffrail.bash
            """;

    private enum Shell {
        BASH,
        ZSH
    }

    private final Streams streams;
    private final Map<String, String> environment;

    @Parameters(
            paramLabel = "SHELL",
            arity = "0..1",
            description = "bash or zsh. Both get the same script.")
    @SuppressWarnings("UnusedVariable") // picocli refuses other shells
    private Shell shell;

    /** The command line up to the cursor, when the script asks for names. */
    @Option(names = "--line", hidden = true)
    private String line;

    CompletionCommand(Streams streams, Map<String, String> environment) {
        this.streams = streams;
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        streams.out().write((line == null ? script() : names()).getBytes(UTF_8));
        return ExitCode.OK;
    }

    private String script() {
        CommandLine root = Main.commandLine(streams, environment);
        return AutoComplete.bash(root.getCommandName(), root) + NAMES;
    }

    private String names() {
        TypedLine typed = TypedLine.parse(line);
        return NameCompletion.namesFor(typed, streams, environment).stream()
                .map(rest -> rest + "\n")
                .collect(Collectors.joining());
    }
}
