// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.taffrail.cli.JsonLines;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Printer of the messages in {@link AdminReply}s, with protobuf's {@link JsonFormat}. Thread-safe.
 */
public final class ProtoJson {
    private static final JsonFactory JSON = new JsonFactory();
    private static final String STATUS = "google.rpc.Status";

    /** Fields that are no part of a result. */
    private static final Set<String> LEFT_OUT =
            Set.of(
                    "taffrail.v1.DescribeGroupResponse.next_page_token",
                    "taffrail.v1.GroupPosition.grant",
                    "taffrail.v1.PartitionRef.topic_id");

    /** Messages that are printed with zeros if they are absent. */
    private static final Set<String> ALSO_IF_ABSENT =
            Set.of("taffrail.v1.GroupPosition.position", "taffrail.v1.ReplicaProgress.lag_time");

    private ProtoJson() {}

    /** Prints a message as one line. */
    public static void print(OutputStream out, AdminReply<?> reply) throws IOException {
        JsonLines.print(out, json -> fields(json, reply));
    }

    /** Prints each message as one line. */
    public static <T> void print(OutputStream out, List<AdminReply<T>> replies) throws IOException {
        print(out, replies, value -> Optional.empty());
    }

    /**
     * Prints each message as one line. Its {@code error} has names instead of a {@code
     * google.rpc.Status}, which has only a number as its code.
     */
    public static <T> void print(
            OutputStream out,
            Collection<AdminReply<T>> replies,
            Function<T, Optional<TaffrailException>> error)
            throws IOException {
        try (JsonLines lines = new JsonLines(out)) {
            for (AdminReply<T> reply : replies) {
                lines.line(json -> {
                    fields(json, reply);
                    error(json, error.apply(reply.value()));
                });
            }
        }
    }

    /** Prints a message as one line, without the fields that have these names in JSON. */
    public static void printWithout(OutputStream out, AdminReply<?> reply, Set<String> names)
            throws IOException {
        JsonLines.print(out, json -> write(json, reply.message(), names));
    }

    /** Writes the fields of a message into the object that is open. */
    public static void fields(JsonGenerator json, AdminReply<?> reply) throws IOException {
        write(json, reply.message());
    }

    /** Writes the fields of the message in the field with this name in the .proto file. */
    public static void fieldsOf(JsonGenerator json, AdminReply<?> reply, String name)
            throws IOException {
        write(json, (Message) reply.message().getField(field(reply, name)));
    }

    /** Writes the fields of one message in a repeated field. */
    public static void fieldsOf(JsonGenerator json, AdminReply<?> reply, String name, int index)
            throws IOException {
        write(json, (Message) reply.message().getRepeatedField(field(reply, name), index));
    }

    private static FieldDescriptor field(AdminReply<?> reply, String name) {
        return reply.message().getDescriptorForType().findFieldByName(name);
    }

    private static void write(JsonGenerator json, Message message) throws IOException {
        write(json, message, Set.of());
    }

    /**
     * Copies the text of {@link JsonFormat} token by token, for the escapes of {@link JsonLines}.
     * Its own would let some control characters reach the terminal.
     */
    private static void write(JsonGenerator json, Message message, Set<String> without)
            throws IOException {
        Set<FieldDescriptor> alsoIfZero = new HashSet<>();
        Message shown = shown(message, alsoIfZero);
        JsonFormat.Printer printer = JsonFormat.printer().omittingInsignificantWhitespace();
        if (!alsoIfZero.isEmpty()) {
            printer = printer.includingDefaultValueFields(alsoIfZero);
        }
        try (JsonParser text = JSON.createParser(printer.print(shown))) {
            text.nextToken();
            while (text.nextToken() == JsonToken.FIELD_NAME) {
                if (without.contains(text.currentName())) {
                    text.nextToken();
                    text.skipChildren();
                } else {
                    json.copyCurrentStructure(text);
                }
            }
        }
    }

    /**
     * Returns the message without errors and {@link #LEFT_OUT} fields. Constants of a later version
     * become {@code …_UNSPECIFIED}, because they would be printed as numbers.
     *
     * @param alsoIfZero receives the remaining fields that have no presence
     */
    private static Message shown(Message message, Set<FieldDescriptor> alsoIfZero) {
        Message.Builder shown = message.newBuilderForType();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            boolean absent = field.hasPresence() && !message.hasField(field);
            if (isLeftOut(field) || (absent && !ALSO_IF_ABSENT.contains(field.getFullName()))) {
                continue;
            }
            if (!field.hasPresence()) {
                alsoIfZero.add(field);
            }
            Object value = message.getField(field);
            shown.setField(
                    field,
                    value instanceof List<?> values
                            ? values.stream().map(each -> shownValue(each, alsoIfZero)).toList()
                            : shownValue(value, alsoIfZero));
        }
        return shown.build();
    }

    private static Object shownValue(Object value, Set<FieldDescriptor> alsoIfZero) {
        if (value instanceof EnumValueDescriptor constant
                && constant.getType().findValueByNumber(constant.getNumber()) == null) {
            return constant.getType().findValueByNumber(0);
        }
        return value instanceof Message inner ? shown(inner, alsoIfZero) : value;
    }

    private static boolean isLeftOut(FieldDescriptor field) {
        return LEFT_OUT.contains(field.getFullName())
                || (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                        && field.getMessageType().getFullName().equals(STATUS));
    }

    private static void error(JsonGenerator json, Optional<TaffrailException> error)
            throws IOException {
        if (error.isPresent()) {
            json.writeObjectFieldStart("error");
            json.writeStringField("code", error.get().code());
            if (error.get().reason().isPresent()) {
                json.writeStringField("reason", error.get().reason().get().name());
            }
            json.writeStringField("message", error.get().getMessage());
            json.writeEndObject();
        }
    }
}
