// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.common.base.Strings;
import io.taffrail.api.v1.BrokerAddress;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shows Kafka's clients the cluster's own brokers, when the gateway runs inside the nodes. It
 * includes only the brokers that have registered an address for one Kafka listener.
 *
 * @param listener its name; empty for kafka.listen
 */
public record EmbeddedGatewayPeers(KafkaBrokerTopology.Node self, String listener)
        implements GatewayPeers {
    @Override
    public KafkaBrokerTopology topology(WatchTopicsResponse cluster) {
        List<KafkaBrokerTopology.Node> alive =
                cluster.getBrokersList().stream()
                        .filter(broker -> !addressOf(broker).isEmpty())
                        .map(this::node)
                        .toList();
        List<KafkaBrokerTopology.Node> shown = alive.isEmpty() ? List.of(self) : alive;
        return new KafkaBrokerTopology(shown, shown, self);
    }

    private String addressOf(BrokerAddress broker) {
        return listener.isEmpty()
                ? broker.getKafkaAddress()
                : broker.getKafkaListenersOrDefault(listener, "");
    }

    private KafkaBrokerTopology.Node node(BrokerAddress broker) {
        return new KafkaBrokerTopology.Node(
                broker.getBrokerId(),
                HostPort.parse(addressOf(broker)),
                Strings.emptyToNull(broker.getRack()),
                Stream.concat(
                                Stream.of(broker.getKafkaAddress()),
                                broker.getKafkaListenersMap().values().stream())
                        .filter(address -> !address.isEmpty())
                        .collect(Collectors.toSet()));
    }

    @Override
    public boolean areBrokers() {
        return true;
    }
}
