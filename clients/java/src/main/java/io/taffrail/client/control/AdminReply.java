// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Pairs the result of an admin call with the protobuf message from which it was read, so that the
 * command line can print the message as JSON. If the answer had several pages, the message has the
 * contents of all. Immutable.
 */
public record AdminReply<T>(Message message, T value) {
    static <M extends Message, T> AdminReply<T> of(M message, Function<M, T> reader) {
        return new AdminReply<>(message, reader.apply(message));
    }

    static <M extends Message, T> List<AdminReply<T>> each(
            List<M> messages, Function<M, T> reader) {
        return messages.stream().map(message -> of(message, reader)).toList();
    }

    /** Reads results that have the order of the keys in their request. */
    static <K, M extends Message, T> Map<K, AdminReply<T>> byKey(
            List<K> keys, List<M> results, BiFunction<K, M, T> reader) {
        Map<K, AdminReply<T>> replies = new LinkedHashMap<>();
        for (int n = 0; n < Math.min(keys.size(), results.size()); n++) {
            K key = keys.get(n);
            replies.put(key, of(results.get(n), result -> reader.apply(key, result)));
        }
        return replies;
    }

    /** Returns the values in their order, in a list that the caller may change. */
    public static <T> List<T> values(List<AdminReply<T>> replies) {
        return replies.stream()
                .map(AdminReply::value)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    static <K, T> Map<K, T> valuesByKey(Map<K, AdminReply<T>> replies) {
        Map<K, T> values = new LinkedHashMap<>();
        replies.forEach((key, reply) -> values.put(key, reply.value));
        return values;
    }
}
