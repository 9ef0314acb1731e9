// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.broker.testing.ApiFixture;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StreamResetLimitTest {
    private static final ApiLimits LIMITS =
            new ApiLimits(
                    10, 10, 100, 1 << 16, Duration.ofHours(1), Duration.ZERO, TrustedProxies.NONE);

    /** Returns whether a stream outlives the cancellation of other calls on its connection. */
    private static boolean survives(int cancelled, boolean forwarded) throws Exception {
        try (ApiFixture api = new ApiFixture(MetadataImage.EMPTY, LIMITS, List.of())) {
            var health =
                    HealthGrpc.newBlockingStub(api.channel())
                            .withDeadlineAfter(60, TimeUnit.SECONDS);
            var watch = health.watch(HealthCheckRequest.getDefaultInstance());
            assertThat(watch.next()).isNotNull();
            try {
                for (int i = 1; i <= cancelled; i++) {
                    Metadata headers = new Metadata();
                    if (forwarded) {
                        headers.put(
                                Metadata.Key.of(
                                        "taffrail-forwarded", Metadata.ASCII_STRING_MARSHALLER),
                                "1");
                    }
                    var call =
                            api.channel().newCall(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT);
                    call.start(new ClientCall.Listener<>() {}, headers);
                    call.cancel("the client has lost interest", null);
                }
                health.check(HealthCheckRequest.getDefaultInstance()); // after all of them
                api.server.setServing(true);
                return watch.hasNext();
            } catch (StatusRuntimeException e) {
                return false;
            }
        }
    }

    @Test
    void closesAConnectionThatCancelsCallsWithoutEnd() throws Exception {
        assertThat(survives(2_500, false)).isFalse();
    }

    @Test
    void letsAClientCancelAllItsStreamsSeveralTimes() throws Exception {
        assertThat(survives(500, false)).isTrue();
    }

    @Test
    void letsABrokerPassOnTheCancellationsOfItsClients() throws Exception {
        assertThat(survives(2_500, true)).isTrue();
    }
}
