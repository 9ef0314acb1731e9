// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.TopicEntry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class StoredRetentionTest {
    private static final MetadataCommand MONTH =
            MetadataCommand.AdoptTopicDefaults.of(Map.of("retention.ms", "2592000000"));
    private static final MetadataCommand WITHOUT_THAT_LINE =
            MetadataCommand.AdoptTopicDefaults.of(Map.of("cleanup.policy", "compact"));

    private static History created(int level, Map<String, String> own) {
        History history = new History(level).brokers(0);
        history.apply(MONTH);
        return history.topic(own, 0);
    }

    private static TopicEntry topic(History history) {
        return history.state().image().topic(History.TOPIC).orElseThrow().topic();
    }

    @Test
    void aTopicKeepsTheDefaultsOfItsCreation() {
        History history = created(FeatureLevel.STORED_RETENTION, Map.of());

        history.apply(WITHOUT_THAT_LINE);

        assertThat(topic(history).configs()).isEmpty();
        assertThat(topic(history).settings())
                .containsEntry("retention.ms", "2592000000")
                .containsEntry("cleanup.policy", "delete");
    }

    @Test
    void anUnsetReturnsToTheStoredDefault() {
        History history = created(FeatureLevel.STORED_RETENTION, Map.of("retention.ms", "-1"));
        history.apply(WITHOUT_THAT_LINE);
        assertThat(topic(history).settings()).containsEntry("retention.ms", "-1");

        history.apply(
                new MetadataCommand.AlterConfig(
                        History.TOPIC,
                        Optional.empty(),
                        new TreeMap<>(),
                        new TreeSet<>(List.of("retention.ms"))));

        assertThat(topic(history).settings()).containsEntry("retention.ms", "2592000000");
    }

    @Test
    void aFinalizeStoresThePresentDefaults() {
        History history = created(FeatureLevel.SERVED, Map.of());
        assertThat(history.state().image().hasTopicWithoutStoredDefaults()).isTrue();
        MetadataCommand finalize =
                new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.STORED_RETENTION, List.of());

        history.apply(finalize);
        history.apply(WITHOUT_THAT_LINE);
        history.apply(finalize);

        assertThat(topic(history).settings()).containsEntry("retention.ms", "2592000000");
        assertThat(history.state().image().hasTopicWithoutStoredDefaults()).isFalse();
    }
}
