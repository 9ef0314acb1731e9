// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.decide.MetadataCommand.FinalizeFeatureLevel;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the feature level rises, and which brokers may join. */
class FeatureLevelTest {
    private final History history = new History(FeatureLevel.MIN);

    private CommandResult raise(NodeSoftware... controllers) {
        return history.apply(new FinalizeFeatureLevel(FeatureLevel.MAX, List.of(controllers)));
    }

    private int level() {
        return history.state().image().featureLevel();
    }

    @Test
    void risesOnceAllNodesSupportIt() {
        history.brokers(1, 2);
        assertThat(level()).as("before an operator raises it").isEqualTo(FeatureLevel.MIN);
        assertThat(raise(new NodeSoftware(3, FeatureLevel.MAX, "new")).refusal()).isEmpty();
        assertThat(level()).isEqualTo(FeatureLevel.MAX);
        assertThat(raise().changes()).as("it is in effect already").isEmpty();
        assertThat(raise().refusal()).isEmpty();
    }

    @Test
    void olderBrokersAndControllersAreNamed() {
        history.brokers(1);
        history.releasedBroker(2);
        String refusal =
                raise(new NodeSoftware(1, FeatureLevel.MAX, "new"), new NodeSoftware(3, 1, ""))
                        .refusal()
                        .map(LogFailure::message)
                        .orElseThrow();
        assertThat(refusal)
                .contains("these nodes do not support feature level " + FeatureLevel.MAX)
                .contains(
                        ": node 2 (version released, feature level 1), node 3 (version unknown,"
                                + " feature level 1). Upgrade them");
        assertThat(level()).isEqualTo(FeatureLevel.MIN);
    }

    @Test
    void aMigrationIgnoresOlderBrokersButAFinalizeDoesNot() {
        history.releasedBroker(1);
        assertThat(history.apply(new MetadataCommand.Migrate()).refusal()).isEmpty();
        assertThat(level()).isEqualTo(FeatureLevel.SERVED);
        assertThat(history.apply(new MetadataCommand.Migrate()).changes()).isEmpty();
        assertThat(raise().refusal().orElseThrow().message()).contains("node 1 (version released");
    }

    @Test
    void neverFalls() {
        raise();
        history.apply(new MetadataCommand.Migrate());
        history.apply(new FinalizeFeatureLevel(FeatureLevel.MIN, List.of()));
        assertThat(level()).isEqualTo(FeatureLevel.MAX);
    }

    @Test
    void anOlderBrokerCannotJoinAfterwards() {
        assertThat(history.releasedBroker(1).refusal()).isEmpty();
        history.apply(new MetadataCommand.UnregisterBroker(1));
        raise();
        assertThat(history.releasedBroker(2).refusal().map(LogFailure::message).orElseThrow())
                .contains("the cluster is at feature level " + FeatureLevel.MAX)
                .contains("supports only 1 to 1: start a newer version of Taffrail on this node");
        assertThat(history.state().image().broker(2)).isEmpty();
    }

    @Test
    void rulesWaitForTheLevelAndAreStoredOnce() {
        MetadataCommand add =
                new MetadataCommand.AlterAccess(
                        AccessChange.add(AccessRule.parse("*", "read", "topic:t")));
        assertThat(history.apply(add).refusal().orElseThrow().message())
                .contains("taffrail cluster finalize");

        raise();

        assertThat(history.apply(add).changes()).hasSize(1);
        assertThat(history.apply(add).changes()).isEmpty();
    }
}
