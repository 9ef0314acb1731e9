// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.client.connection.BrokerChannels;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Produce streams, one for each broker that receives batches. Used only on the producer's thread.
 */
final class ProduceStreams {
    private final BrokerChannels channels;
    private final ProducerTurn turn;
    private final Duration linger;
    private final Map<HostPort, ProduceStream> streams = new HashMap<>();

    ProduceStreams(BrokerChannels channels, ProducerTurn turn, Duration linger) {
        this.linger = linger;
        this.channels = channels;
        this.turn = turn;
    }

    /** Opens a slot. The answer arrives later, even if it is only that the connection failed. */
    ProduceStream.Slot open(HostPort address, PartitionWriter writer, ProduceOpen open) {
        ProduceStream stream = streams.get(address);
        if (stream == null || stream.hasEnded()) {
            stream = new ProduceStream(address, channels, turn, linger);
            streams.put(address, stream);
        }
        return stream.open(writer, open);
    }

    void finish() {
        streams.values().stream().filter(s -> !s.hasEnded()).forEach(ProduceStream::finish);
        streams.clear();
    }
}
