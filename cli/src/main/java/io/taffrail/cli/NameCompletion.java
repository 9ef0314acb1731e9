// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.TopicSummary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Completes the names of topics, groups and queues for the shell's Tab key, by asking the cluster
 * for those that fit at the cursor.
 */
final class NameCompletion {
    /** Short, because the shell takes no keys meanwhile. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** Options of the line that choose the cluster and the credentials. */
    private final List<String> clientOptions = new ArrayList<>();

    private CommandSpec command;
    private String prefix;

    private NameCompletion(CommandSpec root, String prefix) {
        this.command = root;
        this.prefix = prefix;
    }

    /**
     * Returns what remains to be typed of each name that fits. Returns nothing after an error,
     * because a message would land in the middle of the user's line.
     */
    static List<String> namesFor(TypedLine line, Streams streams, Map<String, String> environment) {
        String[] arguments = line.arguments().toArray(String[]::new);
        NameCompletion completion =
                new NameCompletion(
                        Main.commandLine(streams, environment, arguments).getCommandSpec(),
                        line.current());
        try {
            return completion
                    .argumentAfter(line.arguments())
                    .flatMap(completion::source)
                    .map(source -> completion.ask(source, environment))
                    .orElse(List.of())
                    .stream()
                    .flatMap(rest -> line.typing(rest).stream())
                    .toList();
        } catch (TaffrailException | ParameterException | IllegalArgumentException e) {
            return List.of();
        }
    }

    /** Walks the words, and returns the option or parameter that the next one belongs to. */
    private Optional<? extends ArgSpec> argumentAfter(List<String> arguments) {
        int position = 0;
        for (Iterator<String> words = arguments.iterator(); words.hasNext(); ) {
            String word = words.next();
            String[] parts = word.split("=", 2);
            OptionSpec option = command.optionsMap().get(parts[0]);
            if (option != null && option.arity().min() > 0) {
                if (parts.length == 1 && !words.hasNext()) {
                    return Optional.of(option);
                }
                keepIfOfClient(option, parts.length == 1 ? words.next() : parts[1]);
            } else if (command.subcommands().containsKey(word)) {
                command = command.subcommands().get(word).getCommandSpec();
            } else if (word.startsWith("-b")) {
                clientOptions.add(word); // with its value attached
            } else if (!word.startsWith("-")) {
                position++;
            }
        }
        if (prefix.startsWith("-")) {
            String[] parts = prefix.split("=", 2);
            prefix = parts[parts.length - 1];
            return Optional.ofNullable(
                    parts.length == 2 ? command.optionsMap().get(parts[0]) : null);
        }
        int index = position;
        boolean namesSomethingNew = command.name().matches("create|restore");
        return command.positionalParameters().stream()
                .filter(parameter -> !namesSomethingNew && parameter.index().contains(index))
                .findFirst();
    }

    private void keepIfOfClient(OptionSpec option, String value) {
        if (command.root().optionsMap().containsKey(option.longestName())) {
            clientOptions.add(option.longestName() + "=" + value);
        }
    }

    /** Returns the request that lists the possible values of an argument. */
    private Optional<Function<Admin, Stream<String>>> source(ArgSpec argument) {
        if (command.qualifiedName().matches("taffrail (log|tier) .*")) {
            return Optional.empty(); // these commands use no cluster
        }
        if (argument.paramLabel().equals("QUEUE")) {
            return Optional.of(admin ->
                    TaffrailClient.await(admin.listQueues()).stream().map(QueueDescription::queue));
        }
        if (Stream.of(argument.converters()).anyMatch(GroupName.class::isInstance)) {
            return Optional.of(admin ->
                    TaffrailClient.await(admin.listGroups(prefix)).stream()
                            .map(GroupSummary::groupId));
        }
        if (Stream.of(argument.converters()).anyMatch(TopicName.class::isInstance)) {
            return Optional.of(admin ->
                    TaffrailClient.await(admin.listTopics(prefix, false)).stream()
                            .map(TopicSummary::topic));
        }
        return Optional.empty();
    }

    /** Returns the names that begin with the prefix, without it. */
    private List<String> ask(
            Function<Admin, Stream<String>> source, Map<String, String> environment) {
        TaffrailCommand options = new TaffrailCommand(environment);
        new CommandLine(options)
                .setExpandAtFiles(false)
                .registerConverter(Path.class, PathOption::read)
                .parseArgs(clientOptions.toArray(String[]::new));
        try (TaffrailClient client =
                TaffrailClient.connect(
                        new CliClientFactory(options)
                                .settings()
                                .withConnectTimeout(PATIENCE)
                                .withRequestTimeout(PATIENCE))) {
            return source.apply(client.admin())
                    .filter(name -> name.startsWith(prefix))
                    .map(name -> name.substring(prefix.length()))
                    .toList();
        }
    }
}
