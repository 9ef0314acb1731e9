// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.common.base.Strings;
import io.taffrail.api.v1.BrokerAddress;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.model.HostPort;
import java.util.List;

/** Brokers that have registered an address for Kafka's clients. */
public record Nodes(Topology.Node self) implements Peers {
    @Override
    public Topology topology(WatchTopicsResponse cluster) {
        List<Topology.Node> alive =
                cluster.getBrokersList().stream()
                        .filter(broker -> !broker.getKafkaAddress().isEmpty())
                        .map(Nodes::node)
                        .toList();
        List<Topology.Node> shown = alive.isEmpty() ? List.of(self) : alive;
        return new Topology(shown, shown, self);
    }

    private static Topology.Node node(BrokerAddress broker) {
        return new Topology.Node(
                broker.getBrokerId(),
                HostPort.parse(broker.getKafkaAddress()),
                Strings.emptyToNull(broker.getRack()));
    }

    @Override
    public boolean areBrokers() {
        return true;
    }
}
