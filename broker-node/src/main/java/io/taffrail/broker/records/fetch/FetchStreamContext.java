// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamResponse;
import java.util.function.Consumer;

/**
 * Holds the objects of one Fetch stream that all its slots share. A slot is one partition that the
 * client reads on the stream.
 *
 * @param responses receives the responses of the slots, whose headers are {@code FetchResponse}s
 */
record FetchStreamContext(
        FetchServices services,
        ServerStream<?, StreamResponse> stream,
        SlotSender pump,
        Consumer<StreamResponse> responses) {

    FetchStreamContext withResponses(Consumer<StreamResponse> receiver) {
        return new FetchStreamContext(services, stream, pump, receiver);
    }
}
