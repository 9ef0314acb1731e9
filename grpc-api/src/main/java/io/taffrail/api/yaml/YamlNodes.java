// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.yaml;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.reader.UnicodeReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reader of YAML files in UTF-8, or in UTF-16 with a byte-order mark, of at most 3 Mi characters.
 * It returns SnakeYAML's nodes, because they keep their lines and their text. As Java objects, the
 * names {@code no} and {@code 1.10} would become {@code false} and {@code 1.1}.
 */
public final class YamlNodes {
    private YamlNodes() {}

    /** Reads the only document, if there is one, and applies its merge keys ({@code <<}). */
    public static Optional<Node> readMerged(InputStream in)
            throws IOException, InvalidYamlException {
        LoaderOptions options = new LoaderOptions();
        options.setMergeOnCompose(true);
        options.setMaxAliasesForCollections(100_000); // callers read to a fixed depth
        return Optional.ofNullable(
                read(in, text -> new MergingComposer(text, options).getSingleNode()));
    }

    /** Composer that refuses to merge a mapping into itself, where SnakeYAML would loop forever. */
    private static final class MergingComposer extends Composer {
        MergingComposer(UnicodeReader text, LoaderOptions options) {
            super(new ParserImpl(new StreamReader(text), options), new Resolver(), options);
        }

        @Override
        protected void composeMappingChildren(List<NodeTuple> children, MappingNode mapping) {
            super.composeMappingChildren(children, mapping);
            NodeTuple entry = children.getLast();
            Node value = entry.getValueNode();
            List<Node> merged =
                    value instanceof SequenceNode list ? list.getValue() : List.of(value);
            if (entry.getKeyNode().getTag().equals(Tag.MERGE) && merged.contains(mapping)) {
                throw new YAMLException(
                        "the mapping in line %d is merged into itself".formatted(lineOf(mapping)));
            }
        }
    }

    /** Reads all documents as they are written. An alias is the same object as its anchor. */
    public static List<Node> readAll(InputStream in) throws IOException, InvalidYamlException {
        LoaderOptions options = new LoaderOptions();
        options.setTagInspector(_ -> true); // no object is ever built from a tag
        return read(
                in,
                text -> {
                    List<Node> documents = new ArrayList<>();
                    new Yaml(options).composeAll(text).forEach(documents::add);
                    return documents;
                });
    }

    private static <T> T read(InputStream in, Function<UnicodeReader, T> parser)
            throws IOException, InvalidYamlException {
        UnicodeReader text = new UnicodeReader(in);
        try {
            return parser.apply(text);
        } catch (YAMLException e) {
            if (e.getCause() instanceof CharacterCodingException) {
                throw new WrongEncodingException(Charset.forName(text.getEncoding()));
            }
            if (e.getCause() instanceof IOException unreadable) {
                throw unreadable;
            }
            throw new InvalidYamlException(e);
        }
    }

    /** Returns the line in which the node begins, from 1. */
    public static int lineOf(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    /** Returns whether the value is left out, or written as {@code null} or {@code ~}. */
    public static boolean isNull(Node node) {
        return node.getTag().equals(Tag.NULL);
    }
}
