// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;

/** Source of tokens for Kafka's client. Its own needs a further library. */
public final class IssuedTokens implements AuthenticateCallbackHandler {
    /** Name of the client's setting whose value is a {@link Callable} that returns a new token. */
    static final String ISSUER = "test.token.issuer";

    private record Token(
            String value,
            Set<String> scope,
            long lifetimeMs,
            String principalName,
            Long startTimeMs)
            implements OAuthBearerToken {}

    private Callable<?> issuer;

    @Override
    public void configure(
            Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {
        issuer = (Callable<?>) settings.get(ISSUER);
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException {
        if (callbacks[0] instanceof OAuthBearerTokenCallback wish) {
            try {
                String token = (String) issuer.call();
                JWTClaimsSet claims = SignedJWT.parse(token).getJWTClaimsSet();
                wish.token(
                        new Token(
                                token,
                                Set.of(),
                                claims.getExpirationTime().toInstant().toEpochMilli(),
                                claims.getSubject(),
                                null));
            } catch (Exception e) {
                throw new IOException(e);
            }
        }
    }

    @Override
    public void close() {}
}
