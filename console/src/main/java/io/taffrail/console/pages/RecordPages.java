// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.TaffrailException;
import io.taffrail.console.records.RecordQuery;
import io.taffrail.console.values.MessageType;
import io.taffrail.console.values.PayloadFormatException;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Page that lists records, and the form that sends one. {@link RecordStreams} fills the list. */
final class RecordPages {
    private static final Duration SEND_TIMEOUT = Duration.ofSeconds(15);

    private RecordPages() {}

    static void list(ConsolePageRequest visit) throws IOException {
        RecordQuery records = visit.records(visit.query());
        visit.render("records", "topic", TopicPages.topic(visit), "records", records);
    }

    static void send(ConsolePageRequest visit) throws IOException {
        HttpParameters form = visit.exchange().form();
        String topic = visit.query().required("topic");
        if (form.has("tombstone") && !form.raw("value").isEmpty()) {
            throw ConsoleRequestException.invalid(
                    "A tombstone has no value. Empty the value, or clear the box.");
        }
        TopicTypes types = visit.frame().types();
        ProducerRecord record =
                ProducerRecord.of(
                        topic,
                        form.raw("key").isEmpty() ? null : bytes(form, "key", types.ofKeys(topic)),
                        form.has("tombstone") ? null : bytes(form, "value", types.ofValues(topic)));
        for (Map.Entry<String, String> header : TopicForms.pairs(form, "headers")) {
            record = record.withHeader(header.getKey(), header.getValue().getBytes(UTF_8));
        }
        if (form.has("partition")) {
            record = record.withPartition(form.requiredInt("partition"));
        }
        try (Producer producer =
                visit.session()
                        .client()
                        .newProducer(
                                ProducerSettings.defaults().withDeliveryTimeout(SEND_TIMEOUT))) {
            producer.partitionCount(record.topic()); // fails in an outage, where send would buffer
            visit.render("part/sent", "stored", producer.sendAndWait(record));
        } catch (TaffrailException e) {
            throw e.maybeStored()
                    ? new ConsoleRequestException(
                            503,
                            ConsoleFormat.sentence(e.getMessage())
                                    + " The record may be stored nevertheless.")
                    : e;
        }
    }

    private static byte[] bytes(HttpParameters form, String field, Optional<MessageType> type) {
        if (form.has(field + "Type")
                && !type.map(MessageType::name).orElse("").equals(form.text(field + "Type"))) {
            throw ConsoleRequestException.invalid(
                    "The console's type for the " + field + " has changed. Load the page again.");
        }
        byte[] text = form.raw(field).replace("\r\n", "\n").getBytes(UTF_8); // browsers add the CR
        try {
            return type.isPresent() ? type.get().fromJson(text) : text;
        } catch (PayloadFormatException e) {
            throw ConsoleRequestException.invalid(
                    ConsoleFormat.sentence("the " + field + " is " + e.getMessage()));
        }
    }
}
