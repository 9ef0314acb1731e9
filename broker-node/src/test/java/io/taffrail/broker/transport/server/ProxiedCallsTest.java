// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.broker.testing.ApiFixture;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests clients that share one connection of a proxy. */
class ProxiedCallsTest {
    private static final HealthCheckRequest ASK = HealthCheckRequest.getDefaultInstance();

    private static ApiFixture server(String proxies, int perAddress) throws Exception {
        return new ApiFixture(
                MetadataImage.EMPTY,
                new ApiLimits(
                        10,
                        perAddress,
                        100,
                        1 << 16,
                        Duration.ofHours(1),
                        Duration.ZERO,
                        TrustedProxies.parse(proxies)),
                List.of());
    }

    private static HealthGrpc.HealthBlockingStub as(String client, ApiFixture api) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-forwarded-for", Metadata.ASCII_STRING_MARSHALLER), client);
        return HealthGrpc.newBlockingStub(api.channel())
                .withDeadlineAfter(60, TimeUnit.SECONDS)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Test
    void eachClientHasItsOwnLimitOfCalls() throws Exception {
        try (ApiFixture api = server("127.0.0.1", 2)) {
            for (int i = 0; i < 2; i++) {
                assertThat(as("192.0.2.1", api).watch(ASK).next()).isNotNull();
            }

            assertThatThrownBy(() -> as("192.0.2.1", api).check(ASK))
                    .hasMessageContaining("192.0.2.1 has 2 open calls");
            for (int i = 0; i < 10; i++) {
                assertThat(as("192.0.2.2", api).check(ASK)).isNotNull();
            }
        }
    }

    @Test
    void theHeaderOfAnotherAddressCountsForNothing() throws Exception {
        try (ApiFixture api = server("192.0.2.100", 2)) {
            for (int i = 0; i < 3; i++) {
                assertThat(as("192.0.2.1", api).watch(ASK).next()).isNotNull();
            }
        }
    }

    @Test
    void aClientThatCancelsWithoutEndDoesNotCloseTheConnectionOfOthers() throws Exception {
        try (ApiFixture api = server("127.0.0.1", 1_000)) {
            var watch = as("192.0.2.2", api).watch(ASK);
            assertThat(watch.next()).isNotNull();
            var restless = as("192.0.2.1", api);
            for (int i = 0; i < 2_500; i++) {
                var call =
                        restless.getChannel()
                                .newCall(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT);
                call.start(new ClientCall.Listener<>() {}, new Metadata());
                call.cancel("the client has lost interest", null);
            }

            assertThatThrownBy(() -> restless.check(ASK))
                    .hasMessageContaining("192.0.2.1 has cancelled");
            api.server.setServing(true);
            assertThat(watch.hasNext()).isTrue();
        }
    }
}
