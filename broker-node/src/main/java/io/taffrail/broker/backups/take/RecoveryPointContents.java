// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import com.google.protobuf.ByteString;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupLeadership;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.internal.v1.BackupPartition;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.PreparedLog;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.TopicId;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TieredStorageMetadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Derives from the cluster's metadata what a recovery point contains: the logs that each leader
 * must copy, and the index with the topics, their settings and the access rules (B9). Pure.
 */
public final class RecoveryPointContents {
    private RecoveryPointContents() {}

    /**
     * Returns the logs to copy, by their leaders.
     *
     * @throws Obstacle if a partition has no leader
     */
    static SortedMap<Integer, List<PreparedLog>> logsIn(MetadataImage image) {
        SortedMap<Integer, List<PreparedLog>> logs = new TreeMap<>();
        for (TopicId topicId : image.topicIdsByName().values()) {
            TopicImage topic = image.topic(topicId).orElseThrow();
            if (!TopicDefaults.isBackedUp(topic.topic().configs())) {
                continue;
            }
            for (PartitionEntry partition : topic.partitions()) {
                int leader =
                        partition
                                .leader()
                                .orElseThrow(() ->
                                        new BackupFailedException(
                                                "%s-%d has no leader. Repair it, or exclude its topic with backup.enable=false"
                                                        .formatted(
                                                                topic.topic().name(),
                                                                partition.partition())));
                PreparedLog.Builder log =
                        PreparedLog.newBuilder()
                                .setLeadership(
                                        leadership(
                                                topicId,
                                                partition.partition(),
                                                partition.leaderEpoch()));
                if (image.tiers().of(topicId).isPresent()) {
                    log.setUploadedEndOffset(
                            image.tiers()
                                    .stateOf(topicId, partition.partition())
                                    .uploadedEndOffset());
                }
                logs.computeIfAbsent(leader, any -> new ArrayList<>()).add(log.build());
            }
        }
        return logs;
    }

    public static BackupLeadership leadership(TopicId topicId, int partition, int leaderEpoch) {
        return BackupLeadership.newBuilder()
                .setTopicId(TopicIdTranslator.toProto(topicId))
                .setPartition(partition)
                .setLeaderEpoch(leaderEpoch)
                .build();
    }

    /**
     * Returns an index without its name and producer id.
     *
     * @param before metadata from before the hold. The pieces continue its manifests
     * @param after metadata from after the hold, which has each setting and rule that was in effect
     *     then
     * @param sealed ids of the topics whose deletions wait for this point
     */
    static BackupIndex.Builder index(
            MetadataImage before,
            MetadataImage after,
            TopicDefaults defaults,
            RetentionClock clock,
            Map<BackupLeadership, BackupLog> copies,
            Set<ByteString> sealed) {
        BackupIndex.Builder index =
                BackupIndex.newBuilder()
                        .setStoreId(TierTranslator.toProto(after.tiers().storeId().orElseThrow()))
                        .setFeatureLevel(after.featureLevel());
        TopicSetting.withClusterDefault()
                .forEach(setting ->
                        index.putTopicDefaults(setting.key(), defaults.inherited(setting)));
        after.access()
                .forEachPart(part ->
                        index.getAccessBuilder()
                                .mergeFrom(AccessTranslator.toProto(withoutSecrets(part))));
        for (TopicId topicId : after.topicIdsByName().values()) {
            TopicEntry entry = after.topic(topicId).orElseThrow().topic();
            Duration age = Duration.ofMillis(defaults.retentionMs(entry.settings()).orElse(0));
            index.addTopics(
                    topic(entry, before, copies)
                            .setSealed(sealed.contains(TopicIdTranslator.toProto(topicId)))
                            .setRetentionTimeMs(entry.timeForRetention(clock.nowMs(age), age)));
        }
        return index;
    }

    /** Leaves out what would let a reader of the bucket make tokens. */
    private static AccessChange withoutSecrets(AccessChange part) {
        return part.withUsers(
                part.users().stream()
                        .map(user -> user.withEachPassword(RecoveryPointContents::withoutSecret))
                        .toList());
    }

    private static List<ScramPasswordVerifier> withoutSecret(List<ScramPasswordVerifier> password) {
        return password.stream().map(verifier -> verifier.withSecret(new byte[0])).toList();
    }

    private static BackupTopic.Builder topic(
            TopicEntry entry, MetadataImage before, Map<BackupLeadership, BackupLog> copies) {
        TieredStorageMetadata tiers = before.tiers();
        BackupTopic.Builder topic =
                BackupTopic.newBuilder()
                        .setName(entry.name())
                        .setWantedReplicas(entry.wantedReplicas())
                        .setTopicId(TopicIdTranslator.toProto(entry.topicId()))
                        .setReplicationFactor(entry.replicationFactor())
                        .putAllConfigs(entry.configs())
                        .putAllStoredDefaults(entry.storedDefaults());
        tiers.of(entry.topicId()).map(TierTranslator::toProto).ifPresent(topic::setPlace);
        for (PartitionEntry each : before.topic(entry.topicId()).orElseThrow().partitions()) {
            BackupPartition.Builder partition =
                    BackupPartition.newBuilder().setLeaderEpoch(each.leaderEpoch());
            if (topic.hasPlace()) {
                partition.setTier(
                        TierTranslator.toProto(
                                entry.topicId(),
                                each.partition(),
                                tiers.stateOf(entry.topicId(), each.partition())));
            }
            if (TopicDefaults.isBackedUp(entry.configs())) {
                partition.setLog(
                        copies.get(
                                leadership(entry.topicId(), each.partition(), each.leaderEpoch())));
            }
            topic.addPartitions(partition);
        }
        return topic;
    }
}
