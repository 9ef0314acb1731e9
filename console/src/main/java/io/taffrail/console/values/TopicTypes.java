// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Says which protobuf message types the record keys and the record values of each topic have. A
 * topic name that ends with {@code *} is a prefix. The exact name counts first, and then the
 * longest prefix.
 */
public record TopicTypes(Map<String, MessageType> keys, Map<String, MessageType> values) {
    public static final TopicTypes NONE = new TopicTypes(Map.of(), Map.of());

    public Optional<MessageType> ofKeys(String topic) {
        return find(keys, topic);
    }

    public Optional<MessageType> ofValues(String topic) {
        return find(values, topic);
    }

    private static Optional<MessageType> find(Map<String, MessageType> types, String topic) {
        return Optional.ofNullable(types.get(topic))
                .or(() ->
                        types.keySet().stream()
                                .filter(name ->
                                        name.endsWith("*")
                                                && topic.startsWith(
                                                        name.substring(0, name.length() - 1)))
                                .max(Comparator.comparingInt(String::length))
                                .map(types::get));
    }
}
