// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.IOException;

/** Failure of a request to a store. The message names the store, and what an operator can do. */
public final class StoreException extends IOException {
    private static final long serialVersionUID = 1;

    /** Cause of a failure, as far as callers react to it. */
    public enum Kind {
        /** The store has answered that this object does not exist. Never a missing bucket. */
        MISSING,
        /** The object is not what was written. */
        DAMAGED,
        /** The bucket, the keys, a permission or the certificate is wrong. */
        REFUSED,
        /** The store is down, slow or throttles, or the transfer broke. */
        UNAVAILABLE
    }

    private final Kind kind;
    private boolean isOverload;

    public StoreException(Kind kind, String message) {
        this(kind, message, null);
    }

    public StoreException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    /** Returns this failure as one of a server that is there, but cannot serve the request now. */
    StoreException asOverload() {
        isOverload = true;
        return this;
    }

    boolean isOverload() {
        return isOverload;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns whether the store works, and only this object is missing or damaged. */
    public boolean isOfObject() {
        return kind == Kind.MISSING || kind == Kind.DAMAGED;
    }
}
