// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.produce;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.taffrail.broker.connection.ParsedRequest;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/** Received message, or the reason why it could not be parsed. */
sealed interface Inbound<T> extends ParsedRequest {
    /**
     * Parsed message.
     *
     * @param raw encoded message. {@code value} consists of views of it and keeps it in memory
     */
    record Message<T>(T value, ByteString raw) implements Inbound<T> {
        @Override
        public Optional<MessageLite> parsed() {
            return Optional.of((MessageLite) value);
        }

        @Override
        public int bytes() {
            return raw.size();
        }
    }

    /** Bytes that are not a message of the expected type. */
    record Malformed<T>(String why) implements Inbound<T> {
        @Override
        public Optional<MessageLite> parsed() {
            return Optional.empty();
        }

        @Override
        public int bytes() {
            return 0;
        }

        LogFailure failure() {
            return LogFailure.invalidArgument("request", "cannot be parsed: " + why);
        }
    }
}
