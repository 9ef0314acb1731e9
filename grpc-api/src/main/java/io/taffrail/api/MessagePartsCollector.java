// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Collects the small messages of a gRPC stream, and sends them as the {@link MessageParts} of one
 * message. Large messages are sent alone, and all keep their order. For one thread at a time.
 *
 * @param <T> type of the messages
 */
public final class MessagePartsCollector<T> {
    private final Function<List<T>, T> merge;
    private final Consumer<T> transport;
    private List<T> collected = new ArrayList<>();
    private int collectedBytes;

    /**
     * @param merge returns the message that has these parts
     */
    public MessagePartsCollector(Function<List<T>, T> merge, Consumer<T> transport) {
        this.merge = merge;
        this.transport = transport;
    }

    /**
     * Sends a message, at the latest at the next {@link #flush}.
     *
     * @param allowedBytes result of {@link MessageParts#allowedBy} for the receiver
     */
    public void send(T message, int bytes, int allowedBytes) {
        boolean alone = bytes >= MessageParts.MAX_PART_BYTES || allowedBytes == 0;
        try {
            if (alone || collectedBytes + MessageParts.bytesAsPart(bytes) > allowedBytes) {
                flush();
            }
        } finally { // the message may hold memory, which only the transport releases
            collected.add(message);
            collectedBytes += MessageParts.bytesAsPart(bytes);
        }
        if (alone) {
            flush();
        }
    }

    public boolean isEmpty() {
        return collected.isEmpty();
    }

    /** Sends the messages that wait. */
    public void flush() {
        if (!collected.isEmpty()) {
            List<T> parts = collected;
            collected = new ArrayList<>();
            collectedBytes = 0;
            transport.accept(parts.size() == 1 ? parts.get(0) : merge.apply(parts));
        }
    }
}
