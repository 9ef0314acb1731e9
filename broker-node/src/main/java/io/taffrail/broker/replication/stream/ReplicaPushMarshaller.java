// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.MethodDescriptor;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.broker.transport.stream.ReceiveBuffers;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Parses the replication messages that a follower receives from leaders. It does not decode
 * entries, because the log checks them when it appends them. The parts of a merged message are
 * views of one buffer: a replica whose log hangs keeps only the parts that it is writing, and drops
 * the others after a second.
 */
record ReplicaPushMarshaller(ReceiveBuffers buffers)
        implements MethodDescriptor.Marshaller<ReplicaPush> {
    @Override
    public ReplicaPush parse(InputStream stream) {
        ReceiveBuffers.Lent lent = buffers.read(stream);
        try {
            if (!lent.message().hasParts()) {
                return single(lent.message(), lent.loan());
            }
            List<ReplicaPush> parts = new ArrayList<>();
            for (ReceivedMessage part : lent.message().partViews()) {
                parts.add(single(part, lent.loan()));
            }
            return new ReplicaPush(
                    ReplicateResponse.getDefaultInstance(),
                    ByteBuffer.allocate(0),
                    Loan.NONE,
                    parts);
        } finally {
            lent.loan().end();
        }
    }

    private static ReplicaPush single(ReceivedMessage message, Loan loan) {
        ReceivedMessage.Split<ReplicateResponse> split =
                message.split(
                        ReplicateResponse.parser(),
                        field -> field == ReplicateResponse.BATCHES_FIELD_NUMBER);
        return new ReplicaPush(
                split.header(),
                split.content(),
                split.content().hasRemaining() ? loan.share() : Loan.NONE,
                Collections.emptyList()); // unlike List.of(), it allocates no iterators
    }

    /** Throws an exception, because a follower does not send these messages. */
    @Override
    public InputStream stream(ReplicaPush value) {
        throw new UnsupportedOperationException("responses are only parsed here");
    }
}
