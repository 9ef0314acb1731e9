// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Optional;

/**
 * Represents a message from the coordinator to a member of a consumer group: its partitions have
 * changed, or its stream ends. It is sent only once everything that it says is committed (G6).
 */
public sealed interface MemberMessage {
    long stream();

    /**
     * The membership was accepted, or the member's partitions changed. The member applies the lists
     * in their order.
     *
     * @param joined id of the member, in the first message of a stream only
     */
    record Changed(
            long stream,
            Optional<String> joined,
            List<GroupPartitionPosition> lost,
            List<GroupPartitionPosition> revoked,
            List<GroupPartitionPosition> assigned)
            implements MemberMessage {}

    /** The coordinator ends the stream: in order, or for a reason. */
    record End(long stream, Optional<LogFailure> why) implements MemberMessage {}
}
