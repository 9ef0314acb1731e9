// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.HostPort;
import io.taffrail.model.config.Quantity;
import io.taffrail.model.config.TopicSetting;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Parses the values of a configuration key, and describes to operators which values are allowed.
 *
 * @param allowed description of the allowed values, with the unit, for operators
 */
record ConfigValueType<T>(String allowed, Function<String, T> parser) {
    /**
     * Reads a value.
     *
     * @throws IllegalArgumentException if the value is not allowed; the message says what is
     */
    T parse(String text) {
        return parser.apply(text);
    }

    /** Returns a type that allows every text that {@code reader} reads without an exception. */
    private static <T> ConfigValueType<T> of(String allowed, Function<String, T> reader) {
        return new ConfigValueType<>(
                allowed,
                text -> {
                    try {
                        return reader.apply(text);
                    } catch (RuntimeException e) {
                        throw new IllegalArgumentException(allowed, e);
                    }
                });
    }

    private static <T> T require(T value, Predicate<T> rule) {
        if (!rule.test(value)) {
            throw new IllegalArgumentException();
        }
        return value;
    }

    static ConfigValueType<Integer> count(int least, int most) {
        return of(
                least + " to " + most,
                text -> require(Integer.parseInt(text), value -> value >= least && value <= most));
    }

    static ConfigValueType<Long> bytes(long least, long most) {
        return quantity(Quantity.BYTES, least, most, "bytes");
    }

    static ConfigValueType<Long> byteRate(long least, long most) {
        return quantity(Quantity.BYTES_PER_SECOND, least, most, "bytes");
    }

    static ConfigValueType<Duration> millis(Duration least, Duration most) {
        ConfigValueType<Long> millis =
                quantity(Quantity.MILLISECONDS, least.toMillis(), most.toMillis(), "milliseconds");
        return new ConfigValueType<>(millis.allowed(), millis.parser().andThen(Duration::ofMillis));
    }

    private static ConfigValueType<Long> quantity(
            Quantity quantity, long least, long most, String unit) {
        String range = least + " to " + most + " " + unit;
        return new ConfigValueType<>(
                range,
                text -> {
                    long value;
                    try {
                        value = quantity.parse(text);
                    } catch (IllegalArgumentException e) {
                        throw new IllegalArgumentException(
                                Quantity.hasUnit(text) ? range + ", as " + e.getMessage() : range,
                                e);
                    }
                    if (value < least || value > most) {
                        throw new IllegalArgumentException(range);
                    }
                    return value;
                });
    }

    static ConfigValueType<Boolean> flag() {
        return of(
                "true or false",
                text -> require(text, List.of("true", "false")::contains).equals("true"));
    }

    static <E extends Enum<E>> ConfigValueType<E> oneOf(Class<E> values) {
        return of(
                Arrays.stream(values.getEnumConstants())
                        .map(ConfigValueType::lowerCase)
                        .collect(Collectors.joining(" or ")),
                text -> named(values, text));
    }

    static <E extends Enum<E>> ConfigValueType<Set<E>> someOf(Class<E> values) {
        return of(
                Arrays.stream(values.getEnumConstants())
                                .map(ConfigValueType::lowerCase)
                                .collect(Collectors.joining(", "))
                        + ", or several, separated by commas",
                text -> {
                    Set<E> set = EnumSet.noneOf(values);
                    for (String item : text.split(",", -1)) {
                        require(named(values, item.strip()), set::add);
                    }
                    return set;
                });
    }

    /** Returns a type that also allows {@code auto}, which it reads as an empty value. */
    static <T> ConfigValueType<Optional<T>> orAuto(ConfigValueType<T> type) {
        return of(
                type.allowed() + "; or auto",
                text -> text.equals("auto") ? Optional.empty() : Optional.of(type.parse(text)));
    }

    /** Returns a type that also allows an empty text. */
    static <T> ConfigValueType<Optional<T>> orEmpty(ConfigValueType<T> type) {
        return new ConfigValueType<>(
                "empty, or " + type.allowed(),
                text -> text.isEmpty() ? Optional.empty() : Optional.of(type.parse(text)));
    }

    private static <E extends Enum<E>> E named(Class<E> values, String text) {
        return Arrays.stream(values.getEnumConstants())
                .filter(value -> lowerCase(value).equals(text))
                .findFirst()
                .orElseThrow();
    }

    private static String lowerCase(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the type of paths, which {@link #path} reads. */
    static ConfigValueType<Path> directory() {
        return withReason("a path", text -> path(text, Path.of("")));
    }

    /**
     * Reads a path. A leading {@code ~/} means the home folder, because no shell expands it in a
     * configuration file or in the environment of a systemd unit. If the path exists under its
     * literal name, in a folder named {@code ~}, it is used as it is. Stored data: format 1 created
     * such folders, so the node's data is there.
     */
    static Path path(String text, Path workingFolder) {
        Path literal = Path.of(require(text, value -> !value.isBlank()));
        if (Files.exists(workingFolder.resolve(literal))) {
            return literal;
        }
        if (text.matches("~(/.*)?")) {
            return Path.of(home(), text.substring(1));
        }
        if (text.startsWith("~")) {
            throw new IllegalArgumentException("~ is supported only in ~/: write the full path");
        }
        if (text.matches("([\"']).*\\1")) {
            throw new IllegalArgumentException("the value is in quotation marks: remove them");
        }
        return literal;
    }

    /**
     * Returns the value of HOME, as shells do. Java's {@code user.home} comes from the system's
     * list of users, and is used only if HOME is not set.
     */
    private static String home() {
        String home = System.getenv("HOME");
        String found = home == null || home.isEmpty() ? System.getProperty("user.home") : home;
        if (!Path.of(found).isAbsolute()) {
            throw new IllegalArgumentException(
                    "~/ needs the variable HOME, which is not set: write the full path");
        }
        return found;
    }

    /**
     * Returns a type like {@link #of}, whose errors also say why {@code reader} refused the value.
     */
    static <T> ConfigValueType<T> withReason(String allowed, Function<String, T> reader) {
        return new ConfigValueType<>(
                allowed,
                text -> {
                    try {
                        return reader.apply(text);
                    } catch (RuntimeException e) {
                        String reason = e.getMessage() == null ? "" : ". " + e.getMessage();
                        throw new IllegalArgumentException(allowed + reason, e);
                    }
                });
    }

    static ConfigValueType<Optional<String>> optionalName() {
        return of(
                "empty, or up to 255 ASCII characters without spaces",
                text ->
                        text.isEmpty()
                                ? Optional.empty()
                                : Optional.of(
                                        require(text, value -> value.matches("[!-~]{1,255}"))));
    }

    /** Returns the type of addresses to listen on. */
    static ConfigValueType<HostPort> listenAddress() {
        return withReason(
                "host:port, with an IPv6 address in brackets; port 0 means any free port",
                HostPort::parseListener);
    }

    /** Returns the type of addresses that others connect to. */
    static ConfigValueType<Optional<HostPort>> advertisedAddress() {
        return withReason(
                "empty, or host:port that others can connect to: not 0.0.0.0 or [::], not port"
                        + " 0; with an IPv6 address in brackets",
                text ->
                        text.isEmpty()
                                ? Optional.empty()
                                : Optional.of(
                                        require(
                                                HostPort.parseGiven(text),
                                                address ->
                                                        address.port() != 0
                                                                && !HostAddressChecks.isWildcard(
                                                                        address.host()))));
    }

    /** Returns the type of base addresses of HTTP servers. */
    static ConfigValueType<Optional<URI>> httpAddress() {
        return of(
                "empty, or http://host:port or https://host:port",
                text ->
                        text.isEmpty()
                                ? Optional.empty()
                                : Optional.of(
                                        require(
                                                URI.create(text),
                                                address ->
                                                        text.matches("https?://.+")
                                                                && address.getHost() != null)));
    }

    static ConfigValueType<Double> ratio() {
        return of(
                "0 to 1",
                text -> require(Double.parseDouble(text), value -> value >= 0 && value <= 1));
    }

    static ConfigValueType<List<ControllerAddress>> controllers() {
        return withReason(
                "empty, or a list of id@host:raftPort:apiPort, separated by commas, with IPv6"
                        + " addresses in brackets; no id or address twice, and not 0.0.0.0 or"
                        + " [::]",
                text -> text.isEmpty() ? List.of() : controllers(text.split(",", -1)));
    }

    private static List<ControllerAddress> controllers(String[] items) {
        Set<Object> seen = new HashSet<>();
        return Arrays.stream(items)
                .map(item -> ControllerAddress.parse(item.strip()))
                .map(each -> require(each, one -> !HostAddressChecks.isWildcard(one.host())))
                .map(each -> require(each, one -> seen.add(one.id()) && seen.add(one.raft())))
                .toList();
    }

    /** Returns the type of a topic setting's values, which the setting itself checks. */
    static ConfigValueType<String> topicSetting(TopicSetting setting) {
        return new ConfigValueType<>(
                "",
                written -> {
                    String text =
                            Quantity.hasUnit(written)
                                    ? Quantity.plain(setting.key(), written)
                                    : written;
                    Optional<String> problem = setting.problemWith(text);
                    if (problem.isPresent()) {
                        String beginning = setting.key() + " is '" + text + "': allowed is ";
                        throw new IllegalArgumentException(
                                problem.get().substring(beginning.length()));
                    }
                    return text;
                });
    }
}
