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
        } else {
            call.closeAfterResponse();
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
        if (call.version() == 0) {
            return Errors.UNSUPPORTED_VERSION;
        } // its token would follow without a header
        return MECHANISMS.contains(request.mechanism())
                ? Errors.NONE
                : Errors.UNSUPPORTED_SASL_MECHANISM;
    }
}
