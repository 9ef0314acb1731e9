// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/**
 * Reports that a change of the quorum's members or leader has failed. The message is for the
 * operator.
 */
public final class QuorumChangeException extends Exception {
    private static final long serialVersionUID = 1;

    private final LogError reason;

    public QuorumChangeException(LogError reason, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    /** Returns the refusal for the client that requested the change. */
    public LogFailure failure() {
        return LogFailure.of(reason, getMessage());
    }
}
