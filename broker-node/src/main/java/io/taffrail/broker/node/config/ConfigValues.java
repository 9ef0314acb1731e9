// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.broker.admin.requests.NodeSetting;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Merges the command line, the environment and the configuration file into one value for each
 * setting, and remembers where that value came from. It reports unknown names, invalid values, and
 * a source that gives one setting two values.
 */
final class ConfigValues {
    /**
     * Character that Java puts in place of bytes that it could not decode in arguments and
     * variables.
     */
    private static final char REPLACEMENT = '\uFFFD';

    private final Map<String, RawConfigValue> winners = new HashMap<>();
    private final Set<String> unsound = new HashSet<>();

    private ConfigValues() {}

    /**
     * Selects the first value of each key.
     *
     * @param sources in order of precedence, the highest first
     * @param problems receives the errors of all values, including values that another source
     *     overrides
     */
    static ConfigValues resolve(List<List<RawConfigValue>> sources, List<String> problems) {
        ConfigValues values = new ConfigValues();
        for (List<RawConfigValue> source : sources) {
            Map<String, RawConfigValue> ofThisSource = new HashMap<>();
            for (RawConfigValue given : source) {
                RawConfigValue before = ofThisSource.putIfAbsent(given.key(), given);
                if (before != null && !before.value().equals(given.value())) {
                    problems.add(contradiction(before, given));
                }
                values.add(given, problems);
            }
        }
        return values;
    }

    private static String contradiction(RawConfigValue before, RawConfigValue given) {
        return given.where()
                + ": "
                + given.key()
                + " is '"
                + given.value()
                + "', but "
                + before.where()
                + " says '"
                + before.value()
                + "': set it only once";
    }

    private void add(RawConfigValue given, List<String> problems) {
        Optional<ConfigKey<?>> key = ConfigTable.named(given.key());
        if (key.isEmpty()) {
            problems.add(unknown(given));
            return;
        }
        winners.putIfAbsent(given.key(), given);
        problemWith(key.get(), given.value())
                .ifPresent(problem -> {
                    problems.add(given.where() + ": " + problem);
                    unsound.add(given.key());
                });
    }

    private static Optional<String> problemWith(ConfigKey<?> key, String value) {
        if (value.indexOf(REPLACEMENT) >= 0) {
            return Optional.of(
                    key.name()
                            + " is '"
                            + value.replace(REPLACEMENT, '?')
                            + "', which contains bytes that are not text in "
                            + System.getProperty("sun.jnu.encoding")
                            + ", the encoding of the current locale: set LC_ALL to a UTF-8"
                            + " locale, such as C.UTF-8");
        }
        return key.problemWith(value);
    }

    private static String unknown(RawConfigValue given) {
        String suggestion =
                SpellingSuggestion.nearest(given.key(), ConfigTable.names())
                        .map(name -> ": did you mean '" + name + "'?")
                        .orElse(": see docs/reference/configuration.md for all keys");
        return given.where() + ": there is no key '" + given.key() + "'" + suggestion;
    }

    /** Returns whether all values that the sources give to these keys are valid. */
    boolean sound(ConfigKey<?>... keys) {
        return List.of(keys).stream().noneMatch(key -> unsound.contains(key.name()));
    }

    boolean isGiven(ConfigKey<?> key) {
        return winners.containsKey(key.name());
    }

    /** Returns the value in effect. Must be called only if the key is {@link #sound}. */
    <T> T get(ConfigKey<T> key) {
        return key.type().parse(isGiven(key) ? winners.get(key.name()).value() : key.builtIn());
    }

    /** Returns all keys, ordered by name. */
    List<NodeSetting> settings() {
        return ConfigTable.names().stream()
                .sorted()
                .map(name -> setting(ConfigTable.named(name).orElseThrow()))
                .toList();
    }

    private NodeSetting setting(ConfigKey<?> key) {
        RawConfigValue given =
                winners.getOrDefault(key.name(), new RawConfigValue(key.name(), key.builtIn(), ""));
        return new NodeSetting(key.name(), given.value(), given.where(), key.documentation());
    }

    /** Returns key, value and source, for error messages. */
    String describe(ConfigKey<?> key) {
        RawConfigValue given = winners.get(key.name());
        return given == null
                ? key.name() + " is '" + key.builtIn() + "' (the default)"
                : key.name() + " is '" + given.value() + "' (" + given.where() + ")";
    }
}
