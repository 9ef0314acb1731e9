// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.api.v1.ConfigEntry;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.config.InertSettings;
import io.taffrail.model.config.TopicSetting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Lists a topic's settings with the names and values that Kafka's clients expect, including those
 * that Taffrail only stores ({@code InertSetting}).
 */
final class TopicConfigs {
    static final String TIMESTAMP_TYPE = "message.timestamp.type";

    /**
     * Inert setting with a max.message.bytes that brokers do not allow, a slash, and the limit that
     * applies instead.
     */
    static final String ASKED_MESSAGE_BYTES =
            InertSettings.PREFIX + TopicSetting.MAX_MESSAGE_BYTES.key();

    private static final int MAX_MESSAGE_CHARS = 500;

    /** Kafka's ids for the source of a value. */
    static final byte SET_ON_TOPIC = 1;

    static final byte SET_ON_BROKER = 4;
    private static final byte BUILT_IN = 5;

    /** Setting as Kafka's clients see it. */
    record Shown(String name, String value, boolean readOnly, byte source, String documentation) {}

    private TopicConfigs() {}

    /** Returns the value of one of the cluster's settings, or an empty text. */
    static String valueOf(TopicDescription topic, String name) {
        return entry(topic, name).map(ConfigEntry::getValue).orElse("");
    }

    private static Optional<ConfigEntry> entry(TopicDescription topic, String name) {
        return topic.getConfigsList().stream()
                .filter(entry -> entry.getName().equals(name))
                .findFirst();
    }

    /** Returns the settings of a topic. */
    static List<Shown> show(TopicDescription topic) {
        List<Shown> shown = new ArrayList<>();
        for (ConfigEntry entry : topic.getConfigsList()) {
            if (!InertSettings.isInert(entry.getName())) {
                shown.add(show(entry, topic));
            }
        }
        for (InertSetting setting : InertSetting.ALL) {
            Optional<String> own =
                    entry(topic, InertSettings.PREFIX + setting.name()).map(ConfigEntry::getValue);
            shown.add(
                    new Shown(
                            setting.name(),
                            own.orElse(setting.builtIn()),
                            false,
                            own.isPresent() ? SET_ON_TOPIC : BUILT_IN,
                            setting.isFixed()
                                    ? "Taffrail supports no other value."
                                    : "Taffrail only stores this setting."));
        }
        shown.sort(Comparator.comparing(Shown::name));
        return shown;
    }

    private static Shown show(ConfigEntry entry, TopicDescription topic) {
        String name = entry.getName();
        String value = entry.getValue();
        if (name.equals(TopicSetting.TIMESTAMP.key())) {
            name = TIMESTAMP_TYPE;
            value = value.equals("append") ? "LogAppendTime" : "CreateTime";
        } else if (name.equals(TopicSetting.MIN_INSYNC_REPLICAS.key()) && value.isEmpty()) {
            value = Integer.toString(topic.getReplicationFactor() / 2 + 1);
        } else if (name.equals(TopicSetting.MAX_MESSAGE_BYTES.key())
                && valueOf(topic, ASKED_MESSAGE_BYTES).endsWith("/" + value)) {
            value = valueOf(topic, ASKED_MESSAGE_BYTES).replaceFirst("/.*", "");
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
