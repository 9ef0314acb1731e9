// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.kafka;

import io.taffrail.broker.node.KafkaPort;
import io.taffrail.kafka.EmbeddedGatewaySettings;
import io.taffrail.kafka.KafkaGateway;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the Kafka gateway inside a node's process, where it serves Kafka's protocol on {@code
 * kafka.listen}. It adapts {@code KafkaGateway} to the node's interface {@code KafkaPort}.
 */
public record GatewayInNode(KafkaGateway gateway) implements KafkaPort {
    public static KafkaPort start(KafkaPort.PortSettings site) throws IOException {
        return new GatewayInNode(
                KafkaGateway.start(
                        new EmbeddedGatewaySettings(
                                site.brokerId(),
                                site.localApi(),
                                site.listeners(),
                                site.createsTopics(),
                                site.tls(),
                                site.heapBytes(),
                                site.processBytes(),
                                site.maxSockets(),
                                site.hasJoined()),
                        site.registry()));
    }

    @Override
    public int maxBatchBytes() {
        return gateway.maxBatchBytes();
    }

    @Override
    public Optional<KafkaPort.Notice> unreadableBatches() {
        return gateway.unreadableBatches()
                .map(found -> new KafkaPort.Notice(found.summary(), found.advice()));
    }

    @Override
    public void handOverGroups() {
        gateway.handOverGroups();
    }

    @Override
    public void awaitSilentProducers() {
        gateway.awaitSilentProducers();
    }

    @Override
    public void close() {
        gateway.close();
    }

    @Override
    public Map<String, String> spentBudgets() {
        return gateway.spentBudgets();
    }
}
