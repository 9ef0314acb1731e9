// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.Resource;
import com.nimbusds.jose.util.ResourceRetriever;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.api.transport.TlsContexts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLSocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Source of the public keys of the tokens' issuer. Blocks while it fetches them. */
final class IssuerKeys {
    private static final Logger LOG = LoggerFactory.getLogger(IssuerKeys.class);
    private static final int TIMEOUT_MS = 3_000;
    private static final int MAX_BYTES = 1 << 20;

    /** Time in which the keys are fetched at most twice, because any caller can invent key ids. */
    private static final Duration FETCH_INTERVAL = Duration.ofSeconds(1);

    /** Time for which the last keys are used while the issuer is away. */
    private static final Duration OUTAGE = Duration.ofDays(1);

    private IssuerKeys() {}

    /**
     * Returns a source that fetches the keys again after five minutes, and when a token names an
     * unknown one.
     *
     * @throws IOException if a configured file cannot be used. An issuer that is away does not stop
     *     the start
     */
    static JWKSource<SecurityContext> of(SecurityConfig.Tokens config) throws IOException {
        var unused = retriever(config);
        if (isFile(config)) {
            try {
                JWKSet.parse(fetch(config).getContent());
            } catch (java.text.ParseException e) {
                throw new IOException(
                        Path.of(config.keys()) + " is no JSON Web Key Set: " + e.getMessage(), e);
            }
        }
        return JWKSourceBuilder.create(config.keys().toURL(), url -> fetchOrWarn(config))
                .refreshAheadCache(false)
                .rateLimited(FETCH_INTERVAL.toMillis())
                .outageTolerant(OUTAGE.toMillis())
                .build();
    }

    private static Resource fetchOrWarn(SecurityConfig.Tokens config) throws IOException {
        try {
            return fetch(config);
        } catch (IOException e) {
            LOG.warn(
                    "cannot fetch jwt.keys from {}, so tokens with new keys are refused: {}",
                    config.keys(),
                    e.toString());
            throw e;
        }
    }

    private static Resource fetch(SecurityConfig.Tokens config) throws IOException {
        return isFile(config)
                ? new Resource(SecretFile.text(Path.of(config.keys())), null)
                : retriever(config).retrieveResource(config.keys().toURL());
    }

    private static boolean isFile(SecurityConfig.Tokens config) {
        return config.keys().getScheme().equals("file");
    }

    private static ResourceRetriever retriever(SecurityConfig.Tokens config) throws IOException {
        SSLSocketFactory sockets =
                config.fetchCa().isEmpty()
                        ? null
                        : TlsContexts.jdk(Optional.empty(), TlsContexts.trust(config.fetchCa()))
                                .getSocketFactory();
        DefaultResourceRetriever retriever =
                new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, MAX_BYTES, true, sockets);
        if (config.fetchToken().isPresent()) {
            retriever.setHeaders(
                    Map.of("Authorization", List.of(SecretFile.bearer(config.fetchToken().get()))));
        }
        return retriever;
    }
}
