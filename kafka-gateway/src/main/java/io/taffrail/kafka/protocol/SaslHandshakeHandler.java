// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** SaslHandshake: the choice of a mechanism. Both carry a token. */
final class SaslHandshakeHandler {
    private static final List<String> MECHANISMS =
            List.of(SaslTokens.OAUTHBEARER, SaslTokens.PLAIN);

    private SaslHandshakeHandler() {}

    static CompletableFuture<SaslHandshakeResponseData> answer(
            SaslHandshakeRequestData request, Call call) {
        Errors error = check(request, call);
        if (error == Errors.NONE) {
            call.session.mechanism = Optional.of(request.mechanism());
            call.session.expectsBareToken = call.version() == 0;
        } else {
            call.refuseSignIn(
                    error == Errors.ILLEGAL_SASL_STATE
                            ? "this port has no authentication, so the client needs security.protocol=PLAINTEXT"
                            : "sasl.mechanism is %.40s, but must be OAUTHBEARER, or PLAIN with a token as the password"
                                    .formatted(request.mechanism()));
        }
        return CompletableFuture.completedFuture(
                new SaslHandshakeResponseData()
                        .setErrorCode(error.code())
                        .setMechanisms(MECHANISMS));
    }

    private static Errors check(SaslHandshakeRequestData request, Call call) {
        if (!call.session.services.requiresSasl()) {
            return Errors.ILLEGAL_SASL_STATE;
        }
        return MECHANISMS.contains(request.mechanism())
                ? Errors.NONE
                : Errors.UNSUPPORTED_SASL_MECHANISM;
    }
}
