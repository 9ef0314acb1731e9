// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import java.util.List;

/** Cases behind nginx with its default settings, which pass 1 MiB in a call. */
record ProxyCases(Run run) {
    private static final int DELIVERY_TIMEOUT_MS = 8_000;

    @Case(alone = true)
    void whatIsTooLargeForAProxyFailsWithThatCause() throws Exception {
        String proxy = run.stage().behindNginx();
        try (TaffrailClient admin = TaffrailClient.connect(proxy)) {
            admin.admin()
                    .createTopic(
                            NewTopic.named(run.name())
                                    .withPartitionCount(1)
                                    .withConfig("max.message.bytes", "4000000"))
                    .join();
            assertThatThrownBy(
                            admin.admin()
                                            .createTopic(
                                                    NewTopic.named("large")
                                                            .withConfig(
                                                                    "flush", "x".repeat(1_500_000)))
                                    ::join)
                    .hasMessageContaining("HTTP 413");
        }
        Client client =
                run.connectTo(
                        proxy, "deliveryTimeoutMs", DELIVERY_TIMEOUT_MS, "compression", "none");
        List<ObjectNode> large = Client.texts(List.of("x".repeat(1_500_000)));

        if (!run.library().isJava()) { // which sends large transactions on streams
            JsonNode error =
                    client.start("transact", "writer", run.name(), "records", large)
                            .join()
                            .path("error");
            assertThat(error.toString()).contains("TRANSACTION_TOO_LARGE", "HTTP 413");
        }
        assertThat(client.start("send", "records", large).join().findPath("error").toString())
                .containsAnyOf("a proxy may limit", " 413");
        client.send(Client.texts(List.of("small")));
        assertThat(client.read()).hasSize(1);
    }
}
