// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.math.BigInteger;
import java.util.Optional;
import java.util.Set;

/**
 * Decodes the bytes of record keys or values for display, in one {@link PayloadFormat}.
 * Thread-safe.
 */
public record PayloadDecoder(PayloadFormat form, Optional<MessageType> type) {
    public static final PayloadDecoder AUTO =
            new PayloadDecoder(PayloadFormat.AUTO, Optional.empty());

    /** Result for one key or value. */
    public sealed interface Decoded {}

    /** The bytes are text in UTF-8. */
    public record Text() implements Decoded {}

    /**
     * Meaning of the bytes as one line of JSON.
     *
     * @param label name of the form or the type
     */
    public record Json(String text, String label) implements Decoded {}

    /**
     * The bytes are shown as such.
     *
     * @param misfit reason, if they should have had another form
     */
    public record Binary(Optional<String> misfit) implements Decoded {}

    public Decoded decode(byte[] bytes) {
        try {
            return switch (form) {
                case AUTO ->
                        type.isPresent()
                                ? new Json(type.get().toJson(bytes), type.get().name())
                                : guess(bytes);
                case TEXT ->
                        UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8()
                                ? new Text()
                                : new Binary(Optional.of("not text in UTF-8"));
                case FIELDS -> fields(bytes);
                case INTEGER -> integer(bytes);
                case HEX -> new Binary(Optional.empty());
            };
        } catch (PayloadFormatException e) {
            return new Binary(Optional.of(e.getMessage()));
        }
    }

    private static Decoded guess(byte[] bytes) {
        ByteString view = UnsafeByteOperations.unsafeWrap(bytes);
        if (!TextGuess.mayBeMessage(view)) {
            return new Text();
        }
        if (fields(bytes) instanceof Json json) {
            return json;
        }
        return TextGuess.isText(view) ? new Text() : new Binary(Optional.empty());
    }

    private static Decoded fields(byte[] bytes) {
        try {
            return new Json(SchemalessProtobufPrinter.toJson(bytes), "protobuf by field numbers");
        } catch (PayloadFormatException e) {
            return new Binary(Optional.of("not readable as protobuf: " + e.getMessage()));
        }
    }

    private static Decoded integer(byte[] bytes) {
        return Set.of(2, 4, 8).contains(bytes.length)
                ? new Json(new BigInteger(bytes).toString(), "integer")
                : new Binary(Optional.of("not an integer, which has 2, 4 or 8 bytes"));
    }
}
