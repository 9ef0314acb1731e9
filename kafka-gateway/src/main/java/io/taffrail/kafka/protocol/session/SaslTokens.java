// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.taffrail.api.UserTranslator;
import io.taffrail.api.v1.SignInRequest;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.ScramVariant;
import java.io.IOException;
import java.util.Base64;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reader of the credentials in SASL messages. Only a broker can tell whether one is valid. */
final class SaslTokens {
    static final String OAUTHBEARER = "OAUTHBEARER";
    static final String PLAIN = "PLAIN";

    /** RFC 7628, section 3.1. */
    private static final Pattern BEARER = Pattern.compile("\\x01auth=(?i:bearer) +([!-~]+)\\x01");

    /** Form of a JSON Web Token, whose first part encodes an object. */
    private static final Pattern JWT = Pattern.compile("e[wy][\\w-]{10,}\\.[\\w=-]+\\.[\\w=-]*");

    private static final JsonFactory JSON = new JsonFactory();

    private SaslTokens() {}

    /** Reads the first message of one of the offered mechanisms. */
    static SignInRequest credentialIn(String mechanism, String message) throws RefusedException {
        if (mechanism.equals(PLAIN)) {
            return plain(message);
        }
        SignInRequest.Builder request = SignInRequest.newBuilder();
        if (!mechanism.equals(OAUTHBEARER)) {
            request.getScramStartBuilder()
                    .setMechanism(
                            UserTranslator.toProto(ScramVariant.named(mechanism).orElseThrow()))
                    .setClientFirst(message);
            return request.build();
        }
        Matcher found = BEARER.matcher(message);
        if (!found.find()) {
            throw refusal("the message of OAUTHBEARER has no token");
        }
        return request.setToken(found.group(1)).build();
    }

    /** Reads the form of RFC 4616, section 2. With a JSON Web Token, the names do not count. */
    private static SignInRequest plain(String message) throws RefusedException {
        String[] parts = message.split("\0", -1);
        if (parts.length != 3) {
            throw refusal("the message of PLAIN needs a user's name and a password");
        }
        SignInRequest.Builder request = SignInRequest.newBuilder();
        if (JWT.matcher(parts[2]).matches()) {
            return request.setToken(parts[2]).build();
        }
        if (!parts[0].isEmpty() && !parts[0].equals(parts[1])) {
            throw refusal("a user cannot ask to act as another one");
        }
        request.getPasswordBuilder().setName(parts[1]).setPassword(parts[2]);
        return request.build();
    }

    private static RefusedException refusal(String why) {
        return new RefusedException(LogFailure.of(LogError.BAD_CREDENTIALS, why));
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
