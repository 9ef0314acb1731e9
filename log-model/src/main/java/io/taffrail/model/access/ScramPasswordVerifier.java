// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;

/**
 * Holds the SCRAM credential with which a broker checks a user's password without knowing it (U1).
 * The salt and the keys are in Base64.
 *
 * @param secret random part of the user's keys (U2); empty until a broker has chosen it. Verifiers
 *     with the same secret belong to one password
 */
public record ScramPasswordVerifier(
        ScramVariant mechanism,
        int iterations,
        String salt,
        String storedKey,
        String serverKey,
        String secret) {
    /** Least number of iterations, and the usual one. A generated password needs no more. */
    public static final int MIN_ITERATIONS = 4_096;

    public static final int MAX_ITERATIONS = 16_384;

    private static final int MAX_SALT_BYTES = 128;
    private static final int USUAL_SALT_BYTES = 24;

    public ScramPasswordVerifier {
        if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
            throw new IllegalArgumentException(
                    "a verifier needs %d to %d iterations, found %d"
                            .formatted(MIN_ITERATIONS, MAX_ITERATIONS, iterations));
        }
        if (salt.isEmpty() || bytes(salt).length > MAX_SALT_BYTES) {
            throw new IllegalArgumentException("a salt needs 1 to " + MAX_SALT_BYTES + " bytes");
        }
        if (bytes(storedKey).length != mechanism.keyBytes()
                || bytes(serverKey).length != mechanism.keyBytes()) {
            throw new IllegalArgumentException(
                    "the keys of %s need %d bytes".formatted(mechanism, mechanism.keyBytes()));
        }
    }

    /** Returns a verifier without a secret. */
    public static ScramPasswordVerifier of(
            ScramVariant mechanism,
            int iterations,
            byte[] salt,
            byte[] storedKey,
            byte[] serverKey) {
        return new ScramPasswordVerifier(
                mechanism, iterations, text(salt), text(storedKey), text(serverKey), "");
    }

    /**
     * Returns the salt that the command line gives a new user. Brokers show the same one for a name
     * that has no user (U6), and strangers cannot compute it, because they do not learn the
     * cluster's id.
     */
    public static byte[] usualSalt(String clusterId, String user) {
        try {
            byte[] hash =
                    MessageDigest.getInstance("SHA-256")
                            .digest(("salt:" + user + ":" + clusterId).getBytes(UTF_8));
            return Arrays.copyOf(hash, USUAL_SALT_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    public ScramPasswordVerifier withSecret(byte[] chosen) {
        return new ScramPasswordVerifier(
                mechanism, iterations, salt, storedKey, serverKey, text(chosen));
    }

    /** Returns whether only the secrets may differ. */
    boolean hasKeysOf(ScramPasswordVerifier other) {
        return withSecret(bytes(other.secret)).equals(other);
    }

    public static byte[] bytes(String base64) {
        return Base64.getDecoder().decode(base64);
    }

    public static String text(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** Leaves out the values, with which a reader of a log could test guesses. */
    @Override
    public String toString() {
        return mechanism + " with " + iterations + " iterations";
    }
}
