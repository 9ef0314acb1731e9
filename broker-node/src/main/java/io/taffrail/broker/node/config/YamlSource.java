// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.api.yaml.InvalidYamlException;
import io.taffrail.api.yaml.WrongEncodingException;
import io.taffrail.api.yaml.YamlNodes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Reader of the configuration file, which may contain {@code node.id: 3}, or {@code node:} and
 * below it {@code id: 3}. A list becomes a text with its items, separated by commas. Values are
 * kept as they are written, because a conversion to a number and back could change them.
 */
final class YamlSource {
    private final Path file;
    private final List<String> problems;
    private final List<RawConfigValue> given = new ArrayList<>();
    private final Set<Node> seen = new HashSet<>(); // a node that comes again is an alias

    private YamlSource(Path file, List<String> problems) {
        this.file = file;
        this.problems = problems;
    }

    static List<RawConfigValue> read(Path file, List<String> problems) {
        try {
            YamlSource source = new YamlSource(file, problems);
            source.parse(Files.readAllBytes(file));
            return RelativePaths.resolve(file, source.given);
        } catch (NoSuchFileException e) {
            problems.add(file + " does not exist");
        } catch (AccessDeniedException e) {
            problems.add(file + " cannot be read: permission denied");
        } catch (IOException e) {
            problems.add(file + " cannot be read: " + e.getMessage());
        }
        return List.of();
    }

    private void parse(byte[] bytes) throws IOException {
        try {
            readDocuments(YamlNodes.readAll(new ByteArrayInputStream(bytes)));
        } catch (InvalidYamlException e) {
            problems.add(
                    where(e.line().orElse(1))
                            + (e.problem().contains("TAB")
                                    ? " is indented with a tab: YAML takes spaces only"
                                    : " is not YAML: " + e.problem()));
        } catch (WrongEncodingException e) {
            problems.add(firstWrongByte(bytes, e.expected()));
        }
    }

    /** Finds the line for the message, because a reader does not say where it has failed. */
    private String firstWrongByte(byte[] bytes, Charset charset) {
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        CharBuffer before = CharBuffer.allocate(bytes.length);
        charset.newDecoder().decode(rest, before, true);
        int line = 1 + (int) before.flip().chars().filter(c -> c == '\n').count();
        return "%s is not %s: byte 0x%02x. Save the file as UTF-8"
                .formatted(where(line), charset, rest.get());
    }

    private void readDocuments(List<Node> documents) {
        if (documents.isEmpty() || YamlNodes.isNull(documents.getFirst())) {
            return;
        }
        if (!(documents.getFirst() instanceof MappingNode root)) {
            problems.add(file + " contains no keys: expected lines such as 'node.id: 1'");
            return;
        }
        readMap("", root);
        if (documents.size() > 1) {
            problems.add(
                    where(documents.get(1))
                            + ": a second document begins here, but the file must have only one");
        }
    }

    private void readMap(String prefix, MappingNode map) {
        seen.add(map);
        for (NodeTuple entry : map.getValue()) {
            String where = where(entry.getKeyNode());
            if (entry.getKeyNode() instanceof ScalarNode name && seen.add(name)) {
                readValue(prefix + name.getValue(), entry.getValueNode(), where);
            } else {
                problems.add(where + " is not YAML: expected a name before the colon");
            }
        }
    }

    private void readValue(String key, Node value, String where) {
        if (!seen.add(value)) {
            given.add(new RawConfigValue(key, refuseAlias(key, value, where), where));
        } else if (value instanceof MappingNode map) {
            readMap(key + ".", map);
        } else if (value instanceof SequenceNode list) {
            given.add(new RawConfigValue(key, join(key, list, where), where));
        } else if (!YamlNodes.isNull(value) || !ConfigTable.isPrefix(key)) {
            given.add(new RawConfigValue(key, text((ScalarNode) value), where));
        } // else: a section in which every line is commented out
    }

    private String join(String key, SequenceNode list, String where) {
        List<String> items = new ArrayList<>();
        for (Node item : list.getValue()) {
            if (!seen.add(item)) {
                items.add(refuseAlias(key, item, where));
            } else if (item instanceof ScalarNode scalar) {
                items.add(text(scalar));
            } else {
                problems.add(
                        "%s: %s contains a list of lists or maps: expected a list of values"
                                .formatted(where(item), key));
            }
        }
        return String.join(",", items);
    }

    /** Notes the problem, and returns the name of the alias in place of a value. */
    private String refuseAlias(String key, Node alias, String where) {
        problems.add(
                "%s: %s is a YAML alias, which is not supported: write the value"
                        .formatted(where, key));
        return alias.getAnchor();
    }

    private static String text(ScalarNode value) {
        return YamlNodes.isNull(value) ? "" : value.getValue().strip();
    }

    private String where(Node node) {
        return where(YamlNodes.lineOf(node));
    }

    private String where(int line) {
        return file + " line " + line;
    }
}
