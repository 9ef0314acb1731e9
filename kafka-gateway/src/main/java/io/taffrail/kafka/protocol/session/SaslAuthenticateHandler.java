// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.taffrail.api.v1.SignInRequest;
import io.taffrail.api.v1.SignInResponse;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewaySignInCall;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * SaslAuthenticate: passes a client's credential to a broker, which checks it. All later calls of
 * the connection to the cluster carry a token: the one that the broker returned for the user
 * (called the user's key), or else the client's own. Clients send a new token before it expires
 * (KIP-368).
 */
public final class SaslAuthenticateHandler {
    /** Lifetime of a token that a broker accepts although it has expired by this clock. */
    private static final long SKEWED_LIFETIME_MS = 5_000;

    /**
     * Time before the expiry at which a client should send its next token, so that its last writes
     * are answered.
     */
    private static final long MARGIN_MS = 2_000;

    private static final String NO_TOKENS = "the cluster does not check tokens";
    private static final String NO_USERS =
            "the broker has no users with passwords, because it has no TLS";

    private SaslAuthenticateHandler() {}

    public static CompletableFuture<SaslAuthenticateResponseData> answer(
            SaslAuthenticateRequestData request, KafkaCall call) {
        Optional<String> mechanism = call.session.mechanism;
        Optional<GatewaySignInCall> scram = call.session.scram;
        call.session.mechanism = Optional.empty();
        call.session.scram = Optional.empty();
        String message = new String(request.authBytes(), UTF_8);
        if (scram.isPresent()) {
            return relay(
                    call, scram.get(), SignInRequest.newBuilder().setScramFinal(message).build());
        }
        if (mechanism.isEmpty()) {
            return completedFuture(
                    refuse(call, Errors.ILLEGAL_SASL_STATE, "SaslHandshake must come first"));
        }
        try {
            SignInRequest credential = SaslTokens.credentialIn(mechanism.get(), message);
            return relay(call, call.session.newSignIn(), credential);
        } catch (RefusedException e) {
            return completedFuture(refuse(call, e.failure().message()));
        }
    }

    private static CompletableFuture<SaslAuthenticateResponseData> relay(
            KafkaCall call, GatewaySignInCall signIn, SignInRequest request) {
        return signIn.send(request)
                .thenApply(answer ->
                        (request.hasScramStart()
                                        ? challenge(call, signIn)
                                        : accept(call, request, answer))
                                .setAuthBytes(answer.getScramMessage().getBytes(UTF_8)))
                .exceptionallyCompose(thrown -> {
                    LogFailure failure = GatewayCallFailures.of(thrown);
                    if (failure.error() == LogError.NODE_TOO_OLD) {
                        // A broker without a certificate does not offer SignIn.
                        return completedFuture(
                                refuse(call, request.hasToken() ? NO_TOKENS : NO_USERS));
                    }
                    if (failure.error() == LogError.OVERLOADED) {
                        call.session.onFailedSignIn();
                    }
                    // A refusal is final for the client, so a passing failure only ends the
                    // connection.
                    return GatewayCallFailures.passes(failure)
                            ? failedFuture(thrown)
                            : completedFuture(refuse(call, failure.message()));
                });
    }

    private static SaslAuthenticateResponseData challenge(
            KafkaCall call, GatewaySignInCall signIn) {
        if (call.isAbandoned()) {
            signIn.cancel();
        } else {
            call.session.scram = Optional.of(signIn);
            call.session.expectsBareToken = call.isBareToken();
        }
        return new SaslAuthenticateResponseData().setErrorMessage(null);
    }

    private static SaslAuthenticateResponseData accept(
            KafkaCall call, SignInRequest request, SignInResponse answer) {
        String before = call.caller().principal();
        if (answer.getPrincipal().isEmpty()) {
            return refuse(call, NO_TOKENS);
        }
        if (!before.isEmpty() && !before.equals(answer.getPrincipal())) {
            return refuse(call, "a connection cannot change its principal");
        }
        Optional<String> key = Optional.of(answer.getToken()).filter(text -> !text.isEmpty());
        String token = key.orElse(request.getToken());
        OptionalLong expiryMs = key.isPresent() ? OptionalLong.empty() : SaslTokens.expiryMs(token);
        long nowMs = System.currentTimeMillis();
        long lifetimeMs = expiryMs.isPresent() ? lifetimeMs(expiryMs.getAsLong() - nowMs) : 0;
        if (!call.isAbandoned()) {
            call.session.authenticate(
                    call.caller().withToken(token, answer.getPrincipal()),
                    Math.max(expiryMs.orElse(Long.MAX_VALUE), nowMs + lifetimeMs),
                    Optional.of(token));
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

    private static SaslAuthenticateResponseData refuse(KafkaCall call, String why) {
        return refuse(call, Errors.SASL_AUTHENTICATION_FAILED, why);
    }

    private static SaslAuthenticateResponseData refuse(KafkaCall call, Errors error, String why) {
        call.refuseSignIn(why);
        return new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(why);
    }
}
