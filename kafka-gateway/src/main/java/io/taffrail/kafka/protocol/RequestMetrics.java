// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ProduceResponse;

/**
 * Counters of requests and of the errors in their responses. No label has a client's text.
 * Thread-safe.
 */
public final class RequestMetrics {
    private final MeterRegistry registry;
    private final Map<ApiKeys, Counter> requests = new EnumMap<>(ApiKeys.class);

    public RequestMetrics(MeterRegistry registry) {
        this.registry = registry;
        for (Api<?> api : Api.ALL) {
            requests.put(
                    api.key(),
                    Counter.builder("taffrail.kafka.requests")
                            .description("Requests of Kafka's clients")
                            .tag("request", api.key().name)
                            .register(registry));
        }
    }

    void onRequest(ApiKeys key) {
        requests.get(key).increment();
    }

    void onResponse(ApiKeys key, short version, ApiMessage response) {
        withErrorCounts(key, version, response)
                .errorCounts()
                .forEach(
                        (error, count) -> {
                            if (error != Errors.NONE) {
                                Counter.builder("taffrail.kafka.errors")
                                        .description(
                                                "Errors for Kafka's clients, counted for each partition, topic or group of a request")
                                        .tags("request", key.name, "error", error.name())
                                        .register(registry)
                                        .increment(count);
                            }
                        });
    }

    /**
     * Returns Kafka's wrapper of a response. Its only general factory is the parser, which the
     * large ones avoid.
     */
    private static AbstractResponse withErrorCounts(
            ApiKeys key, short version, ApiMessage response) {
        return switch (key) {
            case PRODUCE -> new ProduceResponse((ProduceResponseData) response);
            case FETCH -> FetchResponse.of((FetchResponseData) response);
            case METADATA -> new MetadataResponse((MetadataResponseData) response, version);
            default ->
                    AbstractResponse.parseResponse(
                            key, MessageUtil.toByteBufferAccessor(response, version), version);
        };
    }
}
