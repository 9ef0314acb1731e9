// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import java.util.OptionalLong;

/**
 * Mark of a partition that continued without an operator, although it may lack acknowledged records
 * (I10). It stays until an operator accepts it.
 *
 * @param fromOffset first offset that may be lost; empty if it is unknown
 */
public record PossibleLoss(Cause cause, OptionalLong fromOffset) {
    /** Causes, the least serious first. */
    public enum Cause {
        /**
         * Recovery truncated bad bytes above the last known fsync. That is normal after a power
         * failure, and loses acknowledged records only if the disk also changed durable bytes.
         */
        TORN_TAIL,
        /** The disk of the last complete replica failed, and the topic has {@code flush=os}. */
        FAILED_DISK,
        /** A replica was elected that was not known to have all committed records. */
        UNCLEAN_ELECTION,
        /** The last replica lost durable bytes from the end of its log, or from the journal. */
        SHORT_LOG
    }

    public PossibleLoss(Cause cause) {
        this(cause, OptionalLong.empty());
    }

    /** Returns a mark that covers both losses. A torn tail does not blur a more serious one. */
    public PossibleLoss and(PossibleLoss other) {
        if (cause.compareTo(other.cause) < 0) {
            return other.and(this);
        }
        if (other.cause == Cause.TORN_TAIL && cause != Cause.TORN_TAIL) {
            return this;
        }
        if (fromOffset.isEmpty() || other.fromOffset.isEmpty()) {
            return new PossibleLoss(cause);
        }
        return new PossibleLoss(
                cause,
                OptionalLong.of(Math.min(fromOffset.getAsLong(), other.fromOffset.getAsLong())));
    }
}
