// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.client.admin.QueueSettings;
import io.taffrail.console.values.QueueSetting;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options for the settings of a queue that can change. */
final class SettingOptions {
    private final Map<QueueSetting, UnaryOperator<QueueSettings>> changes =
            new EnumMap<>(QueueSetting.class);

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--max-attempts",
            paramLabel = "N",
            description =
                    "Let a record become a dead letter after N attempts, or never with unlimited. New queues: 10.")
    void setMaxAttempts(String text) {
        add(QueueSetting.MAX_ATTEMPTS, "--max-attempts", text);
    }

    @Option(
            names = "--backoff",
            paramLabel = "TIME",
            description =
                    "Wait this long after the first failed attempt, and twice as long after each further one. New queues: 1s.")
    void setBackoff(String text) {
        add(QueueSetting.BACKOFF, "--backoff", text);
    }

    @Option(
            names = "--max-backoff",
            paramLabel = "TIME",
            description = "Wait at most this long after a failed attempt. New queues: 5m.")
    void setMaxBackoff(String text) {
        add(QueueSetting.MAX_BACKOFF, "--max-backoff", text);
    }

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description =
                    "Fail an attempt after this time although its worker lives, or never with unlimited. New queues: 1h.")
    void setTimeout(String text) {
        add(QueueSetting.TIMEOUT, "--timeout", text);
    }

    @Option(
            names = "--delay",
            paramLabel = "TIME",
            description = "Deliver no record before it is this old. New queues: 0.")
    void setDelay(String text) {
        add(QueueSetting.DELAY, "--delay", text);
    }

    @Option(
            names = "--max-open",
            paramLabel = "N",
            description =
                    "Limit the held, failed and delayed tasks of a partition. Later records wait. At most 100000. New queues: 10000.")
    void setMaxOpen(String text) {
        add(QueueSetting.MAX_OPEN, "--max-open", text);
    }

    private void add(QueueSetting setting, String option, String text) {
        try {
            changes.put(setting, setting.parse(text));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Invalid value for option '%s': '%s' must be %s"
                            .formatted(option, text, e.getMessage()),
                    e);
        }
    }

    QueueSettings applyTo(QueueSettings settings) {
        QueueSettings changed = settings;
        for (UnaryOperator<QueueSettings> change : changes.values()) {
            changed = change.apply(changed);
        }
        return changed;
    }
}
