// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Readers of the command line and the environment, the configuration sources that are not files.
 */
final class ConfigSources {
    static final String PREFIX = "TAFFRAIL_";

    /**
     * Variables that the launcher and the command-line client read, and the usual ones of install
     * scripts.
     */
    private static final Set<String> OF_OTHERS =
            Set.of(
                    "TAFFRAIL_JAVA_OPTS",
                    "TAFFRAIL_BOOTSTRAP",
                    "TAFFRAIL_PROFILE",
                    "TAFFRAIL_HOME",
                    "TAFFRAIL_VERSION");

    /**
     * Variables that Kubernetes sets in every container of a namespace that has a Service whose
     * name begins with taffrail. No configuration key has such a name.
     */
    private static final Pattern OF_KUBERNETES =
            Pattern.compile(
                    "TAFFRAIL_(.*_)?(SERVICE_HOST|SERVICE_PORT(_.*)?"
                            + "|PORT(_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)");

    private ConfigSources() {}

    /** Reads {@code --set key=value}. */
    static List<RawConfigValue> commandLine(List<String> sets, List<String> problems) {
        List<RawConfigValue> given = new ArrayList<>();
        for (String set : sets) {
            int equals = set.indexOf('=');
            if (equals < 1) {
                problems.add("--set " + set + ": expected --set key=value");
            } else {
                String key = set.substring(0, equals).strip();
                given.add(new RawConfigValue(key, set.substring(equals + 1).strip(), "--set"));
            }
        }
        return given;
    }

    /**
     * Reads {@code TAFFRAIL_NODE_ID=3} as {@code node.id} 3. An empty variable clears a key that
     * may be empty. For any other key it is ignored, because Compose and CI systems set a variable
     * to an empty text if they have no value for it.
     */
    static List<RawConfigValue> environment(Map<String, String> environment) {
        List<RawConfigValue> given = new ArrayList<>();
        new TreeMap<>(environment)
                .forEach((name, value) -> {
                    if (name.startsWith(PREFIX)
                            && isOurs(name)
                            && (!value.isBlank() || mayBeEmpty(keyOf(name)))) {
                        given.add(
                                new RawConfigValue(
                                        keyOf(name), value.strip(), "environment " + name));
                    }
                });
        return given;
    }

    private static boolean isOurs(String name) {
        return !OF_OTHERS.contains(name)
                && !name.startsWith(PREFIX + "CLIENT_")
                && !OF_KUBERNETES.matcher(name).matches();
    }

    private static boolean mayBeEmpty(String key) {
        return ConfigTable.named(key).filter(known -> known.problemWith("").isEmpty()).isPresent();
    }

    private static String keyOf(String name) {
        return name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '.');
    }
}
