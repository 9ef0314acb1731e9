// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.OlderManifestRecords;
import io.taffrail.tier.bucket.StoredTopic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Warns the operator, before a topic is restored from its tier, about the records that the restore
 * leaves out and those that the cluster will then delete (S14). Pure.
 */
final class TierRestoreWarnings {
    private TierRestoreWarnings() {}

    /** Returns the warnings. Refuses a lowered retention that deletes records, unless accepted. */
    static List<String> check(
            StoredTopic topic, RestoreTopicRequest request, String clusterId, long nowMs) {
        List<String> warnings = new ArrayList<>();
        ofRehearsal(topic.tier()).ifPresent(warnings::add);
        warnings.addAll(ofOlderRecords(topic, request.getTakeOver(), nowMs));
        for (TopicSetting setting :
                List.of(TopicSetting.RETENTION_MS, TopicSetting.RETENTION_BYTES)) {
            long limit = limit(request.getConfigsOrDefault(setting.key(), "-1"));
            long records =
                    topic.partitions().stream()
                            .filter(each -> measure(setting, each, nowMs) > limit)
                            .mapToLong(TierRestoreWarnings::records)
                            .sum();
            if (records == 0) {
                continue;
            }
            String warning =
                    "%s=%d deletes up to %d restored records at once"
                            .formatted(setting.key(), limit, records);
            String stored = topic.configs().getOrDefault(setting.key(), "-1");
            if (limit < limit(stored) && !request.getAcceptLoss()) {
                throw ObjectStoreCheck.refusal(
                        "%s. The stored value is %s. Check the unit, or give --accept-loss"
                                .formatted(warning, stored));
            }
            warnings.add(warning);
        }
        if (request.getTakeOver() && !topic.clusterId().equals(clusterId)) {
            if (topic.writeTimeMs() > 0) {
                Instant written = Instant.ofEpochMilli(topic.writeTimeMs());
                warnings.add(
                        "the cluster %s last wrote this topic to the store at %s. It has %d bytes there"
                                .formatted(topic.clusterId(), written, topic.bytes()));
            }
            warnings.add(ofTakeOver(topic.tier().tierId(), /* keepsPoints= */ false));
        }
        return warnings;
    }

    /** Leaves none out at a take-over, after which no former leader is expected to delete them. */
    private static List<String> ofOlderRecords(StoredTopic topic, boolean takesOver, long nowMs) {
        List<OlderManifestRecords> older =
                takesOver ? topic.olderRecords() : topic.lastingOlderRecords(nowMs);
        List<String> warnings = new ArrayList<>(OlderManifestRecords.warnings(topic.name(), older));
        if (takesOver && !older.isEmpty()) {
            warnings.add(
                    "make that copy now: this cluster deletes these older records when the restored records of their partition have expired, or with the topic");
        }
        return warnings;
    }

    /** Returns a warning if the tier continues one that may have grown since. */
    static Optional<String> ofRehearsal(TopicTier tier) {
        if (tier.former().isEmpty() || tier.former().get(0).takenOver()) {
            return Optional.empty();
        }
        return Optional.of(
                "the tier %s continues %s without a take-over, so it lacks all that was written there since. If it is a rehearsal, restore that tier instead: 'taffrail tier list' compares them"
                        .formatted(tier.tierId(), tier.former().get(0).tierId()));
    }

    /**
     * @param keepsPoints whether this cluster has the former one's recovery points (B20)
     */
    static String ofTakeOver(TierId source, boolean keepsPoints) {
        return "after the take-over, retention and 'topic delete' here delete the objects of tier %s%s. If its cluster still runs, it loses these records: rehearse without --take-over"
                .formatted(
                        source,
                        keepsPoints ? "" : ", and the backups of its cluster lose this topic");
    }

    private static long measure(TopicSetting setting, StoredTopic.Partition partition, long nowMs) {
        return setting == TopicSetting.RETENTION_MS
                ? nowMs - partition.expiryTimeMs().orElse(nowMs)
                : partition.bytes();
    }

    private static long records(StoredTopic.Partition partition) {
        return partition.endOffset() - partition.logStartOffset() - partition.skippedOffsets();
    }

    private static long limit(String value) {
        try {
            long limit = Long.parseLong(value.strip());
            return limit < 0 ? Long.MAX_VALUE : limit;
        } catch (NumberFormatException e) {
            return Long.MAX_VALUE; // the controller refuses the value
        }
    }
}
