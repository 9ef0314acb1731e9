// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.CompactionPolicy;
import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.InertSettings;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Conversion of a topic's settings to the settings of its logs. */
final class LogSettings {
    private final TopicDefaults defaults;

    LogSettings(TopicDefaults defaults) {
        this.defaults = defaults;
    }

    /** Returns the settings for the topic of {@code partition} in {@code image}. */
    LogConfig of(TopicPartition partition, MetadataImage image) {
        Map<String, String> own = image.topic(partition.topicId()).orElseThrow().topic().configs();
        List<String> policies = List.of(text(own, TopicSetting.CLEANUP_POLICY).split(",", -1));
        long retentionMs = number(own, TopicSetting.RETENTION_MS);
        long retentionBytes = number(own, TopicSetting.RETENTION_BYTES);
        // Compaction takes only closed segments, so this lag also closes the active one.
        long maxLagMs =
                policies.contains("compact")
                        ? number(own, TopicSetting.MAX_COMPACTION_LAG_MS)
                        : Long.MAX_VALUE;
        return new LogConfig(
                text(own, TopicSetting.FLUSH).equals("os") ? FlushPolicy.OS : FlushPolicy.COMMIT,
                text(own, TopicSetting.TIMESTAMP).equals("append")
                        ? TimestampType.APPEND
                        : TimestampType.CREATE,
                policies.contains("compact"),
                policies.contains("delete"),
                (int) number(own, TopicSetting.SEGMENT_BYTES),
                Duration.ofMillis(Math.min(maxLagMs, number(own, TopicSetting.SEGMENT_MS))),
                retentionMs < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(retentionMs)),
                retentionBytes < 0 ? OptionalLong.empty() : OptionalLong.of(retentionBytes),
                Duration.ofMillis(number(own, TopicSetting.DELETE_RETENTION_MS)),
                (int) number(own, TopicSetting.MAX_MESSAGE_BYTES),
                LogConfig.DEFAULT.indexIntervalBytes(),
                Duration.ofMillis(number(own, TopicSetting.MIN_COMPACTION_LAG_MS)),
                Duration.ofMillis(number(own, TopicSetting.TIMESTAMP_AFTER_MAX_MS)),
                new CompactionPolicy(
                        InertSettings.minDirtyRatio(own), Duration.ofMillis(maxLagMs)));
    }

    private String text(Map<String, String> own, TopicSetting setting) {
        return defaults.effective(own, setting);
    }

    private long number(Map<String, String> own, TopicSetting setting) {
        return Long.parseLong(text(own, setting));
    }
}
