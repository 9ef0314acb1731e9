// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.ConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.model.config.Quantity;
import io.taffrail.model.config.TopicSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Predicts which records a topic would lose by a change of its settings, such as a shorter
 * retention, so that the user can be asked first.
 *
 * @param records number of those that go at once, or empty if a leader does not answer
 * @param sentence the same for the user, with the cause
 * @param losses the sentence and what readers lose, as in {@link LossWarnings}; empty if the topic
 *     holds nothing. Records that are still young count too, because they go earlier than before
 */
public record RetentionLossForecast(OptionalLong records, String sentence, List<String> losses) {
    private static final String BACKUP = TopicSetting.BACKUP_ENABLE.key();
    private static final String TIERED = TopicSetting.REMOTE_STORAGE_ENABLE.key();

    /**
     * Asks the cluster. Returns empty if the topic would keep as much as now, also in the object
     * store.
     */
    public static Optional<RetentionLossForecast> of(
            TaffrailClient client, String name, Map<String, String> set, Set<String> unset) {
        Optional<RetentionLossForecast> ofKeeping = ofKeeping(client, name, set, unset);
        if (!set.containsKey(BACKUP) && !unset.contains(BACKUP)) {
            return ofKeeping;
        }
        List<String> ofLetters =
                new ReaderLossWarnings(client.admin(), name)
                        .ofLettersThatDiffer(BACKUP, set.getOrDefault(BACKUP, "true"));
        if (ofLetters.isEmpty()) {
            return ofKeeping;
        }
        RetentionLossForecast rest =
                ofKeeping.orElse(
                        new RetentionLossForecast(
                                OptionalLong.of(0), ofLetters.getFirst(), List.of()));
        return Optional.of(
                new RetentionLossForecast(
                        rest.records,
                        rest.sentence,
                        Stream.concat(rest.losses.stream(), ofLetters.stream()).toList()));
    }

    private static Optional<RetentionLossForecast> ofKeeping(
            TaffrailClient client, String name, Map<String, String> set, Set<String> unset) {
        boolean affectsRecords =
                TopicRetentionSettings.dependsOn(set.keySet())
                        || TopicRetentionSettings.dependsOn(unset);
        boolean turnsTieringOff = unset.contains(TIERED) || "false".equals(set.get(TIERED));
        if (!affectsRecords && !turnsTieringOff) {
            return Optional.empty();
        }
        TopicDescription topic =
                TaffrailClient.await(client.admin().describeTopic(name, affectsRecords));
        Optional<RetentionLossForecast> ofRecords =
                affectsRecords ? ofRecords(client, topic, set, unset) : Optional.empty();
        if (!turnsTieringOff || topic.tierId().isEmpty()) {
            return ofRecords;
        }
        // This alone deletes no record: the cluster refuses it while one is only in the store.
        String untiered =
                "topic '%s' would no longer be tiered. That deletes its objects in the store, so it cannot be restored from there"
                        .formatted(name);
        return Optional.of(
                new RetentionLossForecast(
                        ofRecords.map(RetentionLossForecast::records).orElse(OptionalLong.of(0)),
                        untiered + ofRecords.map(more -> ". Also, " + more.sentence()).orElse(""),
                        LossWarnings.concat(
                                untiered,
                                ofRecords.map(RetentionLossForecast::losses).orElse(List.of()))));
    }

    /** Returns the losses, or only the sentence if there are none. */
    public List<String> sentences() {
        return losses.isEmpty() ? List.of(sentence) : losses;
    }

    private static Optional<RetentionLossForecast> ofRecords(
            TaffrailClient client,
            TopicDescription topic,
            Map<String, String> set,
            Set<String> unset) {
        String name = topic.topic();
        TopicRetentionSettings before =
                TopicRetentionSettings.of(topic.configs(), Map.of(), Set.of());
        TopicRetentionSettings after = TopicRetentionSettings.of(topic.configs(), set, unset);
        if (!after.keepsLessThan(before)) {
            return Optional.empty();
        }
        String rule =
                "topic '%s' would keep only %s. That deletes ".formatted(name, rule(before, after));
        Map<PartitionOffsetRange, OptionalLong> sizes = new HashMap<>();
        for (PartitionDescription partition : topic.partitions()) {
            // Without a high watermark, the search below would wait until its timeout.
            if (partition.offsets().filter(known -> known.highWatermark().isPresent()).isEmpty()) {
                String sentence =
                        rule
                                + "an unknown number of records, because partition %d does not answer"
                                        .formatted(partition.partition());
                return Optional.of(
                        new RetentionLossForecast(
                                OptionalLong.empty(), sentence, List.of(sentence)));
            }
            PartitionOffsets offsets = partition.offsets().get();
            sizes.put(
                    new PartitionOffsetRange(
                            PartitionRef.of(name, partition.partition()),
                            offsets.logStartOffset(),
                            offsets.logEndOffset()),
                    retainedBytes(partition));
        }
        List<PartitionOffsetRange> logs = List.copyOf(sizes.keySet());
        boolean compacts = after.compactsMoreThan(before);
        List<PartitionOffsetRange> despiteQueues =
                compacts ? logs : beyondSize(sizes, after.bytes());
        List<PartitionOffsetRange> deleted =
                compacts ? logs : withOld(client, logs, despiteQueues, after.ms());
        long all = LossAmounts.size(logs);
        long records = LossAmounts.size(deleted);
        String sentence = rule + number(records, all, after.bytes() != Long.MAX_VALUE);
        ReaderLossWarnings readers = new ReaderLossWarnings(client.admin(), name);
        if (all > 0) {
            return Optional.of(
                    new RetentionLossForecast(
                            OptionalLong.of(records),
                            sentence,
                            LossWarnings.concat(
                                    sentence, readers.ofRecords(deleted, despiteQueues))));
        }
        List<String> ofQueues =
                compacts || after.bytes() < before.bytes() ? readers.ofFutureJobs() : List.of();
        return Optional.of(
                new RetentionLossForecast(
                        OptionalLong.of(0),
                        sentence,
                        ofQueues.isEmpty() ? List.of() : LossWarnings.concat(sentence, ofQueues)));
    }

    private static String number(long records, long all, boolean bySize) {
        if (records == 0) {
            return all == 0 ? "nothing, because it is empty" : "none of its records yet";
        }
        return String.format(
                Locale.ROOT,
                "%s %,d of its %,d records",
                records < all && bySize ? "about" : "up to",
                records,
                all);
    }

    /** Returns the size to which retention.bytes applies. An uploaded record counts once (S5). */
    private static OptionalLong retainedBytes(PartitionDescription partition) {
        if (partition.tier().isPresent()) {
            return OptionalLong.of(
                    partition.tier().get().remoteBytes() + partition.tier().get().pendingBytes());
        }
        return partition.sizeBytes();
    }

    private static String rule(TopicRetentionSettings before, TopicRetentionSettings after) {
        List<String> parts = new ArrayList<>();
        if (after.ms() < before.ms()) {
            parts.add("the last " + Quantity.inWords(after.ms()));
        }
        if (after.bytes() < before.bytes()) {
            parts.add(String.format(Locale.ROOT, "%,d bytes of each partition", after.bytes()));
        }
        if (after.compactsMoreThan(before)) {
            parts.add(
                    "the latest record of each key%s, and tombstones for %s"
                            .formatted(
                                    after.replacedMs() == 0
                                            ? ""
                                            : " after " + Quantity.inWords(after.replacedMs()),
                                    Quantity.inWords(after.tombstoneMs())));
        }
        return String.join(", and only ", parts);
    }

    /** Returns the oldest offsets of each log that exceed a size, if records are equally long. */
    private static List<PartitionOffsetRange> beyondSize(
            Map<PartitionOffsetRange, OptionalLong> sizes, long bytes) {
        List<PartitionOffsetRange> beyond = new ArrayList<>();
        sizes.forEach((log, size) -> {
            double keptShare =
                    Math.min(1, (double) bytes / Math.max(1, size.orElse(Long.MAX_VALUE)));
            long records = (long) Math.ceil(log.size() * (1 - keptShare));
            beyond.add(new PartitionOffsetRange(log.partition(), log.from(), log.from() + records));
        });
        return beyond;
    }

    /** Extends the deleted start of each log by the records that are too old. */
    private static List<PartitionOffsetRange> withOld(
            TaffrailClient client,
            List<PartitionOffsetRange> logs,
            List<PartitionOffsetRange> deleted,
            long retentionMs) {
        long sinceMs = System.currentTimeMillis() - retentionMs;
        if (sinceMs <= 0) {
            return deleted;
        }
        Map<PartitionRef, Long> young = new HashMap<>();
        logs.forEach(log -> young.put(log.partition(), log.to()));
        young.putAll(appendedSince(client, logs, sinceMs));
        return deleted.stream()
                .map(range ->
                        new PartitionOffsetRange(
                                range.partition(),
                                range.from(),
                                Math.max(range.to(), young.get(range.partition()))))
                .toList();
    }

    /**
     * Returns offsets from which all records were appended since a time. A search goes by the
     * producers' timestamps, but retention by the leader's clock. So an offset counts only if its
     * record confirms it.
     */
    private static Map<PartitionRef, Long> appendedSince(
            TaffrailClient client, List<PartitionOffsetRange> ranges, long timeMs) {
        Map<PartitionRef, Long> starts = new HashMap<>();
        try (OffsetRangeReader reader =
                new OffsetRangeReader(
                        client, ConsumerSettings.OutOfRangePolicy.NEAREST, () -> {})) {
            // The log start comes last, because it counts even if all timestamps are old.
            for (List<PartitionOffsetRange> candidates :
                    List.of(SelectedOffsets.since(client.admin(), ranges, timeMs), ranges)) {
                List<PartitionOffsetRange> first =
                        candidates.stream()
                                .map(range ->
                                        new PartitionOffsetRange(
                                                range.partition(),
                                                range.from(),
                                                Math.min(range.to(), range.from() + 1)))
                                .toList();
                reader.read(
                        new SelectedOffsets(first, List.of(), List.of())
                                .readable(client.admin())
                                .ranges(),
                        record -> {
                            if (record.appendTimeMs() >= timeMs) {
                                starts.put(record.partitionRef(), record.offset());
                            }
                        });
            }
        } catch (IOException | ConsoleRequestException | TaffrailException e) {
            // Such as without the permission to read. All records of the other partitions count as
            // old.
        }
        return starts;
    }
}
