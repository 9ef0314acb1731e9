// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.MethodDescriptor;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.internal.v1.ReplicateResponse;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Parser of messages from leaders. Does not decode entries, because the log checks them when it
 * appends them. Parts are views: a replica whose log hangs keeps only those of its step, and drops
 * the others after a second.
 */
final class ReplicaPushMarshaller implements MethodDescriptor.Marshaller<ReplicaPush> {
    @Override
    public ReplicaPush parse(InputStream stream) {
        ReceivedMessage message = ReceivedMessage.read(stream);
        if (!message.hasParts()) {
            return single(message);
        }
        return new ReplicaPush(
                ReplicateResponse.getDefaultInstance(),
                ByteBuffer.allocate(0),
                message.partViews().stream().map(ReplicaPushMarshaller::single).toList());
    }

    private static ReplicaPush single(ReceivedMessage message) {
        ReceivedMessage.Split<ReplicateResponse> split =
                message.split(
                        ReplicateResponse.parser(),
                        field -> field == ReplicateResponse.BATCHES_FIELD_NUMBER);
        return new ReplicaPush(split.header(), split.content(), List.of());
    }

    /** Throws an exception, because a follower does not send these messages. */
    @Override
    public InputStream stream(ReplicaPush value) {
        throw new UnsupportedOperationException("responses are only parsed here");
    }
}
