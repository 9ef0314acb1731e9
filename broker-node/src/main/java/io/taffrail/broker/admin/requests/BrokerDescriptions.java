// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.BrokerAddress;
import io.taffrail.api.v1.BrokerSetting;
import io.taffrail.api.v1.BrokerState;
import io.taffrail.api.v1.BrokerSummary;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.Endpoint;
import java.util.stream.Collectors;

/** Translator of registered brokers to what clients see of them. */
public final class BrokerDescriptions {
    private BrokerDescriptions() {}

    /** Returns the refusal of a call about a broker that is not registered. */
    public static StatusRuntimeException notRegistered(int brokerId) {
        return StatusTranslator.toException(
                LogFailure.of(LogError.UNKNOWN_BROKER, "no broker " + brokerId + " is registered"));
    }

    public static BrokerSummary summary(BrokerEntry broker) {
        return BrokerSummary.newBuilder()
                .setBrokerId(broker.brokerId())
                .setBrokerEpoch(broker.brokerEpoch())
                .setAddress(address(broker))
                .setRack(broker.rack().orElse(""))
                .setState(state(broker))
                .setReadOnly(broker.readOnly())
                .setDecommissioning(broker.decommissioning())
                .build();
    }

    /** Returns the address for clients. The broker must not be fenced. */
    public static BrokerAddress clientAddress(BrokerEntry broker) {
        return BrokerAddress.newBuilder()
                .setKafkaAddress(broker.kafkaAddress().map(HostPort::toString).orElse(""))
                .putAllKafkaListeners(
                        broker.kafkaListeners().stream()
                                .collect(
                                        Collectors.toMap(
                                                Endpoint::name, each -> each.address().toString())))
                .setBrokerId(broker.brokerId())
                .setAddress(address(broker))
                .setRack(broker.rack().orElse(""))
                .build();
    }

    public static BrokerSetting setting(NodeSetting setting) {
        return BrokerSetting.newBuilder()
                .setName(setting.name())
                .setValue(setting.value())
                .setSource(setting.source())
                .setDocumentation(setting.documentation())
                .build();
    }

    private static String address(BrokerEntry broker) {
        return broker.apiAddress().map(HostPort::toString).orElse("");
    }

    private static BrokerState state(BrokerEntry broker) {
        if (broker.fenced()) {
            return BrokerState.BROKER_STATE_FENCED;
        }
        return broker.shuttingDown()
                ? BrokerState.BROKER_STATE_SHUTTING_DOWN
                : BrokerState.BROKER_STATE_ACTIVE;
    }
}
