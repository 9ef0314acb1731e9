// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.BackupTranslator;
import io.taffrail.api.DowntimeTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.PointRestoreMode;
import io.taffrail.api.internal.v1.PointTopic;
import io.taffrail.model.LogDowntime;
import io.taffrail.model.TopicId;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that a restore deletes nothing that its recovery point had kept (P16, P32). */
class PointRetentionTest {
    private static final Duration WEEK = Duration.ofDays(7);
    private static final long POINT_MS = 1_000_000_000_000L;
    private static final long RESTORE_MS = POINT_MS + Duration.ofDays(8).toMillis();

    private final BackupTopic.Builder topic =
            BackupTopic.newBuilder()
                    .setName("t")
                    .setTopicId(TopicIdTranslator.toProto(new TopicId(1, 1)))
                    .setReplicationFactor(1);

    private PointTopic restored() {
        topic.addPartitionsBuilder().getLogBuilder().setEndOffset(100);
        BackupIndex index =
                BackupIndex.newBuilder()
                        .setName(
                                BackupTranslator.toProto(
                                        new BackupPoint(new UUID(2, 2), 1, POINT_MS)))
                        .putTopicDefaults("retention.ms", "1000")
                        .addTopics(topic)
                        .build();
        return new RecoveryPointRestorePlan(
                        index,
                        index.getTopicsList(),
                        PointRestoreMode.POINT_RESTORE_MODE_TAKE_OVER,
                        Optional.empty(),
                        "seed",
                        1,
                        TopicDefaults.BUILT_IN,
                        RESTORE_MS,
                        List.of())
                .created()
                .get(0);
    }

    @Test
    void theTimeSinceThePointCountsOnlyAfterOneRetention() {
        LogDowntime downtime = DowntimeTranslator.toModel(restored().getRestoreDowntime());
        long weekMs = WEEK.toMillis();

        assertThat(downtime.leaveOut(RESTORE_MS, WEEK)).isEqualTo(POINT_MS);
        assertThat(downtime.leaveOut(RESTORE_MS + weekMs, WEEK)).isEqualTo(POINT_MS + weekMs);
        assertThat(downtime.leaveOut(RESTORE_MS + weekMs + 1, WEEK)).isGreaterThan(RESTORE_MS);
    }

    @Test
    void aDowntimeBeforeThePointStaysLeftOut() {
        topic.setRetentionTimeMs(POINT_MS - 5_000);

        assertThat(restored().getRestoreDowntime().getFromMs()).isEqualTo(POINT_MS - 5_000);
    }

    @Test
    void theTopicsStoredDefaultsOverrideThoseOfTheBrokerThatTookThePoint() {
        topic.putStoredDefaults("retention.ms", "604800000");

        PointTopic restored = restored();

        assertThat(restored.getStoredDefaultsMap()).containsEntry("retention.ms", "604800000");
        assertThat(restored.getConfigsMap()).isEmpty();
    }
}
