// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.taffrail.api.HealthKind;
import io.taffrail.api.transport.KafkaTls;
import io.taffrail.broker.admin.health.KafkaBatchLimit;
import io.taffrail.broker.node.config.KafkaConfig;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.security.NodeSecurity;
import io.taffrail.broker.transport.server.ApiServer;
import java.io.IOException;
import java.util.Optional;

/**
 * Starts the {@link KafkaPort} inside a node, adds its notices to the broker's health, and stops it
 * in the steps of a clean stop. For the threads that start and stop the node.
 */
final class KafkaPortLifecycle implements AutoCloseable {
    private final KafkaPort port;
    private final NodeConfig config;
    private final Broker broker;

    private KafkaPortLifecycle(KafkaPort port, NodeConfig config, Broker broker) {
        this.port = port;
        this.config = config;
        this.broker = broker;
    }

    /**
     * Listens on the addresses for Kafka's clients, of which there must be one, in front of the
     * node's API.
     */
    static KafkaPortLifecycle start(
            KafkaPort.Starter starter,
            NodeConfig config,
            Broker broker,
            ApiServer api,
            Optional<NodeSecurity> security,
            int maxSockets,
            PrometheusMeterRegistry registry)
            throws IOException {
        KafkaConfig wanted = config.listen().kafka().orElseThrow();
        KafkaPort.PortSettings site =
                new KafkaPort.PortSettings(
                        config.nodeId(),
                        api::connectLocally,
                        wanted.listeners(),
                        wanted.createsTopics(),
                        security.map(
                                secured -> new KafkaTls(secured::shown, secured::judgeKafkaClient)),
                        config.limits().memory().kafkaBytes(),
                        config.limits().memory().heapBytes(),
                        maxSockets,
                        broker::hasJoined,
                        registry);
        KafkaPortLifecycle kafka = new KafkaPortLifecycle(starter.start(site), config, broker);
        kafka.addNotices();
        return kafka;
    }

    private void addNotices() {
        broker.addNotices(() -> SharedLimitMonitor.problems(config.nodeId(), port.spentBudgets()));
        HealthKind kind = HealthKind.KAFKA_BATCH_UNREADABLE;
        broker.addNotices(() ->
                port.unreadableBatches().stream()
                        .map(found -> kind.problem(found.summary(), found.advice()))
                        .toList());
        broker.addNotices(() ->
                KafkaBatchLimit.notices(
                        broker.image(),
                        config.topics().defaults(),
                        config.nodeId(),
                        port.maxBatchBytes()));
    }

    /** Hands over the groups, or closes the port if no other broker could take them. */
    void beginStop() {
        if (othersServeKafka()) {
            port.handOverGroups();
        } else {
            port.close();
        }
    }

    private boolean othersServeKafka() {
        return broker.image().brokers().stream()
                .anyMatch(other ->
                        other.brokerId() != config.nodeId()
                                && (other.kafkaAddress().isPresent()
                                        || !other.kafkaListeners().isEmpty()));
    }

    /** Closes the port once its producers have gone to other brokers. */
    void finishStop() {
        port.awaitSilentProducers();
        port.close();
    }

    @Override
    public void close() {
        port.close();
    }
}
