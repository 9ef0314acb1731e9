// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;

/** Source of tokens for Kafka's client. Its own needs a further library. */
public final class TokenFromFile implements AuthenticateCallbackHandler {
    private record Token(
            String value,
            Set<String> scope,
            long lifetimeMs,
            String principalName,
            Long startTimeMs)
            implements OAuthBearerToken {}

    private Path file;

    @Override
    public void configure(
            Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {
        file = Path.of((String) settings.get("sasl.oauthbearer.token.endpoint.url"));
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException {
        if (callbacks[0] instanceof OAuthBearerTokenCallback wish) {
            String token = Files.readString(file).strip();
            try {
                JWTClaimsSet claims = SignedJWT.parse(token).getJWTClaimsSet();
                wish.token(
                        new Token(
                                token,
                                Set.of(),
                                claims.getExpirationTime().toInstant().toEpochMilli(),
                                claims.getSubject(),
                                null));
            } catch (ParseException e) {
                throw new IOException(e);
            }
        }
    }

    @Override
    public void close() {}
}
