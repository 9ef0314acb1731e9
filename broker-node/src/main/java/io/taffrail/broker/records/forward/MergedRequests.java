// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Metadata;
import io.taffrail.api.MessageParts;
import io.taffrail.api.MessagePartsCollector;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Merges the requests that one stream forwards to another broker into fewer gRPC messages. They
 * wait until the stream's thread has done its present work, and then leave as {@link MessageParts}
 * of one message. They do not wait if the other broker accepts no parts. Used only on the given
 * executor.
 */
final class MergedRequests {
    private final MessagePartsCollector<ByteString> collector;
    private final Executor executor;
    private int allowedBytes;
    private boolean flushQueued;

    MergedRequests(Consumer<ByteString> transport, Executor executor) {
        this.collector = new MessagePartsCollector<>(MergedRequests::merge, transport);
        this.executor = executor;
    }

    private static ByteString merge(List<ByteString> parts) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        parts.forEach(field::addLengthDelimited);
        return field.build().toByteString(MessageParts.FIELD_NUMBER);
    }

    /** Called with the leader's response headers. */
    void allowBy(Metadata headers) {
        allowedBytes = MessageParts.allowedBy(headers);
    }

    void send(ByteString request) {
        collector.send(request, request.size(), allowedBytes);
        if (!collector.isEmpty() && !flushQueued) {
            flushQueued = true;
            executor.execute(() -> {
                flushQueued = false;
                flush();
            });
        }
    }

    void flush() {
        collector.flush();
    }
}
