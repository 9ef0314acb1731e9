// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.broker.transport.stream.EntryHeaders;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Holds one replication message that a follower has received from a leader: the response without
 * {@code batches}, and the log entries that followed it, unchanged.
 *
 * @param loan of the entries
 * @param parts messages of which this one consists; then it has nothing else
 */
record ReplicaPush(
        ReplicateResponse header, ByteBuffer entries, Loan loan, List<ReplicaPush> parts) {
    /** Drops the entries of this message and of its parts. */
    void discard() {
        loan.end();
        parts.forEach(ReplicaPush::discard);
    }

    /** Returns whether the entries are not those that the leader meant to send (P26). */
    boolean wasChangedOnItsWay() {
        return header.hasDigest() && !EntryHeaders.haveDigest(entries, header.getDigest());
    }
}
