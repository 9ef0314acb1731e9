// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.netty.channel.Channel;
import io.taffrail.kafka.cluster.Brokers;
import io.taffrail.kafka.cluster.ProducerIds;
import io.taffrail.kafka.coordinator.Coordinator;
import io.taffrail.kafka.coordinator.Peers;
import io.taffrail.kafka.memory.Memory;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Parts of a gateway that all its connections use.
 *
 * @param records returns the channel for the records of a client
 * @param authorization header for the calls of clients that need not authenticate
 */
public record Services(
        Brokers brokers,
        Function<Channel, io.grpc.Channel> records,
        Supplier<Optional<String>> authorization,
        Coordinator coordinator,
        Peers peers,
        ProducerIds producerIds,
        SilentProducers silentProducers,
        UnreadableBatches unreadable,
        RequestMetrics metrics,
        Memory memory,
        boolean requiresSasl,
        boolean createsTopics) {}
