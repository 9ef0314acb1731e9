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
 * Keeps one {@link ProducerStream} for each broker to which a producer sends batches, and replaces
 * those that have ended. Used only on the producer's thread.
 */
final class ProducerStreams {
    /** Share of the buffer that a backlog of unfilled batches may have in flight: a quarter. */
    private static final int WINDOWS_PER_BUFFER = 4;

    private final BrokerChannels channels;
    private final ProducerExecutor turn;
    private final ProducerSettings settings;
    private final Map<HostPort, ProducerStream> streams = new HashMap<>();
    private OptionalLong hurriedNanos = OptionalLong.empty();

    ProducerStreams(BrokerChannels channels, ProducerExecutor turn, ProducerSettings settings) {
        this.settings = settings;
        this.channels = channels;
        this.turn = turn;
    }

    /** Opens a slot. The answer arrives later, even if it is only that the connection failed. */
    ProducerStream.Slot open(HostPort address, PartitionWriter writer, ProduceOpen open) {
        ProducerStream stream = streams.get(address);
        if (stream == null || stream.hasEnded()) {
            LingerSchedule departures =
                    new LingerSchedule(
                            settings.linger(), this::windowBytes, turn::nowNanos, turn::later);
            hurriedNanos.ifPresent(departures::hurry);
            stream = new ProducerStream(address, channels, turn, departures);
            streams.put(address, stream);
        }
        return stream.open(writer, open);
    }

    private long windowBytes() {
        streams.values().removeIf(ProducerStream::hasEnded);
        return settings.maxBufferedBytes() / WINDOWS_PER_BUFFER / Math.max(1, streams.size());
    }

    /** Ends the lingering of the open batches, also of those that have no stream yet. */
    void hurry() {
        long now = turn.nowNanos();
        hurriedNanos = OptionalLong.of(now);
        streams.values().forEach(stream -> stream.hurry(now));
    }

    void finish() {
        streams.values().stream().filter(s -> !s.hasEnded()).forEach(ProducerStream::finish);
        streams.clear();
    }
}
