// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.model.access.ScramVariant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** SaslHandshake: the choice of a mechanism. */
public final class SaslHandshakeHandler {
    private static final List<String> MECHANISMS =
            List.of(
                    SaslTokens.OAUTHBEARER,
                    SaslTokens.PLAIN,
                    ScramVariant.SCRAM_SHA_256.toString(),
                    ScramVariant.SCRAM_SHA_512.toString());

    private SaslHandshakeHandler() {}

    public static CompletableFuture<SaslHandshakeResponseData> answer(
            SaslHandshakeRequestData request, KafkaCall call) {
        Errors error = Errors.NONE;
        if (!call.session.takesSasl()) {
            error = Errors.ILLEGAL_SASL_STATE;
            call.refuseSignIn(
                    "it uses SASL, but at this port it needs " + call.session.entrance.setting());
        } else if (!MECHANISMS.contains(request.mechanism())) {
            error = Errors.UNSUPPORTED_SASL_MECHANISM;
            call.refuseSignIn(
                    "sasl.mechanism is %.40s, but must be one of %s"
                            .formatted(request.mechanism(), MECHANISMS));
        } else {
            call.session.beginSasl(request.mechanism());
            call.session.expectsBareToken = call.version() == 0;
        }
        return completedFuture(
                new SaslHandshakeResponseData()
                        .setErrorCode(error.code())
                        .setMechanisms(MECHANISMS));
    }
}
