// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Permission;

/**
 * Proven identity of a caller.
 *
 * @param expiresMs time at which its calls end
 */
record Caller(String principal, long expiresMs) {
    /** Caller without TLS, while the node still accepts those. */
    static final Caller PLAINTEXT = new Caller("plaintext", Long.MAX_VALUE);

    /** Name in the audit log of a caller that has proved nothing. */
    static final String ANONYMOUS = "anonymous";

    /** Returns the refusal of a caller that has proved nothing. */
    static RefusedException unknown(String why) {
        return new RefusedException(LogFailure.of(LogError.BAD_CREDENTIALS, why));
    }

    /** Returns the refusal for a missing permission. */
    LogFailure lacks(Permission missing) {
        return LogFailure.of(LogError.ACCESS_DENIED, principal + " lacks the permission " + missing)
                .with("principal", principal)
                .with("permission", missing);
    }
}
