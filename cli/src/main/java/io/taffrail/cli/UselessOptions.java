// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds command-line options that are well formed but would not do what they say, such as {@code
 * --bootstrap} for a command that connects to no cluster. The command refuses them instead of
 * ignoring them.
 */
final class UselessOptions {
    private static final String WITHOUT_CLUSTER =
            "quickstart|server|dev-cluster|test-node|kubernetes-label|completion|version|(log|tier|recovery|security) .*";
    private static final String OF_CLIENTS =
            "--(bootstrap|profile|tls-ca|tls-cert|tls-key|token-file)";

    /**
     * Refusal of the options and commands that match two patterns. Its text follows the option's
     * name.
     */
    private record Rule(
            String commands,
            String options,
            BiPredicate<GivenOptions, String> applies,
            String text) {}

    private static final List<Rule> RULES =
            List.of(
                    new Rule(
                            WITHOUT_CLUSTER,
                            OF_CLIENTS,
                            (given, name) -> true,
                            "has no effect: it is only for commands that connect to a cluster as a client"),
                    new Rule(
                            ".*",
                            "--to|--gateways|--read|--write|--work|--aliases|--add-hosts",
                            GivenOptions::isEmptyList,
                            "has no effect, because its list is empty"),
                    beside("produce", "--key-separator", "--message"),
                    new Rule(
                            "produce",
                            "--key-type",
                            (given, name) -> given.has("--message") && given.has("--key-separator"),
                            "has no effect, because --message has a key only with --key"),
                    new Rule(
                            "produce",
                            "--key-type",
                            (given, name) ->
                                    !given.has("--key", "--key-separator")
                                            && !given.value("--format").equals("JSON"),
                            "has no effect without --key, --key-separator or --format json"),
                    new Rule(
                            "consume|log cat",
                            "--key-separator",
                            (given, name) ->
                                    !given.value("--format").matches("key-value|KEY_VALUE"),
                            "has no effect without --format key-value"),
                    new Rule(
                            "consume",
                            "--key-(form|type)",
                            (given, name) ->
                                    !given.value("--format")
                                            .matches("(?s)key-value|json|.*\\{key}.*"),
                            "has no effect unless --format is key-value, json or a template with {key}"),
                    new Rule(
                            "consume",
                            "--value-(form|type)",
                            (given, name) ->
                                    !given.value("--format")
                                            .matches("(?s)value|key-value|json|.*\\{value}.*"),
                            "has no effect unless --format is value, key-value, json or a template with {value}"),
                    new Rule(
                            "cluster (health|replace-disk)|bench consume",
                            "--wait|--brokers|--records",
                            (given, name) -> given.value(name).startsWith("-"),
                            "must not be negative"),
                    beside("cluster reassign", "--watch", "--dry-run"),
                    new Rule(
                            "cluster reassign",
                            "--throttle",
                            (given, name) -> given.has("--balance") && given.has("--dry-run"),
                            "is not part of the plan: give it to the command that starts the reassignments"),
                    new Rule(
                            "cluster reassign",
                            "--topic",
                            (given, name) ->
                                    given.has("--throttle")
                                            && !given.has("--to", "--balance", "--cancel"),
                            "does not restrict --throttle, which applies to all reassignments"),
                    beside("broker decommission", "--no-wait", "--cancel"),
                    new Rule(
                            "quota set",
                            "--bytes-in|--bytes-out|--requests",
                            (given, name) -> given.value(name).equals("0"),
                            "must not be 0: for no limit, leave it out"),
                    new Rule(
                            "top",
                            "--topics",
                            (given, name) -> given.value("--output").equals("JSON"),
                            "has no effect with -o json, which always lists partitions"),
                    beside("kafka-gateway", "--insecure", "--kafka-cert"),
                    beside("bench .*", "--server-pid", "--metrics"),
                    new Rule(
                            "bench consume",
                            "--partitions|--replication-factor",
                            (given, name) -> true,
                            "has no effect, because this command creates no topic"),
                    new Rule(
                            "bench produce",
                            "--bytes",
                            (given, name) -> given.value("--record-bytes").equals("0"),
                            "would count records, because --record-bytes is 0"),
                    new Rule(
                            "log dump",
                            "--from",
                            (given, name) ->
                                    given.has("--segments") && !given.value(name).equals("0"),
                            "would leave earlier batches out of the figures of the first segment"));

    private UselessOptions() {}

    private static Rule beside(String commands, String option, String other) {
        return new Rule(
                commands, option, (given, name) -> given.has(other), "has no effect with " + other);
    }

    static List<String> of(GivenOptions given) {
        List<String> refusals = new ArrayList<>();
        given.onSeveralLevels()
                .forEach(name ->
                        refusals.add(
                                name
                                        + " is given before and after the name of a command: give it once"));
        String command = given.command();
        for (OptionSpec option : given.all()) {
            String name = option.longestName();
            for (Rule rule : RULES) {
                if (command.matches(rule.commands)
                        && name.matches(rule.options)
                        && given.has(name)
                        && rule.applies.test(given, name)) {
                    refusals.add(name + " " + rule.text);
                }
            }
            if (option.typeInfo().isMap()) {
                refusals.addAll(repeatedKeys(option));
            }
        }
        return refusals;
    }

    private static List<String> repeatedKeys(OptionSpec option) {
        Set<String> keys = new HashSet<>();
        return option.originalStringValues().stream()
                .distinct()
                .map(pair -> pair.split("=", 2)[0])
                .filter(key -> !keys.add(key))
                .distinct()
                .map(key -> "%s sets %s more than once".formatted(option.longestName(), key))
                .toList();
    }
}
