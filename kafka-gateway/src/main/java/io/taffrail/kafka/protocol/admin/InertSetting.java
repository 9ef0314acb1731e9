// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.model.RefusedException;
import java.util.List;
import java.util.Optional;

/**
 * Describes one of Kafka's topic settings that Taffrail accepts and stores, but does not act on.
 * That is safe because the setting affects only size or speed, or because only those values are
 * allowed whose promise Taffrail keeps.
 *
 * @param allowed regular expression
 */
record InertSetting(String name, String builtIn, String allowed) {
    static final String NEVER = Long.toString(Long.MAX_VALUE);
    private static final String NUMBER = "\\d{1,19}";
    private static final String LEVEL = "-?\\d{1,6}";
    private static final String FLAG = "true|false";
    private static final String REPLICAS = "[0-9:,*]*";

    static final List<InertSetting> ALL =
            List.of(
                    new InertSetting(
                            "compression.type",
                            "producer",
                            "producer|uncompressed|gzip|snappy|lz4|zstd"),
                    new InertSetting("compression.gzip.level", "-1", LEVEL),
                    new InertSetting("compression.lz4.level", "9", LEVEL),
                    new InertSetting("compression.zstd.level", "3", LEVEL),
                    new InertSetting("file.delete.delay.ms", "60000", NUMBER),
                    new InertSetting("flush.messages", NEVER, NUMBER),
                    new InertSetting("flush.ms", NEVER, NUMBER),
                    new InertSetting("follower.replication.throttled.replicas", "", REPLICAS),
                    new InertSetting("index.interval.bytes", "4096", NUMBER),
                    new InertSetting("leader.replication.throttled.replicas", "", REPLICAS),
                    new InertSetting("message.downconversion.enable", "true", FLAG),
                    new InertSetting("message.format.version", "3.0-IV1", "[0-9.IV-]+"),
                    new InertSetting(
                            "min.cleanable.dirty.ratio",
                            "0.5",
                            "0?\\.\\d+|[01](\\.0*)?|\\d(\\.\\d+)?[eE]-\\d+"),
                    new InertSetting("preallocate", "false", FLAG),
                    new InertSetting("segment.index.bytes", "10485760", NUMBER),
                    new InertSetting("segment.jitter.ms", "0", NUMBER),
                    new InertSetting("remote.log.copy.disable", "false", FLAG),
                    new InertSetting("remote.log.delete.on.disable", "false", FLAG),
                    new InertSetting("remote.copy.lag.bytes", "-1", "-?" + NUMBER),
                    new InertSetting("remote.copy.lag.ms", "0", "-?" + NUMBER),
                    new InertSetting("errors.deadletterqueue.group.enable", "false", "false"),
                    new InertSetting("max.decompressed.message.bytes", "2147483639", "2147483639"),
                    new InertSetting("message.timestamp.before.max.ms", NEVER, NEVER),
                    new InertSetting("message.timestamp.difference.max.ms", NEVER, NEVER));

    static Optional<InertSetting> named(String name) {
        return ALL.stream().filter(setting -> setting.name.equals(name)).findFirst();
    }

    boolean isFixed() {
        return builtIn.equals(allowed);
    }

    void check(String value) throws RefusedException {
        if (!value.matches(allowed)) {
            throw TopicConfigs.refused(
                    isFixed()
                            ? "Taffrail does not support %s=%s; allowed is only %s"
                                    .formatted(name, value, builtIn)
                            : "%s cannot be '%s'".formatted(name, value));
        }
    }
}
