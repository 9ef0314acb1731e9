// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Options that the user has typed, before and after the names of the command. */
final class GivenOptions {
    private final CommandSpec command;
    private final Map<String, OptionSpec> options = new LinkedHashMap<>();
    private final Set<String> onSeveralLevels = new LinkedHashSet<>();

    GivenOptions(ParseResult parsed) {
        ParseResult last = parsed;
        for (ParseResult level = parsed; level != null; level = level.subcommand()) {
            last = level;
            for (OptionSpec option : level.matchedOptionsSet()) {
                if (options.put(option.longestName(), option) != null
                        && !option.typeInfo().isBoolean()) {
                    onSeveralLevels.add(option.longestName());
                }
            }
        }
        command = last.commandSpec();
    }

    /** Returns the command's name, such as {@code topic create}. */
    String command() {
        return command.qualifiedName().replaceFirst("^taffrail ?", "");
    }

    Collection<OptionSpec> all() {
        return options.values();
    }

    Set<String> onSeveralLevels() {
        return onSeveralLevels;
    }

    /**
     * Returns whether one of these options is given, and not turned off as in {@code
     * --watch=false}.
     */
    boolean has(String... names) {
        return Stream.of(names)
                .map(options::get)
                .anyMatch(option -> option != null && !Objects.equals(option.getValue(), false));
    }

    /** Returns the converted value of an option, or its default. */
    String value(String name) {
        return Objects.toString(command.findOption(name).getValue(), "");
    }

    /** Returns whether a list is given with nothing but commas. */
    boolean isEmptyList(String name) {
        return has(name)
                && options.get(name).getValue() instanceof Collection<?> list
                && list.isEmpty();
    }

    ParameterException wrong(String message) {
        return new ParameterException(command.commandLine(), message);
    }
}
