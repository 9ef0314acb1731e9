// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Reader of the configuration file, which may contain {@code node.id: 3}, or {@code node:} and
 * below it {@code id: 3}. A list becomes a text with its items, separated by commas. Values are
 * kept as they are written, because a conversion to a number and back could change them.
 */
final class YamlSource {
    private final Path file;
    private final YAMLParser parser;
    private final List<String> problems;
    private final List<GivenValue> given = new ArrayList<>();

    private YamlSource(Path file, YAMLParser parser, List<String> problems) {
        this.file = file;
        this.parser = parser;
        this.problems = problems;
    }

    static List<GivenValue> read(Path file, List<String> problems) {
        try {
            String text = TextFile.decode(Files.readAllBytes(file));
            try (YAMLParser parser = new YAMLFactory().createParser(text)) {
                YamlSource source = new YamlSource(file, parser, problems);
                source.readDocument();
                return RelativePaths.resolve(file, source.given);
            }
        } catch (NoSuchFileException e) {
            problems.add(file + " does not exist");
        } catch (TextFile.NotTextException e) {
            problems.add(file + " line " + e.line() + " " + e.getMessage());
        } catch (JsonProcessingException e) {
            problems.add(file + " " + notYaml(e));
        } catch (AccessDeniedException e) {
            problems.add(file + " cannot be read: permission denied");
        } catch (IOException e) {
            problems.add(file + " cannot be read: " + e.getMessage());
        }
        return List.of();
    }

    /**
     * Returns the line at which the parser stopped, and the reason. The exception's own message is
     * not used, because it begins with the surrounding construct and the line of that construct.
     */
    private static String notYaml(JsonProcessingException e) {
        if (e.getCause() instanceof MarkedYAMLException marked && marked.getProblemMark() != null) {
            int line = marked.getProblemMark().getLine() + 1;
            return "line "
                    + line
                    + (marked.getProblem().contains("TAB")
                            ? " is indented with a tab: YAML takes spaces only"
                            : " is not YAML: " + marked.getProblem());
        }
        int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
        return "line "
                + line
                + " is not YAML: "
                + e.getOriginalMessage().lines().findFirst().orElse("");
    }

    private void readDocument() throws IOException {
        JsonToken token = parser.nextToken();
        if (token == null || token == JsonToken.VALUE_NULL) {
            return;
        }
        if (token != JsonToken.START_OBJECT) {
            problems.add(file + " contains no keys: expected lines such as 'node.id: 1'");
            return;
        }
        readMap("");
        if (parser.nextToken() != null) {
            problems.add(
                    where() + ": a second document begins here, but the file must have only one");
        }
    }

    private void readMap(String prefix) throws IOException {
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = prefix + parser.currentName();
            String where = where();
            JsonToken token = parser.nextToken();
            if (token == JsonToken.START_OBJECT) {
                readMap(key + ".");
            } else if (token == JsonToken.START_ARRAY) {
                given.add(new GivenValue(key, list(key), where));
            } else if (token != JsonToken.VALUE_NULL || !ConfigTable.isPrefix(key)) {
                given.add(new GivenValue(key, scalar(key, token), where));
            } // else: a section in which every line is commented out
        }
    }

    private String list(String key) throws IOException {
        List<String> items = new ArrayList<>();
        JsonToken token = parser.nextToken();
        while (token != JsonToken.END_ARRAY) {
            if (token.isScalarValue()) {
                items.add(scalar(key, token));
            } else {
                problems.add(
                        where()
                                + ": "
                                + key
                                + " contains a list of lists or maps: expected a list of values");
                parser.skipChildren();
            }
            token = parser.nextToken();
        }
        return String.join(",", items);
    }

    private String scalar(String key, JsonToken token) throws IOException {
        if (parser.isCurrentAlias()) {
            problems.add(
                    where()
                            + ": "
                            + key
                            + " is a YAML alias, which is not supported: write the value");
        }
        return token == JsonToken.VALUE_NULL ? "" : parser.getText().strip();
    }

    private String where() {
        return file + " line " + parser.currentTokenLocation().getLineNr();
    }
}
