// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.testing.LoopbackHttp;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.testsupport.SimulatedClock;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests tokens as different issuers write them, and issuers that fail. */
@Timeout(60)
class AuthenticatorTest {
    private static final byte[] CERTIFICATE = {1, 2, 3};

    private final SimulatedClock clock = new SimulatedClock(System.currentTimeMillis());
    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(TokenIssuerKeys.class);
    private volatile CompletableFuture<String> published;
    private ECKey key;
    private HttpServer issuer;
    private Authenticator authenticator;

    @BeforeEach
    void start() throws Exception {
        key = newKey("first");
        publish(new JWKSet(key));
        issuer = LoopbackHttp.create();
        issuer.createContext(
                "/",
                request -> {
                    try (request) {
                        byte[] body = published.join().getBytes(UTF_8);
                        request.sendResponseHeaders(200, 0);
                        request.getResponseBody().write(body);
                    }
                });
        issuer.start();
        authenticator = authenticator("sub", Duration.ZERO);
        warnings.start();
        logger.addAppender(warnings);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(warnings);
        authenticator.close();
        published.complete("");
        issuer.stop(0);
    }

    private Authenticator authenticator(String claim, Duration skew) throws IOException {
        URI keys = URI.create("http://127.0.0.1:" + issuer.getAddress().getPort() + "/");
        var tokens =
                new SecurityConfig.Tokens(
                        "i", "a", keys, Optional.empty(), Optional.empty(), claim, skew);
        Path unread = Path.of("unread");
        return new Authenticator(
                new SecurityConfig(
                        unread,
                        unread,
                        Optional.empty(),
                        unread,
                        SecurityConfig.Mode.ENFORCE,
                        CertificateMapping.parse("cn"),
                        List.of(),
                        List.of(),
                        Optional.of(tokens),
                        false,
                        Optional.empty()),
                null,
                new PasswordVerifier(
                        () -> MetadataImage.EMPTY,
                        Optional::empty,
                        new AwaitedRestore(false),
                        clock,
                        1 << 20),
                () -> AccessPolicy.EMPTY,
                clock,
                MemoryPlan.ofThisProcess());
    }

    private void publish(Object text) {
        published = CompletableFuture.completedFuture(text.toString());
    }

    private static ECKey newKey(String id) throws JOSEException {
        return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
    }

    private JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer("i")
                .audience("a")
                .subject("s")
                .expirationTime(in(7 * 24 * 3600));
    }

    private Date in(long seconds) {
        return Date.from(Instant.ofEpochMilli(clock.wallMs()).plusSeconds(seconds));
    }

    private static String signed(JWTClaimsSet.Builder claims, ECKey key, String type)
            throws JOSEException {
        SignedJWT token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256)
                                .keyID(key.getKeyID())
                                .type(new JOSEObjectType(type))
                                .build(),
                        claims.build());
        token.sign(new ECDSASigner(key));
        return token.serialize();
    }

    /** Returns the principal, or the reason and the message of the refusal. */
    private CompletableFuture<String> call(String token, byte[] certificate) {
        Certificate[] chain = {new Encoded(certificate)};
        SSLSession session =
                (SSLSession)
                        Proxy.newProxyInstance(
                                null,
                                new Class<?>[] {SSLSession.class},
                                (proxy, method, arguments) -> chain);
        return authenticator
                .identify(
                        new Authenticator.Peer(session, InetAddress.getLoopbackAddress(), false),
                        "Bearer " + token)
                .thenApply(CallerIdentity::principal)
                .exceptionally(thrown -> {
                    LogFailure why = ((RefusedException) thrown.getCause()).failure();
                    return why.error() + " " + why.message();
                });
    }

    private String outcome(JWTClaimsSet.Builder claims, ECKey signing) throws JOSEException {
        return call(signed(claims, signing, "JWT"), CERTIFICATE).join();
    }

    @Test
    void aKnownKeyDoesNotWaitForAnIssuerThatHangs() throws Exception {
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        ECKey next = newKey("next");
        String token = signed(claims(), next, "JWT");
        published = new CompletableFuture<>();
        var waiting = Stream.generate(() -> call(token, CERTIFICATE)).limit(4).toList();

        assertThat(outcome(claims().subject("b"), key)).isEqualTo("token:b");

        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        published.complete(new JWKSet(next).toString());
        assertThat(waiting).map(CompletableFuture::join).containsOnly("token:s");
    }

    @Test
    void warnsAboutAPageThatIsNoKeySetAndKeepsTheKeys() throws Exception {
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        publish("<html>");

        assertThat(outcome(claims(), newKey("next"))).startsWith("OVERLOADED");

        assertThat(warnings.list.toString()).contains("WARN", "no JSON Web Key Set");
        assertThat(authenticator.cannotFetchKeys()).isTrue();
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
    }

    @Test
    void skipsAKeyThatDoesNotParse() throws Exception {
        publish(new JWKSet(List.of(newKey("odd"), key)).toString().replaceFirst("P-256", "P-1"));

        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        assertThat(warnings.list.toString()).contains("WARN", "odd");
    }

    @Test
    void acceptsTheTypesOfAccessTokensAndNoOthers() throws Exception {
        for (String type : List.of("at+jwt", "application/at+jwt", "JOSE", "application/JWT")) {
            assertThat(call(signed(claims(), key, type), CERTIFICATE).join()).isEqualTo("token:s");
        }
        assertThat(call(signed(claims(), key, "logout+jwt"), CERTIFICATE).join())
                .startsWith("BAD_CREDENTIALS");
    }

    @Test
    void fetchesANewKeyWithoutAnId() throws Exception {
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        ECKey next = newKey(null);
        publish(new JWKSet(next));

        assertThat(outcome(claims(), next)).isEqualTo("token:s");
        clock.advance(Duration.ofSeconds(1));
        assertThat(outcome(claims(), newKey(null))).startsWith("BAD_CREDENTIALS");
    }

    @Test
    void aBoundTokenNeedsItsCertificateAlsoWhenItIsKnown() throws Exception {
        String hash = "A5BYxvLAy0ksUzsKTRTvd8wPeKvMztUofYShogEc-4E";
        String token = signed(claims().claim("cnf", Map.of("x5t#S256", hash)), key, "JWT");

        assertThat(call(token, CERTIFICATE).join()).isEqualTo("token:s");
        assertThat(call(token, new byte[1]).join()).contains("BAD_CREDENTIALS", "is bound");
        assertThat(outcome(claims().claim("cnf", Map.of("jkt", hash)), key))
                .contains("BAD_CREDENTIALS", "is bound");
    }

    @Test
    void takesThePrincipalFromTheConfiguredClaim() throws Exception {
        authenticator.close();
        authenticator = authenticator("email", Duration.ZERO);

        assertThat(outcome(claims().claim("email", "a@b"), key)).isEqualTo("token:a@b");
        assertThat(outcome(claims(), key)).contains("BAD_CREDENTIALS", "email");
        assertThat(outcome(claims().claim("email", "a@b").claim("email_verified", false), key))
                .contains("BAD_CREDENTIALS", "verified");
    }

    @Test
    void allowsTheConfiguredSkewAndNamesEveryExpiry() throws Exception {
        authenticator.close();
        authenticator = authenticator("sub", Duration.ofSeconds(100));

        assertThat(outcome(claims().expirationTime(in(-98)), key)).isEqualTo("token:s");
        assertThat(outcome(claims().notBeforeTime(in(98)), key)).isEqualTo("token:s");
        assertThat(outcome(claims().expirationTime(in(-100)), key))
                .startsWith("BAD_CREDENTIALS the token expired at");
    }

    @Test
    void fetchesTheKeysBeforeTheFirstTokenNeedsThem() throws Exception {
        published = new CompletableFuture<>();

        authenticator.review();

        while (published.getNumberOfDependents() == 0) { // until the issuer is asked
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    @Test
    void forgetsAWithdrawnKeyWithoutACallThatAsksForIt() throws Exception {
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        publish(new JWKSet());
        clock.advance(Duration.ofMinutes(5));

        authenticator.review();

        while (outcome(claims(), key).equals("token:s")) {
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    @Test
    void theKeysOfAnIssuerThatIsAwayCountForADay() throws Exception {
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        publish("");

        clock.advance(Duration.ofHours(23));
        assertThat(outcome(claims(), key)).isEqualTo("token:s");
        clock.advance(Duration.ofHours(2));
        assertThat(outcome(claims(), key)).startsWith("OVERLOADED");
    }

    /** Certificate of which only the bytes matter. */
    private static final class Encoded extends Certificate {
        private static final long serialVersionUID = 1;

        private final byte[] bytes;

        Encoded(byte[] bytes) {
            super("test");
            this.bytes = bytes;
        }

        @Override
        public byte[] getEncoded() {
            return bytes;
        }

        @Override
        public void verify(PublicKey key) {}

        @Override
        public void verify(PublicKey key, String provider) {}

        @Override
        public PublicKey getPublicKey() {
            throw new UnsupportedOperationException();
        }

        @Override
        public String toString() {
            return Arrays.toString(bytes);
        }
    }
}
