// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.ongres.scram.common.ScramFunctions;
import com.ongres.scram.common.ScramMechanism;
import io.taffrail.model.access.ScramPasswordVerifier;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Derives SCRAM's client key from a password, and checks such a key against a user's stored
 * verifier (RFC 5802).
 */
final class Scram {
    private Scram() {}

    static ScramMechanism of(ScramPasswordVerifier verifier) {
        return ScramMechanism.byName(verifier.mechanism().toString());
    }

    /**
     * Returns the client key of a password, which takes milliseconds. The library's own derivation
     * would normalise the password or refuse other letters than ASCII, and Kafka's clients do
     * neither.
     */
    static byte[] clientKey(ScramPasswordVerifier verifier, String password) {
        int bits = Byte.SIZE * verifier.mechanism().keyBytes();
        PBEKeySpec input =
                new PBEKeySpec(
                        password.toCharArray(),
                        ScramPasswordVerifier.bytes(verifier.salt()),
                        verifier.iterations(),
                        bits);
        try {
            byte[] salted =
                    SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
                            .generateSecret(input)
                            .getEncoded();
            return ScramFunctions.clientKey(of(verifier), salted);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java lacks PBKDF2", e);
        }
    }

    static boolean accepts(ScramPasswordVerifier verifier, byte[] clientKey) {
        return MessageDigest.isEqual(
                ScramFunctions.storedKey(of(verifier), clientKey),
                ScramPasswordVerifier.bytes(verifier.storedKey()));
    }
}
