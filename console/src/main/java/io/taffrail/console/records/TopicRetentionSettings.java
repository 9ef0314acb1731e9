// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.admin.ConfigEntry;
import io.taffrail.model.config.TopicSetting;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Holds the retention and compaction settings of a topic, to compare what it keeps before and after
 * a change.
 *
 * @param ms retention by age, or {@link Long#MAX_VALUE}
 * @param bytes retention by size, or {@link Long#MAX_VALUE}
 * @param replacedMs time for which compaction keeps a replaced record, or {@link Long#MAX_VALUE}
 * @param tombstoneMs the same for a tombstone
 */
record TopicRetentionSettings(long ms, long bytes, long replacedMs, long tombstoneMs) {
    private static final Set<TopicSetting> SETTINGS =
            Set.of(
                    TopicSetting.CLEANUP_POLICY,
                    TopicSetting.RETENTION_MS,
                    TopicSetting.RETENTION_BYTES,
                    TopicSetting.MIN_COMPACTION_LAG_MS,
                    TopicSetting.DELETE_RETENTION_MS);

    static boolean dependsOn(Set<String> keys) {
        return SETTINGS.stream().map(TopicSetting::key).anyMatch(keys::contains);
    }

    /**
     * Returns what a topic would keep after a change. It ignores invalid values, which the cluster
     * refuses.
     */
    static TopicRetentionSettings of(
            List<ConfigEntry> present, Map<String, String> set, Set<String> unset) {
        Map<String, String> values = new HashMap<>();
        present.forEach(entry ->
                values.put(
                        entry.name(),
                        unset.contains(entry.name()) ? entry.inheritedValue() : entry.value()));
        Function<TopicSetting, String> valueOf =
                setting ->
                        Optional.ofNullable(set.get(setting.key()))
                                .filter(value -> setting.problemWith(value).isEmpty())
                                .orElse(values.getOrDefault(setting.key(), setting.builtIn()));
        BiFunction<String, TopicSetting, Long> limit =
                (policy, setting) -> {
                    long value = Long.parseLong(valueOf.apply(setting));
                    return value >= 0 && valueOf.apply(TopicSetting.CLEANUP_POLICY).contains(policy)
                            ? value
                            : Long.MAX_VALUE;
                };
        return new TopicRetentionSettings(
                limit.apply("delete", TopicSetting.RETENTION_MS),
                limit.apply("delete", TopicSetting.RETENTION_BYTES),
                limit.apply("compact", TopicSetting.MIN_COMPACTION_LAG_MS),
                limit.apply("compact", TopicSetting.DELETE_RETENTION_MS));
    }

    boolean compacts() {
        return replacedMs < Long.MAX_VALUE;
    }

    boolean compactsMoreThan(TopicRetentionSettings before) {
        return replacedMs < before.replacedMs || tombstoneMs < before.tombstoneMs;
    }

    boolean keepsLessThan(TopicRetentionSettings before) {
        return ms < before.ms || bytes < before.bytes || compactsMoreThan(before);
    }
}
