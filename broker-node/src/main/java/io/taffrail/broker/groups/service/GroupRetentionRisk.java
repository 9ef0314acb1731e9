// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.config.TopicSetting;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Measures how close retention is to deleting records that a consumer group has not read, as the
 * part of {@code retention.ms} or {@code retention.bytes} that these records have used.
 * Thread-safe.
 */
final class GroupRetentionRisk {
    /** Maximum number of positions for whose next record a leader reads its disk. */
    private static final int DATED = 1_000;

    private final GroupService.Environment environment;
    private final LeaderQueries leaders;

    /** Committed offset of a group. */
    record Position(String groupId, PartitionId partition, long offset) {}

    /** Position with the part of its log that comes after it. */
    private record Unread(Position position, double part, long logBytes) {
        Question next() {
            return Question.appendOf(position.partition, position.offset);
        }
    }

    GroupRetentionRisk(GroupService.Environment environment, LeaderQueries leaders) {
        this.environment = environment;
        this.leaders = leaders;
    }

    /**
     * Completes with the largest part of retention.ms or retention.bytes that the unread records of
     * each group have used. Leaves out the partitions whose leaders do not answer. Never fails.
     */
    CompletableFuture<Map<String, Double>> used(List<Position> positions) {
        MetadataImage image = environment.cluster().image();
        List<PartitionEntry> partitions =
                positions.stream()
                        .map(Position::partition)
                        .distinct()
                        .flatMap(id -> image.partition(id.topicId(), id.partition()).stream())
                        .toList();
        return environment
                .progress()
                .apply(partitions)
                .thenCompose(logs -> used(image, unread(positions, logs)));
    }

    private static List<Unread> unread(List<Position> positions, List<PartitionProgress> logs) {
        Map<PartitionId, PartitionProgress> byId = new HashMap<>();
        logs.forEach(log ->
                byId.put(
                        new PartitionId(
                                TopicIdTranslator.toModel(log.getTopicId()), log.getPartition()),
                        log));
        return positions.stream()
                .filter(position -> byId.containsKey(position.partition))
                .map(position -> unread(position, byId.get(position.partition)))
                .sorted(Comparator.comparingDouble(Unread::part).reversed())
                .toList();
    }

    private static Unread unread(Position position, PartitionProgress log) {
        long all = log.getHighWatermark() - log.getLogStartOffset();
        long unread = Math.min(all, log.getHighWatermark() - position.offset);
        return new Unread(
                position,
                unread <= 0 ? 0 : (double) unread / (double) all,
                log.hasTier()
                        ? log.getTier().getRemoteBytes() + log.getTier().getPendingBytes()
                        : log.getLogBytes());
    }

    private CompletableFuture<Map<String, Double>> used(MetadataImage image, List<Unread> all) {
        List<Question> dated =
                all.stream()
                        .filter(each -> each.part > 0 && deletes(settings(image, each)))
                        .map(Unread::next)
                        .distinct()
                        .limit(DATED)
                        .toList();
        return leaders.ask(dated)
                .thenApply(records -> {
                    Map<String, Double> byGroup = new TreeMap<>();
                    for (Unread each : all) {
                        OffsetResult next =
                                records.getOrDefault(
                                        each.next(), OffsetResult.getDefaultInstance());
                        byGroup.merge(
                                each.position.groupId,
                                used(settings(image, each), each, next),
                                Math::max);
                    }
                    return byGroup;
                });
    }

    private static Map<String, String> settings(MetadataImage image, Unread unread) {
        return image.topic(unread.position.partition.topicId()).orElseThrow().topic().settings();
    }

    private boolean deletes(Map<String, String> settings) {
        return environment
                .defaults()
                .effective(settings, TopicSetting.CLEANUP_POLICY)
                .contains("delete");
    }

    private double used(Map<String, String> settings, Unread unread, OffsetResult next) {
        if (!deletes(settings)) {
            return 0;
        }
        long ageMs =
                next.hasTimestampMs() ? environment.clock().wallMs() - next.getTimestampMs() : 0;
        return Math.max(
                partOf(settings, TopicSetting.RETENTION_MS, (double) ageMs),
                partOf(
                        settings,
                        TopicSetting.RETENTION_BYTES,
                        unread.part * (double) unread.logBytes));
    }

    private double partOf(Map<String, String> settings, TopicSetting setting, double amount) {
        long limit = Long.parseLong(environment.defaults().effective(settings, setting).strip());
        return limit < 0 ? 0 : Math.max(0, amount) / (double) Math.max(1, limit);
    }
}
