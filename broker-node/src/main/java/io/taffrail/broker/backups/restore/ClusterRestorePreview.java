// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.PointPartition;
import io.taffrail.api.internal.v1.PointRestoreMode;
import io.taffrail.api.internal.v1.PointTopic;
import io.taffrail.api.v1.AlterAccessRequest;
import io.taffrail.api.v1.RestoreClusterResponse;
import io.taffrail.api.v1.TopicOfPoint;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes a planned restore from a recovery point, so that the operator sees it before anything
 * changes: the topics with their offsets, the records that will be lost, and warnings. Pure.
 */
final class ClusterRestorePreview {
    private static final int NAMED_LOSSES = 100;
    private static final int NAMED_TOPICS = 5;

    private ClusterRestorePreview() {}

    static RestoreClusterResponse.Builder of(RecoveryPointRestorePlan plan) {
        RestoreClusterResponse.Builder response =
                RestoreClusterResponse.newBuilder()
                        .setPoint(BackupTranslator.describe(plan.point()));
        List<PointTopic> created = plan.created();
        List<String> fewer = new ArrayList<>();
        for (int i = 0; i < created.size(); i++) {
            BackupTopic stored = plan.topics().get(i);
            response.addTopics(topic(stored, created.get(i)));
            if (created.get(i).getReplicationFactor() < stored.getReplicationFactor()) {
                fewer.add(stored.getName());
            }
        }
        if (plan.mode() != PointRestoreMode.POINT_RESTORE_MODE_UNDELETE) {
            AlterAccessRequest access = plan.index().getAccess();
            response.setUserCount(access.getUsersCount())
                    .setRuleCount(AccessTranslator.toModel(access).size() - access.getUsersCount());
        }
        if (plan.mode() == PointRestoreMode.POINT_RESTORE_MODE_UNDELETE
                && plan.topics().get(0).getPartitionsList().stream()
                        .anyMatch(each -> each.getLog().getHasOpenTransaction())) {
            response.addWarnings(
                    "transactions were open in this topic at that time. They will be aborted here, even if they were committed in other partitions");
        }
        plan.holes().stream()
                .limit(NAMED_LOSSES)
                .forEach(hole ->
                        response.addLosses(
                                hole
                                        + ". The partition will begin after them, so all its records below offset "
                                        + hole.endOffset()
                                        + " are lost"
                                        + (TopicEntry.isInternal(hole.topic())
                                                ? ", and with them some of the positions and queues. Check 'taffrail group list' and 'taffrail queue list' afterwards"
                                                : "")));
        if (!fewer.isEmpty()) {
            response.addWarnings(
                    "this cluster has only %d live %s, so %s will have fewer replicas until more brokers join. Until then, writes are acknowledged even if that is fewer than min.insync.replicas"
                            .formatted(
                                    plan.brokers(),
                                    plan.brokers() == 1 ? "broker" : "brokers",
                                    named(fewer)));
        }
        return response;
    }

    private static TopicOfPoint topic(BackupTopic stored, PointTopic created) {
        TopicOfPoint.Builder topic =
                TopicOfPoint.newBuilder()
                        .setTopic(created.getName())
                        .setReplicationFactor(created.getReplicationFactor())
                        .setExcluded(RecoveryPointRestorePlan.isExcluded(stored));
        for (int number = 0; number < created.getPartitionsCount(); number++) {
            PointPartition partition = created.getPartitions(number);
            topic.addStartOffsets(
                            created.hasPlace()
                                    ? partition.getTierStartOffset()
                                    : partition.getStartOffset())
                    .addEndOffsets(partition.getEndOffset());
            topic.setFetchedBytes(
                    topic.getFetchedBytes()
                            + RecoveryPointRestorePlan.fetchedBytes(
                                    stored.getPartitions(number), partition));
        }
        return topic.build();
    }

    /** Returns the first names, and the number of the others. */
    static String named(List<String> topics) {
        return String.join(", ", topics.subList(0, Math.min(NAMED_TOPICS, topics.size())))
                + (topics.size() > NAMED_TOPICS
                        ? " and " + (topics.size() - NAMED_TOPICS) + " more"
                        : "");
    }
}
