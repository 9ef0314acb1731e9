// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.testing.LoopbackHttp;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests tokens in the form of Kubernetes' service accounts, against an issuer that wants a token
 * for its keys.
 */
class TokenVerifierTest {
    private static final String ISSUER = "https://kubernetes.default.svc.cluster.local";

    private static RSAKey first;
    private static RSAKey second;

    private final AtomicInteger fetches = new AtomicInteger();
    private volatile JWKSet published = new JWKSet(first);
    private HttpServer issuer;
    private TokenVerifier verifier;

    @BeforeAll
    static void generate() throws JOSEException {
        first = new RSAKeyGenerator(2048).keyID("first").generate();
        second = new RSAKeyGenerator(2048).keyID("second").generate();
    }

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        issuer = LoopbackHttp.create();
        issuer.createContext("/openid/v1/jwks", this::serveKeys);
        issuer.start();
        URI keys =
                URI.create("http://127.0.0.1:" + issuer.getAddress().getPort() + "/openid/v1/jwks");
        verifier =
                new TokenVerifier(
                        new SecurityConfig.Tokens(
                                ISSUER,
                                "taffrail",
                                keys,
                                Optional.empty(),
                                Optional.of(Files.writeString(folder.resolve("token"), "own\n")),
                                "sub",
                                Duration.ZERO),
                        Clock.SYSTEM,
                        MemoryPlan.ofThisProcess());
    }

    private void serveKeys(HttpExchange request) throws IOException {
        try (request) {
            fetches.incrementAndGet();
            request.sendResponseHeaders(
                    "Bearer own".equals(request.getRequestHeaders().getFirst("Authorization"))
                            ? 200
                            : 401,
                    0);
            request.getResponseBody().write(published.toString().getBytes(UTF_8));
        }
    }

    @AfterEach
    void stop() {
        verifier.close();
        issuer.stop(0);
    }

    private static Date in(long seconds) {
        return Date.from(Instant.now().plusSeconds(seconds));
    }

    private static JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(ISSUER)
                .audience(List.of("other", "taffrail"))
                .subject("system:serviceaccount:shop:billing")
                .issueTime(in(0))
                .notBeforeTime(in(0))
                .expirationTime(in(600))
                .claim("kubernetes.io", Map.of("namespace", "shop"));
    }

    private static String signed(JWTClaimsSet.Builder claims, RSAKey key, String keyId)
            throws JOSEException {
        SignedJWT token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.RS256).keyID(keyId).build(),
                        claims.build());
        token.sign(new RSASSASigner(key, Set.of(AllowWeakRSAKey.getInstance())));
        return token.serialize();
    }

    private CallerIdentity verify(String token) throws RefusedException {
        try {
            return verifier.verify(token).join().caller();
        } catch (CompletionException e) {
            throw (RefusedException) e.getCause();
        }
    }

    @Test
    void aCallerLearnsThatItsKeyIsWithdrawn() throws Exception {
        String token = signed(claims(), first, "first");
        CallerIdentity caller = verify(token);
        assertThat(caller.isKeyWithdrawn().getAsBoolean()).isFalse();

        published = new JWKSet(second);
        CallerIdentity other = verify(signed(claims(), second, "second"));

        assertThat(caller.isKeyWithdrawn().getAsBoolean()).isTrue();
        assertThat(other.isKeyWithdrawn().getAsBoolean()).isFalse();
        assertThat(verifier.known(token)).isEmpty();
    }

    private void assertRefused(String token) {
        assertThatThrownBy(() -> verify(token))
                .isInstanceOfSatisfying(
                        RefusedException.class,
                        e -> assertThat(e.failure().error()).isEqualTo(LogError.BAD_CREDENTIALS));
        assertThat(verifier.known(token)).isEmpty();
    }

    @Test
    void fetchesTheKeysAgainForAnUnknownIdAndKeepsThemWhileTheIssuerIsAway() throws Exception {
        assertThat(verify(signed(claims(), first, "first")).principal())
                .isEqualTo("token:system:serviceaccount:shop:billing");
        published = new JWKSet(second);

        assertThat(verify(signed(claims().subject("b"), second, "second")).principal())
                .isEqualTo("token:b");
        issuer.stop(0);
        assertThat(verify(signed(claims().subject("c"), second, "second")).principal())
                .isEqualTo("token:c");
    }

    @Test
    void inventedKeyIdsDoNotFloodTheIssuer() throws Exception {
        String token = signed(claims(), second, "invented");
        for (int i = 0; i < 200; i++) {
            assertThatThrownBy(() -> verify(token)).isInstanceOf(RefusedException.class);
        }

        assertThat(fetches).hasValueLessThan(50);
    }

    @Test
    void refusesWrongClaims() throws Exception {
        for (JWTClaimsSet.Builder wrong :
                List.of(
                        claims().issuer("other"),
                        claims().audience("other"),
                        claims().audience(List.of()),
                        claims().subject(""),
                        claims().expirationTime(null),
                        claims().expirationTime(in(-2)),
                        claims().notBeforeTime(in(300)))) {
            assertRefused(signed(wrong, first, "first"));
        }
    }

    @Test
    void refusesWrongSignatures() throws Exception {
        SignedJWT withPublicKey =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.HS256).keyID("first").build(),
                        claims().build());
        withPublicKey.sign(new MACSigner(first.toPublicKey().getEncoded()));

        assertRefused(withPublicKey.serialize());
        assertRefused(signed(claims(), second, "first"));
        assertRefused(new PlainJWT(claims().build()).serialize());
        assertRefused("a.b.c");
    }

    @Test
    void refusesTheTokensOfAShortKeyEvenIfZerosPadIt() throws Exception {
        RSAKey weak = new RSAKeyGenerator(1024, true).keyID("weak").generate();
        Base64URL padded =
                Base64URL.encode(Bytes.concat(new byte[128], weak.getModulus().decode()));
        published =
                new JWKSet(
                        List.of(
                                first,
                                weak,
                                new RSAKey.Builder(padded, weak.getPublicExponent())
                                        .keyID("padded")
                                        .build()));

        assertRefused(signed(claims(), weak, "weak"));
        assertRefused(signed(claims(), weak, "padded"));
        assertThat(verify(signed(claims().subject("b"), first, "first")).principal())
                .isEqualTo("token:b");
    }

    @Test
    void refusesTheTokensOfAKeyForEncryption() throws Exception {
        published =
                new JWKSet(
                        List.of(
                                new RSAKey.Builder(first)
                                        .keyOperations(Set.of(KeyOperation.ENCRYPT))
                                        .build(),
                                new RSAKey.Builder(second)
                                        .keyOperations(Set.of(KeyOperation.VERIFY))
                                        .build()));

        assertRefused(signed(claims(), first, "first"));
        assertThat(verify(signed(claims().subject("b"), second, "second")).principal())
                .isEqualTo("token:b");
    }

    @Test
    void acceptsAThumbprintInTheHeaderThatItsKeyLacks() throws Exception {
        SignedJWT token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.RS256)
                                .keyID("first")
                                .x509CertSHA256Thumbprint(Base64URL.encode(new byte[32]))
                                .build(),
                        claims().subject("b").build());
        token.sign(new RSASSASigner(first));

        assertThat(verify(token.serialize()).principal()).isEqualTo("token:b");
    }
}
