// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.taffrail.kafka.protocol.SupportedKafkaApis;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Test;

class RequestMetricsTest {
    private static Map<Errors, Integer> counted(ApiKeys key, short version, ApiMessage response) {
        MeterRegistry registry = new SimpleMeterRegistry();
        new RequestMetrics(registry, SupportedKafkaApis.ALL).onResponse(key, version, response);
        Map<Errors, Integer> counts = new EnumMap<>(Errors.class);
        for (Counter counter :
                registry.find("taffrail.kafka.errors").tag("request", key.name).counters()) {
            counts.put(Errors.valueOf(counter.getId().getTag("error")), (int) counter.count());
        }
        return counts;
    }

    private static void assertCountsAsAClient(ApiKeys key, short version, ApiMessage response) {
        ByteBufferAccessor sent = MessageUtil.toByteBufferAccessor(response, version);
        ByteBuffer before = sent.buffer().duplicate();
        Map<Errors, Integer> seen =
                AbstractResponse.parseResponse(key, sent, version).errorCounts();

        assertThat(counted(key, version, response))
                .as("%s, version %d", key, version)
                .isEqualTo(Maps.filterKeys(seen, error -> error != Errors.NONE));
        assertThat(MessageUtil.toByteBufferAccessor(response, version).buffer())
                .as("response after the counting")
                .isEqualTo(before);
    }

    @Test
    void countsTheErrorsThatAClientSeesInEachResponse() {
        Random random = new Random(1);
        for (SupportedKafkaApi<?> api : SupportedKafkaApis.ALL) {
            for (short version = api.key().oldestVersion(); api.supports(version); version++) {
                for (int i = 0; i < 5; i++) {
                    assertCountsAsAClient(
                            api.key(), version, KafkaInputs.response(api.key(), version, random));
                }
            }
        }
    }

    @Test
    void countsNoErrorThatAnOldVersionLeavesOut() {
        short code = Errors.UNKNOWN_SERVER_ERROR.code();
        for (short version = 1; version <= 4; version++) {
            assertCountsAsAClient(
                    ApiKeys.DESCRIBE_LOG_DIRS,
                    version,
                    new DescribeLogDirsResponseData().setErrorCode(code));
            assertCountsAsAClient(
                    ApiKeys.OFFSET_FETCH,
                    version,
                    new OffsetFetchResponseData().setErrorCode(code));
        }
    }

    @Test
    void doesNotSerializeAResponse() {
        AtomicInteger writes = new AtomicInteger();
        HeartbeatResponseData response =
                new HeartbeatResponseData() {
                    @Override
                    public void write(
                            Writable target, ObjectSerializationCache sizes, short version) {
                        writes.incrementAndGet();
                        super.write(target, sizes, version);
                    }
                };
        response.setErrorCode(Errors.REBALANCE_IN_PROGRESS.code());

        assertThat(counted(ApiKeys.HEARTBEAT, (short) 4, response))
                .isEqualTo(Map.of(Errors.REBALANCE_IN_PROGRESS, 1));
        assertThat(writes).hasValue(0);
    }
}
