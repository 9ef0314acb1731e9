// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Suggests what to type instead of an unknown option, where a similar spelling would be the wrong
 * advice. It knows the options of kcat, rpk, nats and Kafka's scripts, and notices an argument that
 * was written as an option.
 */
final class OptionHints {
    /** Our options for those of kcat, rpk, nats and Kafka's scripts. */
    private static final Map<String, String> OURS =
            Map.of(
                    "-c", "--max-records",
                    "--count", "--max-records",
                    "--num", "--max-records",
                    "--max-messages", "--max-records",
                    "-G", "--group",
                    "--offset", "--from",
                    "--since", "--from",
                    "--from-beginning", "--from",
                    "--brokers", "--bootstrap",
                    "--bootstrap-server", "--bootstrap");

    private static final Map<String, String> LONG_NAMES = Map.of("-t", "--topic", "-g", "--group");

    private OptionHints() {}

    static Optional<String> of(ParameterException e) {
        CommandSpec command = e.getCommandLine().getCommandSpec();
        List<String> unknown =
                e instanceof UnmatchedArgumentException unmatched
                        ? unmatched.getUnmatched()
                        : e.getCommandLine().getUnmatchedArguments();
        return unknown.stream()
                .map(word -> word.split("=", 2)[0])
                .flatMap(option ->
                        forArgument(command, option)
                                .or(() -> forOtherTool(command, option))
                                .stream())
                .findFirst();
    }

    /** Returns advice if an argument was written as an option, as in {@code consume --topic x}. */
    private static Optional<String> forArgument(CommandSpec command, String option) {
        String name = LONG_NAMES.getOrDefault(option, option);
        List<String> labels =
                command.positionalParameters().stream().map(each -> each.paramLabel()).toList();
        for (String label : labels) {
            // The NAME of 'topic create' is a topic, and the ID of 'broker describe' a broker.
            if (name.equalsIgnoreCase("--" + label)
                    || (label.matches("NAME|ID") && name.equals("--" + command.parent().name()))) {
                return Optional.of(
                        "Write %s without %s: %s %s"
                                .formatted(
                                        label,
                                        option,
                                        command.qualifiedName(),
                                        String.join(" ", labels)));
            }
        }
        return Optional.empty();
    }

    private static Optional<String> forOtherTool(CommandSpec command, String option) {
        if (option.matches("--to|--until") && command.optionsMap().containsKey("--until-end")) {
            return Optional.of("There is no end time. Stop with --until-end or --max-records.");
        }
        return Optional.ofNullable(OURS.get(option))
                .filter(command.optionsMap()::containsKey)
                .map(ours -> "Use " + ours + " instead of " + option + ".");
    }
}
