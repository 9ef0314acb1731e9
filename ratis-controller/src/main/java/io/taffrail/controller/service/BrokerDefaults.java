// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the defaults of retention and compaction that each broker has sent to the active
 * controller, and refuses a new topic or a finalize of the feature level if they differ from the
 * controller's. Both would store the controller's defaults in topics (P32). Thread-safe.
 */
final class BrokerDefaults {
    private final Map<Integer, Map<String, String>> byBroker = new ConcurrentHashMap<>();

    /** Forgets the reports of an earlier term. */
    void clear() {
        byBroker.clear();
    }

    void report(RegisterBroker request) {
        byBroker.put(request.getBrokerId(), request.getTopicDefaultsMap());
    }

    /** Throws if a finalize would store defaults that differ from those of a running broker. */
    void requireSameAsController(ControllerState state) {
        if (!state.image().hasTopicWithoutStoredDefaults()) {
            return;
        }
        Map<String, String> own = state.ledger().defaults().toStore(Map.of());
        List<String> differences = new ArrayList<>();
        for (BrokerEntry broker : state.image().brokers()) {
            Map<String, String> reported = byBroker.get(broker.brokerId());
            if (reported != null) {
                addDifferences(broker.brokerId(), reported, own, differences);
            } else if (!broker.fenced()) {
                throw Status.UNAVAILABLE
                        .withDescription(
                                "broker "
                                        + broker.brokerId()
                                        + " has not reached this controller yet")
                        .asRuntimeException();
            }
        }
        if (!differences.isEmpty()) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "the nodes differ in defaults that still apply to all topics. Give all nodes the values that keep the most, and restart them: "
                                    + String.join("; ", differences)));
        }
    }

    /** Throws if a new topic would keep a default that a running broker does not share. */
    void requireUndisputed(CreateTopicRequest request, ControllerState state) {
        if (state.image().featureLevel() < FeatureLevel.STORED_RETENTION
                || TopicEntry.isInternal(request.getTopic())) {
            return;
        }
        Map<String, String> inherited = new TreeMap<>(state.ledger().defaults().toStore(Map.of()));
        inherited.keySet().removeAll(request.getConfigsMap().keySet());
        List<String> differences = new ArrayList<>();
        state.image().brokers().stream()
                .filter(broker -> !broker.fenced())
                .forEach(broker ->
                        addDifferences(
                                broker.brokerId(),
                                byBroker.getOrDefault(broker.brokerId(), Map.of()),
                                inherited,
                                differences));
        if (!differences.isEmpty()) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "the new topic would keep a default in which the nodes differ. Give the topic its own value, or all nodes the same: "
                                    + String.join("; ", differences)));
        }
    }

    private static void addDifferences(
            int brokerId,
            Map<String, String> reported,
            Map<String, String> own,
            List<String> differences) {
        own.forEach((key, value) -> {
            if (!value.equals(reported.getOrDefault(key, value))) {
                differences.add(
                        "topic.%s is %s on broker %d and %s on the active controller"
                                .formatted(key, reported.get(key), brokerId, value));
            }
        });
    }
}
