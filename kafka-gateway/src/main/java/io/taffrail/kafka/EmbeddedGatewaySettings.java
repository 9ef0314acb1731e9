// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.channel.Channel;
import io.taffrail.api.transport.KafkaTls;
import io.taffrail.model.config.KafkaListener;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Holds the settings of a Kafka gateway that runs inside the process of a node. The node has
 * already checked them.
 *
 * @param localApi returns a channel to that node without a socket, for the calls of one client
 * @param listeners at least one
 * @param tls empty if the node has no certificate
 * @param heapBytes part of the heap that the gateway divides
 * @param processBytes whole heap
 * @param maxSockets number of connections that the limit of open files leaves to it
 * @param hasJoined returns whether the broker has taken up its partitions since its start
 */
public record EmbeddedGatewaySettings(
        int brokerId,
        Function<Channel, io.grpc.Channel> localApi,
        List<KafkaListener> listeners,
        boolean createsTopics,
        Optional<KafkaTls> tls,
        long heapBytes,
        long processBytes,
        int maxSockets,
        BooleanSupplier hasJoined) {}
