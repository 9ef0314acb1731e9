// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * State of a writer, which commits transactions one after the other.
 *
 * @param writerId id of the writer, as in {@link OpenTransaction}
 * @param name name that the writer chose; empty if it has none, or a later writer has taken it
 * @param memberId member of the group that uses the writer, or empty
 * @param timeout timeout of each transaction
 * @param committedCount number of committed transactions
 * @param closedCause why the writer was closed, such as TIMEOUT or OPERATOR; empty while it is open
 * @param usedTime time at which it was opened, last committed, or was closed
 * @param unmarkedCount number of shares of committed transactions whose partitions have not
 *     confirmed the commit yet
 * @param groupId group of the writer
 */
public record WriterDescription(
        long writerId,
        String name,
        String memberId,
        Duration timeout,
        int committedCount,
        Optional<String> closedCause,
        Instant usedTime,
        int unmarkedCount,
        String groupId) {}
