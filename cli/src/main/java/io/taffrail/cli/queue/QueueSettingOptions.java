// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.client.admin.QueueSettings;
import io.taffrail.console.values.QueueSetting;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Adds to a command the options for those settings of a work queue that can be altered. */
final class QueueSettingOptions {
    record Change(UnaryOperator<QueueSettings> function) {}

    @Option(
            names = "--max-attempts",
            paramLabel = "N",
            description =
                    "Let a record become a dead letter after N attempts, or never with unlimited. New queues: 10.",
            converter = MaxAttempts.class)
    private Change maxAttempts;

    @Option(
            names = "--backoff",
            paramLabel = "TIME",
            description =
                    "Wait this long after the first failed attempt, and twice as long after each further one. New queues: 1s.",
            converter = Backoff.class)
    private Change backoff;

    @Option(
            names = "--max-backoff",
            paramLabel = "TIME",
            description = "Wait at most this long after a failed attempt. New queues: 5m.",
            converter = MaxBackoff.class)
    private Change maxBackoff;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description =
                    "Fail an attempt after this time although its worker lives, or never with unlimited. New queues: 1h.",
            converter = Timeout.class)
    private Change timeout;

    @Option(
            names = "--delay",
            paramLabel = "TIME",
            description = "Deliver no record before it is this old. New queues: 0.",
            converter = Delay.class)
    private Change delay;

    @Option(
            names = "--max-open",
            paramLabel = "N",
            description =
                    "Limit the held, failed and delayed tasks of a partition. Later records wait. At most 100000. New queues: 10000.",
            converter = MaxOpen.class)
    private Change maxOpen;

    QueueSettings applyTo(QueueSettings settings) {
        QueueSettings changed = settings;
        for (Change change :
                Arrays.asList(maxAttempts, backoff, maxBackoff, timeout, delay, maxOpen)) {
            changed = change == null ? changed : change.function().apply(changed);
        }
        return changed;
    }

    private static Change parse(QueueSetting setting, String text) {
        try {
            return new Change(setting.parse(text));
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("'%s' must be %s".formatted(text, e.getMessage()));
        }
    }

    static final class MaxAttempts implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.MAX_ATTEMPTS, text);
        }
    }

    static final class Backoff implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.BACKOFF, text);
        }
    }

    static final class MaxBackoff implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.MAX_BACKOFF, text);
        }
    }

    static final class Timeout implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.TIMEOUT, text);
        }
    }

    static final class Delay implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.DELAY, text);
        }
    }

    static final class MaxOpen implements ITypeConverter<Change> {
        @Override
        public Change convert(String text) {
            return parse(QueueSetting.MAX_OPEN, text);
        }
    }
}
