// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reader of the bearer tokens in SASL messages. Only a broker can tell whether a token is valid.
 */
final class SaslTokens {
    static final String OAUTHBEARER = "OAUTHBEARER";
    static final String PLAIN = "PLAIN";

    /** RFC 7628, section 3.1. */
    private static final Pattern BEARER = Pattern.compile("\\x01auth=(?i:bearer) +([!-~]+)\\x01");

    /** RFC 4616, section 2. The user's name does not count. */
    private static final Pattern PASSWORD =
            Pattern.compile("\\A[^\\x00]*\\x00[^\\x00]*\\x00([!-~]+)\\z");

    private static final JsonFactory JSON = new JsonFactory();

    private SaslTokens() {}

    static Optional<String> tokenIn(String mechanism, byte[] message) {
        Matcher found =
                (mechanism.equals(PLAIN) ? PASSWORD : BEARER)
                        .matcher(new String(message, StandardCharsets.ISO_8859_1));
        return found.find() ? Optional.of(found.group(1)) : Optional.empty();
    }

    /** Returns the time at which a JWT expires, if it names one. */
    static OptionalLong expiryMs(String token) {
        String[] parts = token.split("\\.", -1);
        try (JsonParser claims =
                JSON.createParser(
                        Base64.getUrlDecoder().decode(parts.length == 3 ? parts[1] : ""))) {
            claims.nextToken();
            while (claims.nextToken() == JsonToken.FIELD_NAME) {
                String name = claims.currentName();
                if (claims.nextToken().isNumeric() && name.equals("exp")) {
                    return OptionalLong.of((long) (claims.getDoubleValue() * 1_000));
                }
                claims.skipChildren();
            }
            return OptionalLong.empty();
        } catch (IOException | IllegalArgumentException e) {
            return OptionalLong.empty();
        }
    }
}
