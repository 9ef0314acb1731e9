// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.UninitializedMessageException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/**
 * Converts the messages of one protobuf type, taken from a {@code DescriptorSet}, between their
 * binary form and protobuf's JSON. Thread-safe.
 */
public final class MessageType {
    private final Descriptor type;
    private final TypeRegistry types;

    MessageType(Descriptor type, TypeRegistry types) {
        this.type = type;
        this.types = types;
    }

    public String name() {
        return type.getFullName();
    }

    String toJson(byte[] bytes) throws PayloadFormatException {
        try {
            new ProtobufTypeCheck(types).check(type, UnsafeByteOperations.unsafeWrap(bytes), 0);
            String json =
                    JsonFormat.printer()
                            .usingTypeRegistry(types)
                            .omittingInsignificantWhitespace()
                            .print(DynamicMessage.parseFrom(type, bytes));
            return JsonLayout.COMPACT.of(json, Integer.MAX_VALUE).orElse(json);
        } catch (PayloadFormatException
                | IOException
                | IllegalArgumentException e) { // the last for an impossible time
            throw new PayloadFormatException("not readable as " + name() + ": " + e.getMessage());
        }
    }

    /** Returns the message for its JSON in UTF-8. */
    public byte[] fromJson(byte[] json) throws PayloadFormatException {
        try {
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(json)).toString();
            StringWriter checked = new StringWriter();
            try (JsonGenerator out = JsonLayout.FACTORY.createGenerator(checked)) {
                new ProtobufJsonCheck(types).message(type, JsonTree.parse(text)).writeTo(out);
            }
            DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
            JsonFormat.parser().usingTypeRegistry(types).merge(checked.toString(), message);
            return message.build().toByteArray();
        } catch (CharacterCodingException e) {
            throw noJson("it is not valid UTF-8");
        } catch (JsonEOFException e) {
            throw noJson("it ends too early");
        } catch (JsonProcessingException e) {
            throw noJson(e.getOriginalMessage());
        } catch (PayloadFormatException | IOException | UninitializedMessageException e) {
            throw noJson(e.getMessage());
        }
    }

    private PayloadFormatException noJson(String reason) {
        return new PayloadFormatException("not JSON of " + name() + ": " + reason);
    }
}
