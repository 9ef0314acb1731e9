// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Represents the coordinator's answer to an {@link CoordinatorEvent}. It is sent only once
 * everything that it says is committed (G6).
 */
public sealed interface CoordinatorReply {
    /** The event has no answer. */
    record None() implements CoordinatorReply {}

    record Done() implements CoordinatorReply {}

    record Refused(LogFailure failure) implements CoordinatorReply {}

    /** Result for each position of a commit, in its order: empty, or why it was not stored. */
    record Committed(List<Optional<LogFailure>> results) implements CoordinatorReply {}

    /** Position of each partition before the reset. */
    record Reset(Map<PartitionId, LogPosition> before) implements CoordinatorReply {}

    /** Lease that the caller holds, and the time after which it ends without a renewal. */
    record Leased(long number, long timeoutMs, GroupLeaseHandover handover, int generation)
            implements CoordinatorReply {
        /** Answer to a release. */
        public static final Leased NONE = new Leased(0, 0);

        public Leased(long number, long timeoutMs) {
            this(number, timeoutMs, GroupLeaseHandover.NONE, 0);
        }
    }

    /** An earlier attempt of the same call has opened this writer. */
    record OpenedBefore(long writerId) implements CoordinatorReply {}

    /** A staged writer is open, and another had its name. */
    record Succeeded() implements CoordinatorReply {}

    /** State of a staged writer after the event. */
    record Staged(KafkaTransaction stage) implements CoordinatorReply {}

    /** Whether pending positions can never take effect. */
    record Aborted(boolean isAborted) implements CoordinatorReply {}

    /** A writer is closed. Its transactions from {@code committedCount} on are aborted. */
    record Closed(int committedCount) implements CoordinatorReply {}

    /** Shares of the transactions that are decided, without records if they are aborted. */
    record Resolved(List<WriterTransactionPart> decided) implements CoordinatorReply {}

    /**
     * Groups that were deleted, and the number of open writers that were ended, because they were
     * idle.
     *
     * @param unreadTopics topics whose positions were deleted, by group id
     */
    record Expired(List<String> groupIds, Map<String, List<String>> unreadTopics, int writers)
            implements CoordinatorReply {}
}
