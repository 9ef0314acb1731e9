// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which tier in the object store a topic is restored from, and refuses a restore that would
 * lose records without the operator's consent (S14). It never guesses between two tiers with the
 * same topic name. Pure. Refusals are thrown as exceptions for the client.
 */
final class TierRestoreDecisions {
    private static final int NAMED = 5;

    private TierRestoreDecisions() {}

    /**
     * Returns the tier to restore. It never guesses between two.
     *
     * @param deleted tiers that this cluster deletes. They count only if there is no other
     */
    static TierCatalog.Folder choose(
            TierCatalog.Contents contents,
            String topic,
            Optional<TierId> asked,
            Set<TierId> deleted,
            String location) {
        Optional<TierId> unreadable =
                contents.unreadable().keySet().stream()
                        .filter(id -> asked.map(id::equals).orElse(!deleted.contains(id)))
                        .findFirst();
        if (unreadable.isPresent()) {
            throw ObjectStoreCheck.refusal(
                    "the tier %s cannot be read, and may be the topic's: %s. To restore another tier, name it; 'taffrail tier list' shows them. To rebuild this one, give --tier and --accept-loss"
                            .formatted(
                                    unreadable.get(), contents.unreadable().get(unreadable.get())));
        }
        Optional<TierId> successor = asked.flatMap(contents::successorOf);
        if (successor.isPresent()) {
            throw ObjectStoreCheck.refusal(
                    "the tier %s was taken over by %s, which may have deleted its objects: restore that one"
                            .formatted(asked.get(), successor.get()));
        }
        List<TierCatalog.Folder> all =
                contents.readable().stream()
                        .filter(folder ->
                                folder.topic().equals(topic)
                                        && asked.map(folder.tier().tierId()::equals).orElse(true))
                        .filter(folder -> contents.successorOf(folder.tier().tierId()).isEmpty())
                        .toList();
        List<TierCatalog.Folder> kept =
                all.stream().filter(folder -> !deleted.contains(folder.tier().tierId())).toList();
        List<TierCatalog.Folder> found = kept.isEmpty() ? all : kept;
        if (found.isEmpty()) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                            LogError.UNKNOWN_TOPIC,
                            "%s has no topic '%s'%s: 'taffrail tier list' shows its topics. To undelete one, wait until its deletion has ended, and then put back the tier that 'topic delete' printed"
                                    .formatted(
                                            location,
                                            topic,
                                            asked.map(id -> " in the tier " + id).orElse(""))));
        }
        if (found.size() > 1) {
            throw ObjectStoreCheck.refusal(
                    "the store has %d topics '%s'. Name one with --tier, or delete a rehearsal with 'taffrail tier remove'. 'taffrail tier list' compares them: %s"
                            .formatted(
                                    found.size(),
                                    topic,
                                    found.stream()
                                            .limit(NAMED)
                                            .map(TierRestoreDecisions::label)
                                            .collect(Collectors.joining(", "))));
        }
        return found.get(0);
    }

    private static String label(TierCatalog.Folder folder) {
        return folder.tier().tierId()
                + (TierRestoreWarnings.ofRehearsal(folder.tier()).isPresent() ? " (a copy)" : "");
    }

    /** Refuses partitions that lack objects, unless the operator has accepted that. */
    static void requireAccepted(List<StoredTopic.Partition> partitions, boolean acceptsLoss) {
        List<StoredTopic.Partition> incomplete =
                partitions.stream().filter(each -> each.loss().isPresent()).toList();
        if (incomplete.isEmpty() || acceptsLoss) {
            return;
        }
        // The advice comes first, because long messages are shortened.
        throw ObjectStoreCheck.refusal(
                "partition %d%s cannot be restored whole. Put back what 'taffrail tier verify' names, or give --accept-loss to restore the rest: %s"
                        .formatted(
                                incomplete.get(0).partition(),
                                incomplete.size() == 1
                                        ? ""
                                        : " and " + (incomplete.size() - 1) + " more",
                                incomplete.get(0).loss().orElseThrow().message()));
    }

    /** Refuses a topic that would come back with fewer records than the store has. */
    static void requireWhole(
            StoredTopic topic, Map<String, String> overrides, boolean acceptsLoss, long nowMs) {
        for (StoredTopic.Partition partition : topic.partitions()) {
            if (partition.failure().isPresent()) {
                throw ObjectStoreCheck.refusal(
                        "partition %d cannot be restored: %s. Put that object back, or delete it and give --accept-loss"
                                .formatted(partition.partition(), partition.failure().get()));
            }
        }
        requireAccepted(topic.partitions(), acceptsLoss);
        String setting = TopicSetting.RETENTION_MS.key();
        long retentionMs = Long.parseLong(topic.configs().getOrDefault(setting, "-1"));
        long oldestMs =
                topic.partitions().stream()
                        .mapToLong(each -> each.expiryTimeMs().orElse(nowMs))
                        .min()
                        .orElse(nowMs);
        if (!overrides.containsKey(setting) && retentionMs >= 0 && nowMs - oldestMs > retentionMs) {
            throw ObjectStoreCheck.refusal(
                    ("the oldest records of '%s' are from %s, so its %s of %d would delete them at once."
                                    + " Restore it with --config %s=-1 to keep them, or with --config %s=%d to let them expire")
                            .formatted(
                                    topic.name(),
                                    Instant.ofEpochMilli(oldestMs),
                                    setting,
                                    retentionMs,
                                    setting,
                                    setting,
                                    retentionMs));
        }
    }
}
