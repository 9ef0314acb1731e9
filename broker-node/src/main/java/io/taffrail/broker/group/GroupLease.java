// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.Optional;

/**
 * Stored lease of a group (G19).
 *
 * @param number fencing token from the sequence of grants (G1)
 * @param protocol label that the holder named when it took the lease
 * @param handover present if the holder has left, so that any other may take the group
 */
public record GroupLease(long number, String holder, String protocol, Optional<Handover> handover) {
    public GroupLease(long number, String holder, String protocol) {
        this(number, holder, protocol, Optional.empty());
    }

    int handoverBytes() {
        return handover.map(left -> left.state().length()).orElse(0);
    }

    /** Returns the time after which it ends, unless it is renewed or taken. */
    long timeoutMs(GroupTimeouts timeouts) {
        return handover.isPresent() ? handover.get().waitMs() : timeouts.leaseMs();
    }
}
