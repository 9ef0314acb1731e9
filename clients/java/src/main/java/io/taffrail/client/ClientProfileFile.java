// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.api.yaml.InvalidYamlException;
import io.taffrail.api.yaml.WrongEncodingException;
import io.taffrail.api.yaml.YamlNodes;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Contents of a file with profiles. Each mistake in it is an {@link IllegalArgumentException}. */
final class ClientProfileFile {
    private static final List<String> KEYS =
            List.of("bootstrap", "tls-ca", "tls-cert", "tls-key", "token-file", "rack");

    private final Path path;
    private final Map<String, Map<String, Node>> profiles = new TreeMap<>();

    private ClientProfileFile(Path path, Optional<Node> document) {
        this.path = path;
        if (document.isPresent()) {
            mapping(document.get()).forEach((name, keys) -> profiles.put(name, mapping(keys)));
        }
    }

    /** Reads the file. One that does not exist has no profiles, unless it is {@code required}. */
    static ClientProfileFile read(Path path, boolean required) {
        return new ClientProfileFile(
                path, required || mayExist(path) ? parse(path) : Optional.empty());
    }

    /** Returns true also for a broken link, and for a folder that this user may not open. */
    private static boolean mayExist(Path path) {
        return Files.exists(path.getParent(), LinkOption.NOFOLLOW_LINKS)
                && !Files.notExists(path, LinkOption.NOFOLLOW_LINKS);
    }

    Path path() {
        return path;
    }

    Set<String> names() {
        return profiles.keySet();
    }

    /** Returns the keys of a profile that have a value. */
    Map<String, String> profile(String name) {
        if (!profiles.containsKey(name)) {
            throw lacks(name);
        }
        Map<String, String> values = new HashMap<>();
        profiles.get(name).forEach((key, value) -> values.put(key, text(name, key, value)));
        values.values().removeIf(String::isBlank);
        return values;
    }

    IllegalArgumentException lacks(String name) {
        return new IllegalArgumentException(
                "%s has no profile '%s', only %s".formatted(path, name, names()));
    }

    private String text(String name, String key, Node value) {
        if (!KEYS.contains(key)) {
            throw new IllegalArgumentException(
                    "%s, profile '%s': there is no key '%s', only %s"
                            .formatted(path, name, key, KEYS));
        }
        List<Node> items = value instanceof SequenceNode list ? list.getValue() : List.of(value);
        boolean isAddress = key.equals("bootstrap");
        if ((items.size() > 1 && !isAddress)
                || !items.stream().allMatch(ClientProfileFile::isText)) {
            throw new IllegalArgumentException(
                    "%s, profile '%s': %s must be %s".formatted(path, name, key, expected(key)));
        }
        return items.stream()
                .filter(item -> !YamlNodes.isNull(item))
                .map(item -> ((ScalarNode) item).getValue())
                .collect(Collectors.joining(","));
    }

    /** Returns false also for a value such as {@code !env HOST}, whose tag would have no effect. */
    private static boolean isText(Node node) {
        return node instanceof ScalarNode && node.getTag().startsWith(Tag.PREFIX);
    }

    private static String expected(String key) {
        return switch (key) {
            case "bootstrap" -> "host:port or a list of these";
            case "rack" -> "one name";
            default -> "one path";
        };
    }

    private Map<String, Node> mapping(Node node) {
        Map<String, Node> entries = new LinkedHashMap<>();
        if (YamlNodes.isNull(node)) {
            return entries;
        }
        if (!(node instanceof MappingNode mapping)) {
            throw notProfiles();
        }
        for (NodeTuple entry : mapping.getValue()) {
            if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                throw notProfiles();
            }
            if (entries.put(key.getValue(), entry.getValueNode()) != null) {
                throw notYaml(
                        path,
                        "line %d: while constructing a mapping, found duplicate key %s"
                                .formatted(YamlNodes.lineOf(key), key.getValue()));
            }
        }
        return entries;
    }

    private IllegalArgumentException notProfiles() {
        return new IllegalArgumentException(
                path
                        + " must contain names of profiles, such as 'default:', each with its keys indented below");
    }

    private static Optional<Node> parse(Path path) {
        try (InputStream in = new FileInputStream(path.toFile())) {
            return YamlNodes.readMerged(in);
        } catch (InvalidYamlException e) {
            String line = e.line().isPresent() ? "line " + e.line().getAsInt() + ": " : "";
            throw notYaml(path, line + e.getMessage());
        } catch (WrongEncodingException e) {
            throw notYaml(path, "it has another encoding, such as Windows-1252: save it as UTF-8");
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the profiles: " + e.getMessage(), e);
        }
    }

    private static IllegalArgumentException notYaml(Path path, String problem) {
        return new IllegalArgumentException(path + " is not valid YAML: " + problem);
    }
}
