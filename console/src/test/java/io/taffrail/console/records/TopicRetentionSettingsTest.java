// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.ConfigEntry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TopicRetentionSettingsTest {
    private static boolean keepsLess(String policy, String name, String from, String to) {
        return TopicRetentionSettings.of(
                        List.of(), Map.of("cleanup.policy", policy, name, to), Set.of())
                .keepsLessThan(
                        TopicRetentionSettings.of(
                                List.of(), Map.of("cleanup.policy", policy, name, from), Set.of()));
    }

    @Test
    void eachLimitCountsWithItsPolicy() {
        Map.of(
                        "retention.ms",
                        "delete",
                        "retention.bytes",
                        "delete",
                        "min.compaction.lag.ms",
                        "compact",
                        "delete.retention.ms",
                        "compact")
                .forEach((name, policy) -> {
                    assertThat(TopicRetentionSettings.dependsOn(Set.of(name))).isTrue();
                    assertThat(keepsLess(policy, name, "9", "0")).as(name).isTrue();
                    assertThat(keepsLess(policy, name, "0", "9")).as(name).isFalse();
                    assertThat(
                                    keepsLess(
                                            policy.equals("delete") ? "compact" : "delete",
                                            name,
                                            "9",
                                            "0"))
                            .as(name)
                            .isFalse();
                });
    }

    @Test
    void aRemovedSettingFallsToThatOfTheCluster() {
        var forever =
                List.of(
                        new ConfigEntry(
                                "retention.ms", "-1", ConfigEntry.Source.TOPIC, "1000", false, ""));

        assertThat(
                        TopicRetentionSettings.of(forever, Map.of(), Set.of("retention.ms"))
                                .keepsLessThan(
                                        TopicRetentionSettings.of(forever, Map.of(), Set.of())))
                .isTrue();
    }
}
