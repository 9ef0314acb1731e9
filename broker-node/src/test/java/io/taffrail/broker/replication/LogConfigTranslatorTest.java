// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.LogConfig;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LogConfigTranslatorTest {
    private static final TopicId ID = new TopicId(1, 1);

    private static LogConfig configOf(Map<String, String> own, TopicDefaults node) {
        TopicEntry topic =
                new TopicEntry(ID, "t", new TreeMap<>(own), PartitionerType.MURMUR2, 1)
                        .withStoredDefaults(TopicDefaults.BUILT_IN.toStore(own));
        return new LogConfigTranslator(node)
                .of(
                        new TopicPartition("t", ID, 0),
                        MetadataImage.EMPTY.apply(new MetadataChange.TopicChanged(topic)));
    }

    private static LogConfig configOf(String key, String value) {
        return configOf(Map.of(key, value), TopicDefaults.BUILT_IN);
    }

    @Test
    void theStoredDefaultsOverrideThoseOfTheNode() {
        TopicDefaults keepsNothing =
                new TopicDefaults(
                        Map.of(
                                TopicSetting.CLEANUP_POLICY, "compact,delete",
                                TopicSetting.RETENTION_MS, "0",
                                TopicSetting.RETENTION_BYTES, "0",
                                TopicSetting.DELETE_RETENTION_MS, "0"));

        assertThat(configOf(Map.of(), keepsNothing))
                .isEqualTo(configOf(Map.of(), TopicDefaults.BUILT_IN));
    }

    @Test
    void aSegmentClosesAtAQuarterOfTheRetention() {
        assertThat(configOf("retention.ms", "3600000").segmentAge()).hasMinutes(15);
        assertThat(configOf("retention.ms", "1").segmentAge()).hasSeconds(10);
        assertThat(configOf("segment.ms", "5").segmentAge()).hasMillis(5);
        assertThat(configOf("retention.bytes", "" + (64 << 20)).segmentBytes()).isEqualTo(16 << 20);
        assertThat(configOf("retention.bytes", "1").segmentBytes()).isEqualTo(1 << 20);
    }

    @Test
    void aTopicThatExpiresNothingKeepsItsSegmentSettings() {
        assertThat(configOf("retention.ms", "-1").segmentAge()).isEqualTo(Duration.ofDays(7));
        assertThat(configOf("cleanup.policy", "compact").segmentAge())
                .isEqualTo(Duration.ofDays(7));
        assertThat(configOf("retention.bytes", "-1").segmentBytes()).isEqualTo(1 << 30);
    }
}
