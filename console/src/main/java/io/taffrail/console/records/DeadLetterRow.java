// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.values.PayloadDecoder;

/**
 * Dead letter as one line of a list. Its texts come from headers, which any producer may have
 * written.
 *
 * @param origin topic, partition and offset of the record that has failed
 */
public record DeadLetterRow(
        long offset,
        long timestampMs,
        String origin,
        String attempts,
        String error,
        PayloadText key,
        PayloadText value) {
    private static final int MAX_CHARACTERS = 1_000;

    public static DeadLetterRow of(ConsumerRecord record, PayloadDecoder values) {
        return new DeadLetterRow(
                record.offset(),
                record.timestampMs(),
                origin(record),
                header(record, "attempts"),
                header(record, "error"),
                PayloadText.preview(record.key(), PayloadDecoder.AUTO),
                PayloadText.preview(record.value(), values));
    }

    private static String origin(ConsumerRecord record) {
        String topic = header(record, "origin-topic");
        return topic.isEmpty()
                ? ""
                : "%s-%s@%s"
                        .formatted(
                                topic,
                                header(record, "origin-partition"),
                                header(record, "origin-offset"));
    }

    private static String header(ConsumerRecord record, String name) {
        return record.headers().stream()
                .filter(header -> header.key().equals("taffrail-" + name))
                .reduce((first, last) -> last)
                .map(header ->
                        PayloadText.line(
                                Ascii.truncate(
                                        new String(PayloadText.bytesOf(header), UTF_8),
                                        MAX_CHARACTERS,
                                        "…")))
                .orElse("");
    }
}
