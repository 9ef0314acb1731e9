// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.History;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BrokerDefaultsTest {
    private final History history =
            new History(FeatureLevel.SERVED).brokers(0, 1).topic(Map.of(), 0);
    private final BrokerDefaults defaults = new BrokerDefaults();

    private void report(int brokerId, String retentionMs) {
        defaults.report(
                RegisterBroker.newBuilder()
                        .setBrokerId(brokerId)
                        .putTopicDefaults("retention.ms", retentionMs)
                        .build());
    }

    private void check() {
        defaults.requireSameAsController(history.state());
    }

    @Test
    void aFinalizeIsRefusedIfABrokerHasOtherDefaults() {
        report(0, "604800000");
        report(1, "-1");
        assertThatThrownBy(this::check)
                .hasMessageEndingWith(
                        "topic.retention.ms is -1 on broker 1 and 604800000 on the active controller");

        report(0, "-1");
        assertThatThrownBy(this::check)
                .as("the controller lacks the line")
                .hasMessageContaining("broker 0");

        history.apply(MetadataCommand.AdoptTopicDefaults.of(Map.of("retention.ms", "-1")));
        assertThatCode(this::check).doesNotThrowAnyException();
    }

    @Test
    void aNewTopicNeedsItsOwnValueWhileTheNodesDiffer() {
        ControllerState finalized = new History().brokers(0, 1).state();
        CreateTopicRequest.Builder topic = CreateTopicRequest.newBuilder().setTopic("t");
        report(1, "-1");

        assertThatThrownBy(() -> defaults.requireUndisputed(topic.build(), finalized))
                .hasMessageContaining("topic.retention.ms is -1 on broker 1");
        assertThatCode(() ->
                        defaults.requireUndisputed(
                                topic.putConfigs("retention.ms", "5").build(), finalized))
                .doesNotThrowAnyException();
    }

    @Test
    void aLiveBrokerMustHaveReportedInThisTerm() {
        report(0, "604800000");
        report(1, "604800000");
        defaults.clear();
        report(0, "604800000");

        assertThatThrownBy(this::check).hasMessageStartingWith("UNAVAILABLE: broker 1");
    }
}
