// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.netty.channel.Channel;
import io.taffrail.api.transport.KafkaTls;
import io.taffrail.kafka.cluster.GatewayBrokerChannels;
import io.taffrail.kafka.cluster.GatewayProducerIdPool;
import io.taffrail.kafka.coordinator.KafkaGroupCoordinator;
import io.taffrail.kafka.memory.GatewayMemoryPlan;
import io.taffrail.kafka.server.FailedSignIns;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Bundles the parts of a Kafka gateway that all its connections share, such as the group
 * coordinator, the memory budgets and the metrics.
 *
 * @param brokers empty in a node, where {@code channels} has all calls
 * @param channels returns the channel for the records of a client
 * @param authorization header for the calls of clients that need not authenticate
 * @param certificates judge of client certificates; empty in a separate gateway
 */
public record GatewayServices(
        List<SupportedKafkaApi<?>> apis,
        Optional<GatewayBrokerChannels> brokers,
        Function<Channel, io.grpc.Channel> channels,
        Supplier<Optional<String>> authorization,
        Optional<KafkaTls.ClientCertificateVerifier> certificates,
        SignedInUsers users,
        FailedSignIns failedSignIns,
        KafkaGroupCoordinator coordinator,
        GatewayProducerIdPool producerIds,
        AcksZeroProducers silentProducers,
        UnreadableBatches unreadable,
        RequestMetrics metrics,
        GatewayMemoryPlan memory,
        boolean createsTopics) {

    /** Returns the request with this key, if the gateway supports it. */
    Optional<SupportedKafkaApi<?>> api(short id) {
        return apis.stream().filter(api -> api.key().id == id).findFirst();
    }
}
