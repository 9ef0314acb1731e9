// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.OptionalAnswer;
import io.taffrail.client.Admin;
import io.taffrail.client.admin.ConfigEntry;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.config.InertSettings;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds warnings about topic options and settings that have no effect, because the topic exists
 * already or another setting makes them unused. It also warns of settings that delay uploads to the
 * object store.
 */
public final class TopicWarnings {
    private TopicWarnings() {}

    /** Returns what a topic that exists already has in place of the wishes for a new one. */
    public static List<String> ofExisting(Admin admin, NewTopic wanted) {
        if (wanted.partitionCount().isEmpty()
                && wanted.replicationFactor().isEmpty()
                && wanted.configs().isEmpty()) {
            return List.of();
        }
        return OptionalAnswer.of(admin.describeTopic(wanted.topic()))
                .map(present -> differences(wanted, present))
                .orElse(List.of());
    }

    private static List<String> differences(NewTopic wanted, TopicDescription present) {
        Map<String, Object> kept = new LinkedHashMap<>();
        if (wanted.partitionCount().orElse(present.partitionCount()) != present.partitionCount()) {
            kept.put("--partitions", present.partitionCount());
        }
        if (wanted.replicationFactor().orElse(present.replicationFactor())
                != present.replicationFactor()) {
            kept.put("--replication-factor", present.replicationFactor());
        }
        Map<String, String> values = values(present.configs());
        wanted.configs()
                .forEach((key, value) -> {
                    if (!value.equals(values.get(key))) {
                        kept.put("--config " + key, values.getOrDefault(key, "no such setting"));
                    }
                });
        return kept.entrySet().stream()
                .map(each ->
                        "%s has no effect, because the topic exists with %s. Change it with 'taffrail topic alter'"
                                .formatted(each.getKey(), each.getValue()))
                .toList();
    }

    /**
     * Returns the given settings that the topic stores but does not use, and one that delays its
     * uploads.
     *
     * @param others the topic's settings, before or after the change
     */
    public static List<String> ofSettings(
            String topic, Map<String, String> given, List<ConfigEntry> others) {
        Map<String, String> all = values(others);
        all.putAll(given);
        Map<String, String> own =
                values(
                        others.stream()
                                .filter(entry -> entry.source() == ConfigEntry.Source.TOPIC)
                                .toList());
        own.putAll(given);
        List<String> warnings = new ArrayList<>();
        for (String key : given.keySet()) {
            whyUnused(key, all)
                    .ifPresent(why -> warnings.add(key + " is stored, but has no effect " + why));
        }
        TopicDefaults.lateUploads(topic, own).ifPresent(warnings::add);
        return warnings;
    }

    private static Optional<String> whyUnused(String key, Map<String, String> all) {
        boolean compacts = value(TopicSetting.CLEANUP_POLICY, all).contains("compact");
        Optional<String> ofCompaction = unless(compacts, "unless cleanup.policy has compact");
        if (InertSettings.isInert(key)) {
            return key.equals(InertSettings.MIN_DIRTY_RATIO)
                    ? ofCompaction
                    : Optional.of("in Taffrail: it is only shown to Kafka's tools");
        }
        return TopicSetting.named(key)
                .flatMap(setting ->
                        switch (setting) {
                            case RETENTION_MS, RETENTION_BYTES ->
                                    unless(
                                            all.get(key).equals("-1")
                                                    || value(TopicSetting.CLEANUP_POLICY, all)
                                                            .contains("delete"),
                                            "unless cleanup.policy has delete");
                            case DELETE_RETENTION_MS,
                                    MIN_COMPACTION_LAG_MS,
                                    MAX_COMPACTION_LAG_MS ->
                                    ofCompaction;
                            case LOCAL_RETENTION_MS, LOCAL_RETENTION_BYTES ->
                                    unless(
                                            value(TopicSetting.REMOTE_STORAGE_ENABLE, all)
                                                    .equals("true"),
                                            "without remote.storage.enable=true");
                            case TIMESTAMP_AFTER_MAX_MS ->
                                    unless(
                                            value(TopicSetting.TIMESTAMP, all).equals("create"),
                                            "with timestamp=append");
                            default -> Optional.empty();
                        });
    }

    private static Optional<String> unless(boolean used, String why) {
        return used ? Optional.empty() : Optional.of(why);
    }

    private static String value(TopicSetting setting, Map<String, String> all) {
        return all.getOrDefault(setting.key(), setting.builtIn());
    }

    private static Map<String, String> values(List<ConfigEntry> entries) {
        Map<String, String> values = new HashMap<>();
        entries.forEach(entry -> values.put(entry.name(), entry.value()));
        return values;
    }
}
