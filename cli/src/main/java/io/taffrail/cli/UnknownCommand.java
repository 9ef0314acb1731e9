// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Word that stands where a command is expected, but names none.
 *
 * @param parent command whose subcommand the word should be
 */
record UnknownCommand(CommandLine parent, String word) {
    /** Our names for the commands of other tools. */
    private static final Map<String, String> SYNONYMS =
            Map.ofEntries(
                    Map.entry("ls", "list"),
                    Map.entry("rm", "delete"),
                    Map.entry("remove", "delete"),
                    Map.entry("add", "create"),
                    Map.entry("info", "describe"),
                    Map.entry("lag", "describe"),
                    Map.entry("seek", "reset"),
                    Map.entry("purge", "reset"),
                    Map.entry("retry", "redrive"),
                    Map.entry("dead", "redrive"),
                    Map.entry("pub", "produce"),
                    Map.entry("publish", "produce"),
                    Map.entry("sub", "consume"),
                    Map.entry("subscribe", "consume"));

    /**
     * Throws an exception for {@link CommandFailureHandler} if the arguments have an unknown
     * command.
     */
    static void refuseIn(ParseResult parsed) {
        List<CommandLine> levels = parsed.asCommandLineList();
        Optional<UnknownCommand> unknown = findUpTo(levels.get(levels.size() - 1));
        if (unknown.isPresent()) {
            throw new ParameterException(unknown.get().parent, unknown.get().message());
        }
    }

    /** Returns the first unknown command on the way from the root to a parsed command. */
    static Optional<UnknownCommand> findUpTo(CommandLine command) {
        Optional<UnknownCommand> earlier =
                Optional.ofNullable(command.getParent()).flatMap(UnknownCommand::findUpTo);
        if (earlier.isPresent() || command.getSubcommands().isEmpty()) {
            return earlier;
        }
        return command.getUnmatchedArguments().stream()
                .findFirst()
                .filter(word -> !word.startsWith("-"))
                .map(word -> new UnknownCommand(command, word));
    }

    String message() {
        return "there is no command '" + word + "'";
    }

    /** Returns a question with the commands that the user may have meant. */
    Optional<String> suggestion() {
        List<String> meant = meant();
        return meant.isEmpty()
                ? Optional.empty()
                : Optional.of("Did you mean '" + String.join("' or '", meant) + "'?");
    }

    private List<String> meant() {
        String typed = word.toLowerCase(Locale.ROOT);
        String name = SYNONYMS.getOrDefault(typed, typed);
        if (name.matches("produce|consume") && !parent.getSubcommands().containsKey(name)) {
            return List.of("taffrail " + name); // rpk has them below 'topic'
        }
        List<String> exact = names(Stream.ofNullable(parent.getSubcommands().get(name)));
        if (!exact.isEmpty()) {
            return exact;
        }
        List<String> below =
                names(
                        parent.getSubcommands().values().stream()
                                .flatMap(child ->
                                        Stream.ofNullable(child.getSubcommands().get(name))));
        return below.isEmpty() ? names(similarTo(typed)) : below;
    }

    private Stream<CommandLine> similarTo(String typed) {
        Map<String, CommandLine> commands = parent.getSubcommands();
        int allowed = typed.length() <= 4 ? 1 : 2;
        return commands.keySet().stream()
                .filter(name ->
                        edits(typed, name) <= allowed
                                || (typed.length() > 2 && name.startsWith(typed)))
                .min(
                        Comparator.comparingInt(
                                name -> name.startsWith(typed) ? 0 : edits(typed, name)))
                .map(commands::get)
                .stream();
    }

    private static List<String> names(Stream<CommandLine> commands) {
        return commands.map(command -> command.getCommandSpec().qualifiedName()).toList();
    }

    /** Counts the letters to add, remove, replace or swap with a neighbour to turn a into b. */
    private static int edits(String a, String b) {
        int[][] edits = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int replaced = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                edits[i][j] = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                if (i > 1
                        && j > 1
                        && a.charAt(i - 1) == b.charAt(j - 2)
                        && a.charAt(i - 2) == b.charAt(j - 1)) {
                    edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
                }
            }
        }
        return edits[a.length()][b.length()];
    }
}
