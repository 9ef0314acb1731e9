// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static io.taffrail.gateway.Wire.fields;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/** Transactional producer of requests for {@link Wire}. */
record Producing(String name, long id, int epoch) {
    static Map<String, Object> init(String name, int timeoutMs) {
        return fields(
                "transactional_id",
                name,
                "transaction_timeout_ms",
                timeoutMs,
                "producer_id",
                -1,
                "producer_epoch",
                -1);
    }

    static Producing begin(Wire wire, String name, int version) throws IOException {
        return of(
                name,
                Requests.done(
                        wire.call(
                                ApiKeys.INIT_PRODUCER_ID,
                                version,
                                init(name, Requests.TIMEOUT_MS))));
    }

    static Producing of(String name, JsonNode answer) {
        return new Producing(
                name, answer.get("producer_id").asLong(), answer.get("producer_epoch").asInt());
    }

    Map<String, Object> sends(Object... more) {
        Map<String, Object> request =
                fields("transactional_id", name, "producer_id", id, "producer_epoch", epoch);
        request.putAll(fields(more));
        return request;
    }

    Map<String, Object> add(String topic, int partition) {
        return fields(
                "v3_and_below_transactional_id",
                name,
                "v3_and_below_producer_id",
                id,
                "v3_and_below_producer_epoch",
                epoch,
                "v3_and_below_topics",
                fields("name", topic, "partitions", partition));
    }

    Map<String, Object> end(boolean commits) {
        return sends("committed", commits);
    }
}
