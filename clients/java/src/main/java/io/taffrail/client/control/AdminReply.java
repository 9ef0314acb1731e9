// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Pairs the result of an admin call with the protobuf message from which it was read, so that the
 * command line can print the message as JSON. If the answer had several pages, the message has the
 * contents of all. Immutable.
 */
public final class AdminReply<T> {
    private final Message message;
    private final T value;

    AdminReply(Message message, T value) {
        this.message = message;
        this.value = value;
    }

    static <M extends Message, T> AdminReply<T> of(M message, Function<M, T> reader) {
        return new AdminReply<>(message, reader.apply(message));
    }

    static <M extends Message, T> List<AdminReply<T>> each(
            List<M> messages, Function<M, T> reader) {
        return messages.stream().map(message -> of(message, reader)).toList();
    }

    public Message message() {
        return message;
    }

    public T value() {
        return value;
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
