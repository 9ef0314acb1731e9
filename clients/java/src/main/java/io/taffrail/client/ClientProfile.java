// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.client.connection.ArgumentChecks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Cluster and credentials that the environment and the file {@code ~/.config/taffrail/config.yaml}
 * name, as the command line reads them. See {@code docs/reference/security.md}.
 *
 * @param bootstrap addresses of brokers, {@code host:port,host:port,…}
 * @param rack see {@link ClientSettings#rack}
 */
public record ClientProfile(String bootstrap, Credentials credentials, String rack) {
    private static final String DEFAULT = "default";
    private static final String FILE_VARIABLE = "TAFFRAIL_CLIENT_CONFIG";
    private static final String PROFILE_VARIABLE = "TAFFRAIL_PROFILE";

    /**
     * Reads a profile. Variables count before the file, unless the caller names a profile: then
     * they are ignored, because they may belong to another cluster.
     *
     * @param name empty means {@code TAFFRAIL_PROFILE}, or {@code default} if the file has that
     * @param environment usually {@link System#getenv()}
     * @throws IllegalArgumentException if the file is invalid, lacks the profile, or leaves the
     *     address in doubt
     */
    public static ClientProfile load(Optional<String> name, Map<String, String> environment) {
        return load(name, Optional.empty(), environment);
    }

    /**
     * Reads a profile as {@link #load(Optional, Map)} does.
     *
     * @param bootstrap addresses that count before all others, so that the profile needs none
     */
    public static ClientProfile load(
            Optional<String> name, Optional<String> bootstrap, Map<String, String> environment) {
        if (name.isEmpty() && bootstrap.isEmpty()) {
            ArgumentChecks.ofVariables(environment.keySet());
        }
        Path home = Path.of(variable(environment, "HOME").orElse(System.getProperty("user.home")));
        Path usual =
                variable(environment, "XDG_CONFIG_HOME")
                        .map(Path::of)
                        .orElse(home.resolve(".config"))
                        .resolve("taffrail/config.yaml");
        Optional<Path> given = variable(environment, FILE_VARIABLE).map(Path::of);
        Optional<String> wanted = name.or(() -> variable(environment, PROFILE_VARIABLE));
        ClientProfileFile file =
                ClientProfileFile.read(
                        given.orElse(usual), given.isPresent() || wanted.isPresent());
        Map<String, String> stored =
                wanted.isPresent() || file.names().contains(DEFAULT)
                        ? file.profile(wanted.orElse(DEFAULT))
                        : Map.of();
        Map<String, String> overrides = name.isPresent() ? Map.of() : environment;
        String address =
                bootstrap
                        .or(() -> variable(overrides, "TAFFRAIL_BOOTSTRAP"))
                        .or(() -> wanted.map(profile -> address(file, profile)))
                        .orElseGet(() -> defaultAddress(file, environment));
        Function<String, Path> resolve =
                path ->
                        path.startsWith("~/")
                                ? home.resolve(path.substring(2))
                                : file.path().resolveSibling(path);
        return new ClientProfile(
                address,
                credentials(key -> variable(overrides, variableOf(key)).map(Path::of))
                        .or(credentials(key -> Optional.ofNullable(stored.get(key)).map(resolve))),
                variable(overrides, variableOf("rack"))
                        .orElse(stored.getOrDefault("rack", ""))
                        .strip());
    }

    private static String address(ClientProfileFile file, String name) {
        String address = file.profile(name).get("bootstrap");
        if (address == null) {
            throw new IllegalArgumentException(
                    "%s: the profile '%s' has no bootstrap: add 'bootstrap: HOST:PORT' to it"
                            .formatted(file.path(), name));
        }
        return address;
    }

    /** Returns the address if no profile is named. Fails at any sign that another one was meant. */
    private static String defaultAddress(ClientProfileFile file, Map<String, String> environment) {
        if (!file.names().isEmpty()) {
            requireNotEmpty(environment, FILE_VARIABLE);
        }
        if (!Set.of(DEFAULT).containsAll(file.names())) {
            requireNotEmpty(environment, PROFILE_VARIABLE);
        }
        if (file.names().contains(DEFAULT)) {
            return address(file, DEFAULT);
        }
        file.names().forEach(file::profile); // finds profiles that are one level too deep
        if (variable(environment, FILE_VARIABLE).isPresent()
                || file.names().stream().anyMatch(DEFAULT::equalsIgnoreCase)) {
            throw file.lacks(DEFAULT);
        }
        Path misnamed = file.path().resolveSibling("config.yml");
        if (file.names().isEmpty() && Files.exists(misnamed)) {
            throw new IllegalArgumentException(misnamed + " is not read: rename it to config.yaml");
        }
        return "localhost:9650";
    }

    private static void requireNotEmpty(Map<String, String> environment, String name) {
        if (environment.containsKey(name) && variable(environment, name).isEmpty()) {
            throw new IllegalArgumentException(
                    "the environment variable "
                            + name
                            + " is empty, so it is unclear which cluster is meant: set or unset it");
        }
    }

    private static String variableOf(String key) {
        return "TAFFRAIL_CLIENT_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /** Returns default settings for this profile. */
    public ClientSettings settings() {
        return ClientSettings.of(bootstrap).withCredentials(credentials).withRack(rack);
    }

    /**
     * Returns a variable. An empty one counts as not set, because Compose and CI systems set
     * variables so.
     */
    private static Optional<String> variable(Map<String, String> environment, String name) {
        return Optional.ofNullable(environment.get(name)).filter(text -> !text.isBlank());
    }

    private static Credentials credentials(Function<String, Optional<Path>> files) {
        return new Credentials(
                files.apply("tls-ca"),
                files.apply("tls-cert"),
                files.apply("tls-key"),
                files.apply("token-file"));
    }
}
