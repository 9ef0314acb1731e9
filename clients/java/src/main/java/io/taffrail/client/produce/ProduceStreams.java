// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.connection.BrokerChannels;
import io.taffrail.model.HostPort;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Produce streams, one for each broker that receives batches. Used only on the producer's thread.
 */
final class ProduceStreams {
    /** Share of the buffer that a backlog of unfilled batches may have in flight: a quarter. */
    private static final int WINDOWS_PER_BUFFER = 4;

    private final BrokerChannels channels;
    private final ProducerTurn turn;
    private final ProducerSettings settings;
    private final Map<HostPort, ProduceStream> streams = new HashMap<>();
    private OptionalLong hurriedNanos = OptionalLong.empty();

    ProduceStreams(BrokerChannels channels, ProducerTurn turn, ProducerSettings settings) {
        this.settings = settings;
        this.channels = channels;
        this.turn = turn;
    }

    /** Opens a slot. The answer arrives later, even if it is only that the connection failed. */
    ProduceStream.Slot open(HostPort address, PartitionWriter writer, ProduceOpen open) {
        ProduceStream stream = streams.get(address);
        if (stream == null || stream.hasEnded()) {
            Departures departures =
                    new Departures(
                            settings.linger(), this::windowBytes, turn::nowNanos, turn::later);
            hurriedNanos.ifPresent(departures::hurry);
            stream = new ProduceStream(address, channels, turn, departures);
            streams.put(address, stream);
        }
        return stream.open(writer, open);
    }

    private long windowBytes() {
        streams.values().removeIf(ProduceStream::hasEnded);
        return settings.maxBufferedBytes() / WINDOWS_PER_BUFFER / Math.max(1, streams.size());
    }

    /** Ends the lingering of the open batches, also of those that have no stream yet. */
    void hurry() {
        long now = turn.nowNanos();
        hurriedNanos = OptionalLong.of(now);
        streams.values().forEach(stream -> stream.hurry(now));
    }

    void finish() {
        streams.values().stream().filter(s -> !s.hasEnded()).forEach(ProduceStream::finish);
        streams.clear();
    }
}
