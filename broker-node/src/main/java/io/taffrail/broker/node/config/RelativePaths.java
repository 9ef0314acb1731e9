// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.broker.admin.requests.NodeSetting;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Resolves the relative paths in a node's configuration, and words the messages about missing files
 * and misleading paths. A relative path starts at the working directory. A file that the node only
 * reads may also be beside the configuration file that names it. With $HERE/ in front, a path in
 * that file is always beside it.
 */
public final class RelativePaths {
    private static final Set<String> READ =
            Set.of(
                    "tls.certificate",
                    "tls.key",
                    "tls.api.certificate",
                    "tls.api.key",
                    "tls.ca",
                    "jwt.keys",
                    "jwt.fetch.ca",
                    "jwt.fetch.token.file",
                    "tier.s3.ca.file");

    /** Keys of what a node creates. Their place must not depend on what exists. */
    private static final Set<String> WRITTEN = Set.of("data.dir", "audit.file", "tier.store");

    private static final String HERE = "$HERE/";

    private RelativePaths() {}

    /**
     * Returns the values of a configuration file, with full paths for the files that exist only
     * beside it.
     */
    static List<RawConfigValue> resolve(Path file, List<RawConfigValue> values) {
        return values.stream().map(given -> resolve(file, given)).toList();
    }

    private static RawConfigValue resolve(Path file, RawConfigValue given) {
        if (given.value().startsWith(HERE)
                && (READ.contains(given.key()) || WRITTEN.contains(given.key()))) {
            File named = new File(folderOf(file).toFile(), given.value().substring(HERE.length()));
            return new RawConfigValue(given.key(), named.toString(), given.where());
        }
        if (!isMissing(given.key(), given.value())) {
            return given;
        }
        File beside = new File(folderOf(file).toFile(), given.value());
        return beside.exists()
                ? new RawConfigValue(given.key(), beside.toString(), given.where())
                : given;
    }

    /**
     * Returns where each missing file was looked for. Omits the value, which may be a secret in
     * place of a path.
     */
    public static List<String> missing(List<NodeSetting> settings, Optional<Path> file) {
        return settings.stream()
                .filter(each -> isMissing(each.name(), each.value()))
                .map(each ->
                        "The file of %s (%s) is not in the working directory %s%s"
                                .formatted(
                                        each.name(),
                                        each.source(),
                                        workingDirectory(),
                                        otherFolder(each, file)
                                                .map(folder -> " or in " + folder)
                                                .orElse("")))
                .toList();
    }

    /**
     * Returns a warning for each path that a reader of the configuration file may expect beside it.
     */
    public static List<String> warnings(List<NodeSetting> settings, Optional<Path> file) {
        return settings.stream()
                .filter(each ->
                        WRITTEN.contains(each.name())
                                && isRelative(each.value())
                                && otherFolder(each, file).isPresent())
                .map(each ->
                        "%s is '%s' (%s), which starts at the working directory %s and not beside that file: write the full path"
                                .formatted(
                                        each.name(),
                                        each.value(),
                                        each.source(),
                                        workingDirectory()))
                .toList();
    }

    private static Optional<Path> otherFolder(NodeSetting setting, Optional<Path> file) {
        return file.filter(path -> setting.source().startsWith(path + " line "))
                .map(RelativePaths::folderOf)
                .filter(folder -> !folder.normalize().equals(workingDirectory()));
    }

    private static boolean isMissing(String key, String value) {
        return READ.contains(key) && isRelative(value) && !new File(value).exists();
    }

    private static boolean isRelative(String value) {
        return !value.isEmpty()
                && !value.startsWith("~")
                && !value.contains("://")
                && !new File(value).isAbsolute();
    }

    private static Path folderOf(Path file) {
        return file.toAbsolutePath().getParent();
    }

    private static Path workingDirectory() {
        return Path.of("").toAbsolutePath();
    }
}
