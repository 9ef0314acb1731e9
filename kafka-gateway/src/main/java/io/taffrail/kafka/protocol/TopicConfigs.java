// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.ConfigEntry;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.config.TopicSetting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Translator of the settings of topics. It ignores those that only tune Kafka, and refuses a value
 * that promises what Taffrail does not do.
 */
final class TopicConfigs {
    private static final String TIMESTAMP_TYPE = "message.timestamp.type";
    private static final Map<String, String> TIMESTAMPS =
            Map.of("CreateTime", "create", "LogAppendTime", "append");
    private static final int MAX_MESSAGE_CHARS = 500;
    private static final String NEVER = Long.toString(Long.MAX_VALUE);

    /** Kafka's ids for the source of a value. */
    private static final byte SET_ON_TOPIC = 1;

    private static final byte SET_ON_BROKER = 4;
    private static final byte BUILT_IN = 5;

    static final Set<String> IGNORED =
            Set.of(
                    "compression.gzip.level",
                    "compression.lz4.level",
                    "compression.zstd.level",
                    "file.delete.delay.ms",
                    "follower.replication.throttled.replicas",
                    "index.interval.bytes",
                    "leader.replication.throttled.replicas",
                    "message.downconversion.enable",
                    "message.format.version",
                    "min.cleanable.dirty.ratio",
                    "preallocate",
                    "segment.index.bytes",
                    "segment.jitter.ms");

    /** Settings with the one value that describes Taffrail. */
    static final Map<String, String> FIXED =
            Map.ofEntries(
                    Map.entry("compression.type", "producer"),
                    Map.entry("flush.messages", NEVER),
                    Map.entry("flush.ms", NEVER),
                    Map.entry("local.retention.bytes", "-2"),
                    Map.entry("local.retention.ms", "-2"),
                    Map.entry("max.compaction.lag.ms", NEVER),
                    Map.entry("min.compaction.lag.ms", "0"),
                    Map.entry("message.timestamp.after.max.ms", NEVER),
                    Map.entry("message.timestamp.before.max.ms", NEVER),
                    Map.entry("message.timestamp.difference.max.ms", NEVER),
                    Map.entry("remote.storage.enable", "false"));

    /** Setting as Kafka's clients see it. */
    record Shown(String name, String value, boolean readOnly, byte source, String documentation) {}

    private TopicConfigs() {}

    /** Returns Taffrail's name of a setting, or empty if it has no effect. */
    static Optional<String> nameOf(String name) throws RefusedException {
        if (IGNORED.contains(name) || FIXED.containsKey(name)) {
            return Optional.empty();
        }
        if (name.equals(TIMESTAMP_TYPE)) {
            return Optional.of(TopicSetting.TIMESTAMP.key());
        }
        if (TopicSetting.named(name).isEmpty()) {
            throw refused("Taffrail has no topic setting " + name);
        }
        return Optional.of(name);
    }

    /** Adds one of Kafka's settings to those for the cluster. The value may be null. */
    static void put(Map<String, String> settings, String name, String value)
            throws RefusedException {
        if (value == null) {
            throw refused(name + " needs a value");
        }
        if (!FIXED.getOrDefault(name, value.strip()).equals(value.strip())) {
            throw refused(
                    "Taffrail does not support %s=%s; allowed is only %s"
                            .formatted(name, value, FIXED.get(name)));
        }
        String translated =
                name.equals(TIMESTAMP_TYPE)
                        ? TIMESTAMPS.getOrDefault(value, value)
                        : value.replace(" ", "");
        nameOf(name).ifPresent(own -> settings.put(own, translated));
    }

    /** Returns the settings of a topic. */
    static List<Shown> show(TopicDescription topic) {
        List<Shown> shown = new ArrayList<>();
        topic.getConfigsList()
                .forEach(entry -> shown.add(show(entry, topic.getReplicationFactor())));
        FIXED.forEach(
                (name, value) ->
                        shown.add(
                                new Shown(
                                        name,
                                        value,
                                        true,
                                        BUILT_IN,
                                        "Taffrail supports no other value.")));
        shown.sort(Comparator.comparing(Shown::name));
        return shown;
    }

    private static Shown show(ConfigEntry entry, int replicas) {
        String name = entry.getName();
        String value = entry.getValue();
        if (name.equals(TopicSetting.TIMESTAMP.key())) {
            name = TIMESTAMP_TYPE;
            value = value.equals("append") ? "LogAppendTime" : "CreateTime";
        } else if (name.equals(TopicSetting.MIN_INSYNC_REPLICAS.key()) && value.isEmpty()) {
            value = Integer.toString(replicas / 2 + 1);
        }
        byte source =
                switch (entry.getSource()) {
                    case CONFIG_SOURCE_TOPIC -> SET_ON_TOPIC;
                    case CONFIG_SOURCE_CLUSTER -> SET_ON_BROKER;
                    default -> BUILT_IN;
                };
        return new Shown(name, value, entry.getReadOnly(), source, entry.getDocumentation());
    }

    static RefusedException refused(String why) {
        return new RefusedException(
                LogFailure.of(
                        LogError.INVALID_CONFIG,
                        why.substring(0, Math.min(why.length(), MAX_MESSAGE_CHARS))));
    }
}
