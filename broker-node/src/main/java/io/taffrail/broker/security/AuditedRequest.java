// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.Iterator;
import java.util.List;

/**
 * Copy of a request for the audit log. It is shortened before it is printed, because protobuf's
 * printer builds the whole text of a value, which can be four times as large. Immutable.
 *
 * @param type default instance of the request
 * @param encoded the copy, which takes less heap like this while it waits
 * @param shortened whether values are missing or truncated
 */
record AuditedRequest(Message type, ByteString encoded, boolean shortened) {
    /** Length of the longest valid value, that of a topic's setting. */
    private static final int VALUE_CHARACTERS = 1_000;

    private static final int MAX_ITEMS = 10_000;
    private static final int MAX_NESTED_ITEMS = 100;
    private static final int BRIEF_ITEMS = 3;

    /** Length from which a text continues in the next part. journald splits lines at 48 KiB. */
    private static final int PART_CHARACTERS = 8_000;

    /** Returns a copy with everything that a valid request can have. */
    static AuditedRequest whole(Message request) {
        return new Copy().of(request, MAX_ITEMS);
    }

    /** Returns a copy with only the first items of each list. */
    static AuditedRequest brief(Message request) {
        return new Copy().of(request, BRIEF_ITEMS);
    }

    /** Returns the text in at least one part. No item is split, and each is printed when needed. */
    Iterator<String> parts() {
        Iterator<String> items =
                Iterators.concat(
                        Iterators.transform(
                                decode().getAllFields().entrySet().iterator(),
                                field -> texts(field.getKey(), field.getValue())));
        return !items.hasNext()
                ? Iterators.singletonIterator("")
                : Iterators.transform(items, first -> part(first, items));
    }

    private static String part(String first, Iterator<String> following) {
        StringBuilder part = new StringBuilder(first);
        while (part.length() < PART_CHARACTERS && following.hasNext()) {
            part.append(' ').append(following.next());
        }
        return part.toString();
    }

    private Message decode() {
        try {
            return type.getParserForType().parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a request is damaged in memory", e);
        }
    }

    private Iterator<String> texts(FieldDescriptor field, Object value) {
        return value instanceof List<?> items
                ? Iterators.transform(items.iterator(), item -> text(field, List.of(item)))
                : Iterators.singletonIterator(text(field, value));
    }

    private String text(FieldDescriptor field, Object value) {
        return TextFormat.printer()
                .emittingSingleLine(true)
                .printToString(type.newBuilderForType().setField(field, value).build())
                .strip();
    }

    /** Maker of one copy. Leaves out unknown fields, which have no effect. */
    private static final class Copy {
        private boolean shortened;

        AuditedRequest of(Message request, int maxItems) {
            ByteString encoded = message(request, maxItems).toByteString();
            return new AuditedRequest(request.getDefaultInstanceForType(), encoded, shortened);
        }

        private Message message(Message original, int maxItems) {
            Message.Builder copy = original.newBuilderForType();
            original.getAllFields()
                    .forEach((field, value) -> copy.setField(field, value(value, maxItems)));
            return copy.build();
        }

        private Object value(Object original, int maxItems) {
            if (original instanceof List<?> items) {
                shortened |= items.size() > maxItems;
                return items.stream().limit(maxItems).map(item -> value(item, maxItems)).toList();
            }
            if (original instanceof String text && text.length() > VALUE_CHARACTERS) {
                shortened = true;
                return Ascii.truncate(text, VALUE_CHARACTERS, "...");
            }
            return original instanceof Message nested
                    ? message(nested, MAX_NESTED_ITEMS)
                    : original;
        }
    }
}
