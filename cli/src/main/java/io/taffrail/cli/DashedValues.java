// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Lets an option's value look like a short option, as in {@code --key -bX3} or {@code --message
 * -n}. picocli would refuse it, so each new short option would break scripts that pass such a text.
 * It also refuses a long option with only one dash, such as {@code -key=abc}.
 */
final class DashedValues {
    /** No release has taken these for a value, so they mean that the value was forgotten. */
    private static final Set<String> NEVER_VALUES = Set.of("-h", "-o");

    private DashedValues() {}

    /** Returns whether a long option has such a value, and no option lacks its value. */
    static boolean occurIn(CommandLine root, String... args) {
        boolean found = false;
        CommandLine command = root;
        Iterator<String> words = List.of(args).iterator();
        while (words.hasNext()) {
            String word = words.next();
            String[] nameAndValue = word.split("=", 2);
            Map<String, OptionSpec> options = command.getCommandSpec().optionsMap();
            OptionSpec option = options.get(nameAndValue[0]);
            if (option == null) {
                command = command.getSubcommands().getOrDefault(word, command);
            } else if (nameAndValue.length == 2) {
                found |= nameAndValue[1].startsWith("-");
            } else if (option.arity().min() > 0 && words.hasNext()) {
                String value = words.next();
                if (word.startsWith("--") && looksLikeShortOption(value)) {
                    found = true;
                } else if (options.containsKey(value.split("=", 2)[0])) {
                    return false;
                }
            }
        }
        return found;
    }

    /**
     * Refuses {@code -key=abc}, which picocli would take for {@code -k} with the value {@code
     * ey=abc}.
     */
    static void refuseLongOptionWithOneDash(ParseResult parsed) {
        List<CommandLine> commands = parsed.asCommandLineList();
        CommandLine command = commands.get(commands.size() - 1);
        Map<String, OptionSpec> options = command.getCommandSpec().optionsMap();
        Iterator<String> words = parsed.originalArgs().iterator();
        while (words.hasNext()) {
            String word = words.next();
            String longName = "-" + word.split("=", 2)[0];
            if (word.equals("--")) {
                return;
            } else if (options.containsKey(word)) {
                if (options.get(word).arity().min() > 0 && words.hasNext()) {
                    words.next();
                }
            } else if (word.startsWith("-") && options.containsKey(longName)) {
                throw new ParameterException(command, "Write " + longName + " with two dashes");
            }
        }
    }

    private static boolean looksLikeShortOption(String word) {
        return word.matches("(?s)-[a-zA-Z].*") && !NEVER_VALUES.contains(word);
    }
}
