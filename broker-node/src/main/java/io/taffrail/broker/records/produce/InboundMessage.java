// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.taffrail.api.SplitRequest;
import io.taffrail.broker.transport.connection.ParsedRequest;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/** Holds a request that a writing client has sent, or the reason why it could not be parsed. */
sealed interface InboundMessage<T> extends ParsedRequest {
    /**
     * Parsed message.
     *
     * @param raw encoded message. {@code value} consists of views of it and keeps it in memory
     * @param split present if {@code value} and {@code raw} lack the records of their only batch
     * @param loan of these records
     */
    record Message<T>(T value, ByteString raw, Optional<SplitRequest> split, Loan loan)
            implements InboundMessage<T> {
        Message(T value, ByteString raw) {
            this(value, raw, Optional.empty(), Loan.NONE);
        }

        @Override
        public Optional<MessageLite> parsed() {
            return Optional.of((MessageLite) value);
        }

        @Override
        public int bytes() {
            return raw.size() + (split.isPresent() ? split.get().recordsBytes() : 0);
        }

        @Override
        public void discard() {
            loan.end();
        }
    }

    /** Bytes that are not a message of the expected type. */
    record Malformed<T>(String why) implements InboundMessage<T> {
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
