// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

/**
 * Holds the salt and the number of iterations with which the keys of a {@link
 * ScramPasswordVerifier} are derived from a password. SCRAM sends them before the client's proof,
 * so both passwords of a user need the same ones (U9).
 */
public record ScramSalt(String base64, int iterations) {
    static ScramSalt of(ScramPasswordVerifier verifier) {
        return new ScramSalt(verifier.salt(), verifier.iterations());
    }

    /** Returns those of a new user. */
    public static ScramSalt usual(String clusterId, String user) {
        return new ScramSalt(
                ScramPasswordVerifier.text(ScramPasswordVerifier.usualSalt(clusterId, user)),
                ScramPasswordVerifier.MIN_ITERATIONS);
    }
}
