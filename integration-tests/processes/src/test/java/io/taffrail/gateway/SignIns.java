// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static io.taffrail.gateway.Requests.done;
import static io.taffrail.gateway.Requests.error;
import static io.taffrail.gateway.Wire.fields;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.model.HostPort;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Sign-in in each version that a server advertises. Kafka and Taffrail pass the same checks. */
record SignIns(HostPort address, SocketFactory sockets) {
    /**
     * Checks a server that accepts a token with OAUTHBEARER, and as the password of the user
     * "shop".
     */
    void check(String token) throws IOException {
        for (int handshake : versions(ApiKeys.SASL_HANDSHAKE)) {
            try (Wire wire = new Wire(address, sockets)) {
                assertThat(
                                error(
                                        wire.call(
                                                ApiKeys.SASL_HANDSHAKE,
                                                handshake,
                                                fields("mechanism", "GSSAPI"))))
                        .isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
            }
            for (int version : handshake == 0 ? List.of(0) : versions(ApiKeys.SASL_AUTHENTICATE)) {
                assertThat(
                                List.of(
                                        signIn(handshake, version, "PLAIN", "\0shop\0" + token),
                                        signIn(
                                                handshake,
                                                version,
                                                "OAUTHBEARER",
                                                "n,,\1auth=Bearer " + token + "\1\1"),
                                        signIn(handshake, version, "PLAIN", "\0shop\0mistyped")))
                        .as("SaslHandshake %d, SaslAuthenticate %d", handshake, version)
                        .containsExactly(
                                "served",
                                "served",
                                handshake == 0 ? "closed" : "SASL_AUTHENTICATION_FAILED");
            }
        }
    }

    private List<Integer> versions(ApiKeys key) throws IOException {
        try (Wire wire = new Wire(address, sockets)) {
            JsonNode api =
                    wire.call(ApiKeys.API_VERSIONS, 0, fields()).findParents("api_key").stream()
                            .filter(each -> each.get("api_key").asInt() == key.id)
                            .findFirst()
                            .orElseThrow();
            return IntStream.rangeClosed(
                            api.get("min_version").asInt(), api.get("max_version").asInt())
                    .boxed()
                    .toList();
        }
    }

    private String signIn(int handshake, int version, String mechanism, String message)
            throws IOException {
        byte[] bytes = message.getBytes(StandardCharsets.UTF_8);
        try (Wire wire = new Wire(address, sockets)) {
            done(wire.call(ApiKeys.SASL_HANDSHAKE, handshake, fields("mechanism", mechanism)));
            if (handshake == 0) {
                try {
                    assertThat(wire.callBare(bytes)).isEmpty();
                } catch (EOFException e) {
                    return "closed";
                }
            } else {
                Errors error =
                        error(
                                wire.call(
                                        ApiKeys.SASL_AUTHENTICATE,
                                        version,
                                        fields("auth_bytes", ByteBuffer.wrap(bytes))));
                if (error != Errors.NONE) {
                    return error.name();
                }
            }
            done(wire.call(ApiKeys.METADATA, 1, fields("topics", List.of())));
            return "served";
        }
    }
}
