// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * SaslAuthenticate: a broker checks the token, and gets it with all later calls. Clients send a new
 * one before it expires (KIP-368).
 */
final class SaslAuthenticateHandler {
    /** Lifetime of a token that a broker accepts although it has expired by this clock. */
    private static final long SKEWED_LIFETIME_MS = 5_000;

    /**
     * Time before the expiry at which a client should send its next token, so that its last writes
     * are answered.
     */
    private static final long MARGIN_MS = 2_000;

    private SaslAuthenticateHandler() {}

    static CompletableFuture<SaslAuthenticateResponseData> answer(
            SaslAuthenticateRequestData request, Call call) {
        Optional<String> mechanism = call.session.mechanism;
        call.session.mechanism = Optional.empty();
        if (mechanism.isEmpty()) {
            return CompletableFuture.completedFuture(
                    refuse(call, Errors.ILLEGAL_SASL_STATE, "SaslHandshake must come first"));
        }
        Optional<String> token = SaslTokens.tokenIn(mechanism.get(), request.authBytes());
        if (token.isEmpty()) {
            return CompletableFuture.completedFuture(
                    refuse(call, "expected a token; with PLAIN, it is the password"));
        }
        return call.caller()
                .authenticate(token.get())
                .thenApply(caller -> accept(call, caller, SaslTokens.expiryMs(token.get())))
                .exceptionallyCompose(
                        thrown -> {
                            LogFailure failure = Failures.of(thrown);
                            // A refusal is final for the client, so a cluster that does not answer
                            // only ends the connection.
                            return Failures.passes(failure)
                                    ? CompletableFuture.failedFuture(thrown)
                                    : CompletableFuture.completedFuture(
                                            refuse(call, failure.message()));
                        });
    }

    private static SaslAuthenticateResponseData accept(
            Call call, Caller caller, OptionalLong expiryMs) {
        String before = call.caller().principal();
        if (caller.principal().isEmpty()) {
            return refuse(call, "the cluster does not check tokens");
        }
        if (!before.isEmpty() && !before.equals(caller.principal())) {
            return refuse(call, "a connection cannot change its principal");
        }
        long nowMs = System.currentTimeMillis();
        long lifetimeMs = expiryMs.isPresent() ? lifetimeMs(expiryMs.getAsLong() - nowMs) : 0;
        if (!call.isAbandoned()) {
            call.session.authenticate(
                    caller, Math.max(expiryMs.orElse(Long.MAX_VALUE), nowMs + lifetimeMs));
        }
        return new SaslAuthenticateResponseData()
                .setErrorMessage(null)
                .setSessionLifetimeMs(lifetimeMs);
    }

    /**
     * Returns the time in which a client must send its next token. Never 0, which means no limit.
     */
    static long lifetimeMs(long remainingMs) {
        return remainingMs <= 0
                ? SKEWED_LIFETIME_MS
                : remainingMs - Math.min(MARGIN_MS, remainingMs / 2);
    }

    private static SaslAuthenticateResponseData refuse(Call call, String why) {
        return refuse(call, Errors.SASL_AUTHENTICATION_FAILED, why);
    }

    private static SaslAuthenticateResponseData refuse(Call call, Errors error, String why) {
        call.refuseSignIn(why);
        return new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(why);
    }
}
