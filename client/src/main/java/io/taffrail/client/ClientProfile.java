// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import com.google.common.base.Joiner;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Cluster and credentials that the environment and the file {@code ~/.config/taffrail/config.yaml}
 * name, as the command line reads them. See {@code docs/security.md}.
 *
 * @param bootstrap addresses of brokers, {@code host:port,host:port,…}
 */
public record ClientProfile(String bootstrap, Credentials credentials) {
    private static final List<String> KEYS =
            List.of("bootstrap", "tls-ca", "tls-cert", "tls-key", "token-file");

    /**
     * Reads a profile. Variables count before the file, unless the caller names a profile: then
     * they are ignored, because they may belong to another cluster.
     *
     * @param name empty means {@code TAFFRAIL_PROFILE}, or {@code default} if the file has that
     * @param environment usually {@link System#getenv()}
     * @throws IllegalArgumentException if the file is invalid or lacks the profile
     */
    public static ClientProfile load(Optional<String> name, Map<String, String> environment) {
        Function<String, Optional<String>> variables = key -> text(environment.get(key));
        Path home = Path.of(variables.apply("HOME").orElse(System.getProperty("user.home")));
        Optional<Path> given = variables.apply("TAFFRAIL_CLIENT_CONFIG").map(Path::of);
        Path file =
                given.orElse(
                        variables
                                .apply("XDG_CONFIG_HOME")
                                .map(Path::of)
                                .orElse(home.resolve(".config"))
                                .resolve("taffrail/config.yaml"));
        Optional<String> wanted = name.or(() -> variables.apply("TAFFRAIL_PROFILE"));
        Map<?, ?> stored =
                given.isPresent() || wanted.isPresent() || Files.exists(file)
                        ? profile(file, wanted)
                        : Map.of();
        String bootstrap = text(stored.get("bootstrap")).orElse("localhost:9650");
        Credentials credentials =
                credentials(
                        key ->
                                text(stored.get(key))
                                        .map(
                                                path ->
                                                        path.startsWith("~/")
                                                                ? home.resolve(path.substring(2))
                                                                : file.resolveSibling(path)));
        if (name.isPresent()) {
            return new ClientProfile(bootstrap, credentials);
        }
        return new ClientProfile(
                variables.apply("TAFFRAIL_BOOTSTRAP").orElse(bootstrap),
                credentials(
                                key ->
                                        variables
                                                .apply(
                                                        "TAFFRAIL_CLIENT_"
                                                                + key.toUpperCase(Locale.ROOT)
                                                                        .replace('-', '_'))
                                                .map(Path::of))
                        .or(credentials));
    }

    /** Returns default settings for this profile. */
    public ClientSettings settings() {
        return ClientSettings.of(bootstrap).withCredentials(credentials);
    }

    /**
     * Returns a value as text. An empty one counts as not set, because Compose and CI systems set
     * variables so.
     */
    private static Optional<String> text(Object value) {
        return Optional.ofNullable(
                        value instanceof List<?> list
                                ? Joiner.on(',').skipNulls().join(list)
                                : value)
                .map(Object::toString)
                .filter(text -> !text.isBlank());
    }

    private static Credentials credentials(Function<String, Optional<Path>> files) {
        return new Credentials(
                files.apply("tls-ca"),
                files.apply("tls-cert"),
                files.apply("tls-key"),
                files.apply("token-file"));
    }

    private static Map<?, ?> profile(Path file, Optional<String> name) {
        Map<String, Map<?, ?>> profiles = new TreeMap<>();
        mapping(file, parse(file))
                .forEach((key, value) -> profiles.put(String.valueOf(key), mapping(file, value)));
        if (name.isPresent() && !profiles.containsKey(name.get())) {
            throw new IllegalArgumentException(
                    "%s has no profile '%s', only %s"
                            .formatted(file, name.get(), profiles.keySet()));
        }
        Map<?, ?> profile = profiles.getOrDefault(name.orElse("default"), Map.of());
        for (Object key : profile.keySet()) {
            if (!KEYS.contains(String.valueOf(key))) {
                throw new IllegalArgumentException(
                        "%s: there is no key '%s', only %s".formatted(file, key, KEYS));
            }
        }
        return profile;
    }

    private static Object parse(Path file) {
        try (InputStream in = new FileInputStream(file.toFile())) {
            return new Yaml(new SafeConstructor(new LoaderOptions())).load(in);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the profiles: " + e.getMessage(), e);
        } catch (YAMLException e) {
            throw new IllegalArgumentException(file + " is not valid YAML: " + e.getMessage(), e);
        }
    }

    private static Map<?, ?> mapping(Path file, Object value) {
        if (value != null && !(value instanceof Map)) {
            throw new IllegalArgumentException(
                    file
                            + " must contain names of profiles, such as 'default:', each with its keys indented below");
        }
        return value == null ? Map.of() : (Map<?, ?>) value;
    }
}
