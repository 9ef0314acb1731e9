// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.ProduceAck;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.broker.transport.stream.ServerStream;

/**
 * Responses of a Produce stream. Acks are collected until {@link #flush}. Other responses are sent
 * at once, after the acks before them. On the stream's thread.
 */
final class ProduceAnswers {
    /** Keeps a response far below the size that clients accept. */
    private static final int MAX_ACKS = 1000;

    private final ServerStream<?, ProduceResponse> stream;
    private ProduceResponse.Builder collected = ProduceResponse.newBuilder();

    ProduceAnswers(ServerStream<?, ProduceResponse> stream) {
        this.stream = stream;
    }

    void ack(ProduceAck ack) {
        collected.addAcks(ack);
        if (collected.getAcksCount() >= MAX_ACKS) {
            flush();
        }
    }

    void opened(int slot, Opened opened) {
        flush();
        stream.send(ProduceResponse.newBuilder().setSlot(slot).setOpened(opened).build());
    }

    void closed(int slot, Status status) {
        flush();
        stream.send(ProduceResponse.newBuilder().setSlot(slot).setClosed(status).build());
    }

    /** Tells the client that a slot is open, unless the client does not read its responses. */
    void idle(int slot) {
        if (stream.isReady()) {
            stream.send(ProduceResponse.newBuilder().setSlot(slot).build());
        }
    }

    void flush() {
        if (collected.getAcksCount() > 0) {
            ProduceResponse response = collected.build();
            collected = ProduceResponse.newBuilder();
            stream.send(response);
        }
    }
}
