// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Holds a command such as {@code topic} with its subcommands, and gives picocli only the subcommand
 * that the user named. Describing all commands to picocli would slow down every start.
 */
public record CommandGroup(Object command, List<Object> subcommands) {
    public static CommandGroup of(Object command, Object... subcommands) {
        return new CommandGroup(command, List.of(subcommands));
    }

    /** Returns the command with the subcommand of this name, or with all if none has it. */
    CommandLine commandLine(String name) {
        List<Object> named =
                subcommands.stream()
                        .filter(each ->
                                each.getClass().getAnnotation(Command.class).name().equals(name))
                        .toList();
        CommandLine parent = new CommandLine(command);
        (named.isEmpty() ? subcommands : named).forEach(parent::addSubcommand);
        return parent;
    }
}
