// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.taffrail.api.transport.HttpDocument;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds and refreshes the public keys of the issuer of JSON Web Tokens. Its own thread fetches
 * them, so no method blocks. Thread-safe.
 */
final class TokenIssuerKeys implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TokenIssuerKeys.class);
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final int MAX_BYTES = 1 << 20;

    /** Smallest key that RFC 7518, 3.3 allows. The library checks that only when it signs. */
    private static final int MIN_RSA_BITS = 2_048;

    /** Limit of fetches for tokens, because any caller can invent key ids. */
    private static final int FETCHES_PER_SECOND = 2;

    private static final Duration MAX_AGE = Duration.ofMinutes(5);
    private static final Duration RETRY = Duration.ofSeconds(10);

    /** Time for which the last keys are used while the issuer is away. */
    private static final Duration OUTAGE = Duration.ofDays(1);

    private final SecurityConfig.Tokens config;
    private final Clock clock;
    private final RateLimit fetches;
    private final TimedFileReader files =
            new TimedFileReader("the files of the jwt settings", TimedFileReader.PATIENCE);
    private final ExecutorService fetcher =
            Executors.newSingleThreadExecutor(
                    new ThreadFactoryBuilder().setNameFormat("jwt-keys").setDaemon(true).build());
    private JWKSet keys = new JWKSet(); // guarded by this, like the next three
    private long fetchedNanos;
    private long attemptedNanos;
    private CompletableFuture<Boolean> fetching = CompletableFuture.completedFuture(false);
    private String warned = ""; // on the fetcher's thread
    private long warnedNanos; // on the fetcher's thread
    private volatile boolean failing;
    private volatile List<JWK> published = List.of();

    /**
     * Reads the configured files.
     *
     * @throws IOException if one cannot be used. An issuer that is away does not stop the start
     */
    TokenIssuerKeys(SecurityConfig.Tokens config, Clock clock) throws IOException {
        this.config = config;
        this.clock = clock;
        this.fetches = new RateLimit(FETCHES_PER_SECOND, Duration.ofSeconds(1), clock.nanoTime());
        // Due at once, so that the first clients after a restart do not wait for the issuer.
        this.fetchedNanos = clock.nanoTime() - (isFile(config) ? 0 : MAX_AGE.toNanos());
        this.attemptedNanos = fetchedNanos;
        var _ = document(config);
        if (isFile(config)) {
            replace(fetch());
        }
    }

    synchronized JWKSet known() {
        return hasPassed(OUTAGE, fetchedNanos) ? new JWKSet() : keys;
    }

    /** Returns whether the last fetch has lacked one of these keys. Takes no lock. */
    boolean hasDropped(List<JWK> former) {
        return !published.containsAll(former);
    }

    /** Returns whether the last fetch has failed. */
    boolean isFailing() {
        return failing;
    }

    private boolean hasPassed(Duration time, long sinceNanos) {
        return clock.nanoTime() - sinceNanos >= time.toNanos();
    }

    /**
     * Fetches the keys, or waits for the fetch in progress. Completes with true only if the known
     * keys were fetched after this call, so that a key that is missing there does not exist.
     */
    synchronized CompletableFuture<Boolean> refresh() {
        if (!fetching.isDone() || fetches.debtNanos(clock.nanoTime()) > 0) {
            return fetching.thenApply(earlier -> false);
        }
        attemptedNanos = clock.nanoTime();
        fetches.take(1, attemptedNanos);
        fetching = CompletableFuture.supplyAsync(this::fetchOrWarn, fetcher);
        return fetching;
    }

    /** Fetches the keys if they are old, because the issuer may have withdrawn one. */
    synchronized void refreshIfOld() {
        if (fetching.isDone()
                && hasPassed(MAX_AGE, fetchedNanos)
                && hasPassed(RETRY, attemptedNanos)) {
            var _ = refresh();
        }
    }

    private boolean fetchOrWarn() {
        try {
            replace(fetch());
            failing = false;
            return true;
        } catch (IOException | RuntimeException e) {
            // An error page may differ each time, for example by the id of the request.
            if (!failing || hasPassed(RETRY, warnedNanos)) {
                warnedNanos = clock.nanoTime();
                warnIfNew(
                        "cannot fetch jwt.keys from %s, so tokens with new keys are refused: %s"
                                .formatted(config.keys(), e));
            }
            failing = true;
            return false;
        }
    }

    private synchronized void replace(JWKSet fetched) {
        // A key that stays keeps its object, so that it is compared quickly.
        List<JWK> former = published;
        published =
                fetched.getKeys().stream()
                        .map(key -> former.contains(key) ? former.get(former.indexOf(key)) : key)
                        .toList();
        keys = new JWKSet(published);
        fetchedNanos = clock.nanoTime();
    }

    /** Logs a problem once while it lasts. An empty text means that there is none. */
    private void warnIfNew(String problem) {
        if (!problem.isEmpty() && !problem.equals(warned)) {
            LOG.warn("{}", problem);
        }
        warned = problem;
    }

    private JWKSet fetch() throws IOException {
        String text =
                isFile(config)
                        ? files.read(() -> SecretFile.text(Path.of(config.keys())))
                        : files.read(() -> document(config)).read(PATIENCE, MAX_BYTES);
        try {
            return parse(text);
        } catch (ParseException e) {
            throw new IOException(
                    (isFile(config) ? Path.of(config.keys()) : "the answer")
                            + " is no JSON Web Key Set: "
                            + e.getMessage(),
                    e);
        }
    }

    /**
     * Skips keys that are weak, are not for signatures, or do not parse (RFC 7517, 5). The library
     * would refuse the whole set for the last.
     */
    private JWKSet parse(String text) throws ParseException {
        Map<String, Object>[] members =
                JSONObjectUtils.getJSONObjectArray(JSONObjectUtils.parse(text), "keys");
        if (members == null) {
            throw new ParseException("it has no member 'keys'", 0);
        }
        List<JWK> usable = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        for (Map<String, Object> member : members) {
            try {
                JWK key = JWK.parse(member);
                if (isForSignatures(key)) {
                    requireStrength(key);
                    usable.add(key);
                }
            } catch (ParseException e) {
                skipped.add(member.get("kid") + ": " + e.getMessage());
            }
        }
        warnIfNew(
                skipped.isEmpty()
                        ? ""
                        : "cannot use these keys of jwt.keys, so their tokens are refused: "
                                + skipped);
        return new JWKSet(usable);
    }

    private static boolean isForSignatures(JWK key) {
        Set<KeyOperation> operations = key.getKeyOperations();
        return !KeyUse.ENCRYPTION.equals(key.getKeyUse())
                && (operations == null
                        || operations.contains(KeyOperation.VERIFY)
                        || operations.contains(KeyOperation.SIGN));
    }

    private static void requireStrength(JWK key) throws ParseException {
        if (key instanceof RSAKey rsa) {
            int bits = rsa.getModulus().decodeToBigInteger().bitLength(); // size() counts padding
            if (bits < MIN_RSA_BITS) {
                throw new ParseException(
                        "it has %d bits, but RSA needs %d".formatted(bits, MIN_RSA_BITS), 0);
            }
        } else if (key instanceof ECKey ec && ec.getCurve().toECParameterSpec() == null) {
            throw new ParseException("its curve %s is unknown".formatted(ec.getCurve()), 0);
        }
    }

    private static boolean isFile(SecurityConfig.Tokens config) {
        return config.keys().getScheme().equals("file");
    }

    private static HttpDocument document(SecurityConfig.Tokens config) throws IOException {
        return new HttpDocument(
                config.keys(),
                config.fetchCa().isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                TlsContexts.jdk(
                                        Optional.empty(), TlsContexts.trust(config.fetchCa()))),
                config.fetchToken().isEmpty()
                        ? Optional.empty()
                        : Optional.of(SecretFile.bearer(config.fetchToken().get())));
    }

    @Override
    public void close() {
        fetcher.shutdownNow();
    }
}
