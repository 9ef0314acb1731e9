// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.StartFrom;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.console.values.QueueSetting;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import java.util.List;

/** Form that creates a queue. Its values are written as for {@code taffrail queue create}. */
public record QueueForm(String queue, QueueSettings settings, StartFrom start) {
    /**
     * Field for a setting.
     *
     * @param placeholder default of the brokers, which applies if the field stays empty
     */
    public record Field(QueueSetting setting, String label, String placeholder) {}

    /** The back-off comes before its limit, because it would raise a limit that is too low. */
    public static final List<Field> FIELDS =
            List.of(
                    new Field(QueueSetting.MAX_ATTEMPTS, "Attempts", "10"),
                    new Field(QueueSetting.BACKOFF, "First back-off", "1s"),
                    new Field(QueueSetting.MAX_BACKOFF, "Longest back-off", "5m"),
                    new Field(QueueSetting.TIMEOUT, "Timeout of an attempt", "1h"),
                    new Field(QueueSetting.DELAY, "Delay", "0"),
                    new Field(QueueSetting.MAX_OPEN, "Open tasks per partition", "10000"));

    static QueueForm read(HttpParameters form) {
        String queue = form.required("name").strip();
        QueueSettings settings =
                QueueSettings.of(form.required("topic").strip())
                        .withDeadTopic(form.text("deadTopic"))
                        .withOrdered(form.choice("order", "none", "key").equals("key"));
        for (Field field : FIELDS) {
            String text = form.text(field.setting().key());
            if (!text.isEmpty()) {
                settings = apply(field, text, settings);
            }
        }
        boolean latest = form.choice("from", "earliest", "latest").equals("latest");
        return new QueueForm(queue, settings, latest ? StartFrom.latest() : StartFrom.earliest());
    }

    private static QueueSettings apply(Field field, String text, QueueSettings settings) {
        try {
            return field.setting().parse(text).apply(settings);
        } catch (IllegalArgumentException e) {
            throw ConsoleRequestException.invalid(
                    "%s is '%s', but must be %s.".formatted(field.label(), text, e.getMessage()));
        }
    }

    /** Replaces the API's names in a refusal, such as {@code settings.max_backoff_ms}. */
    static String withLabels(String message) {
        String text =
                message.replace("settings.", "").replace("dead_topic", "the dead-letter topic");
        for (Field field : FIELDS) {
            String name = field.setting().key().replace('-', '_');
            text = text.replaceAll("\\b" + name + "(_ms)?\\b", "'" + field.label() + "'");
        }
        return text;
    }
}
