// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.ProducerRecord;
import io.taffrail.model.batch.RecordHeader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the record for a processor's dead-letter topic: a copy of the failed record, with headers
 * that name its origin and the error. The clients of all languages write the same headers
 * (PROTOCOL.md).
 */
final class DeadLetterFormat {
    private DeadLetterFormat() {}

    static ProducerRecord of(
            String topic, ConsumerRecord failed, String groupId, int attempts, Exception error) {
        Map<String, Object> origin = new LinkedHashMap<>();
        origin.put("taffrail-origin-topic", failed.topic());
        origin.put("taffrail-origin-partition", failed.partition());
        origin.put("taffrail-origin-offset", failed.offset());
        origin.put("taffrail-origin-timestamp", failed.timestampMs());
        origin.put("taffrail-origin-group", groupId);
        origin.put("taffrail-attempts", attempts);
        origin.put("taffrail-error", FailurePolicy.describeBriefly(error));
        List<RecordHeader> headers = new ArrayList<>(failed.headers());
        headers.removeIf(header -> origin.containsKey(header.key()));
        origin.forEach((name, value) ->
                headers.add(RecordHeader.of(name, value.toString().getBytes(UTF_8))));
        return ProducerRecord.of(topic, failed.key(), failed.value()).withHeaders(headers);
    }
}
