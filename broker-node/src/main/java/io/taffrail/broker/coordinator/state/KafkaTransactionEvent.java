// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.ReportedTransactionPart;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Represents an input to a coordinator about the transaction of a Kafka producer. It goes either to
 * the producer's own coordinator, or to that of a consumer group whose positions the transaction
 * commits.
 */
public sealed interface KafkaTransactionEvent extends CoordinatorEvent {
    long writerId();

    String groupId();

    /** Event at the writer's coordinator. Its group is the writer's own. */
    sealed interface OfWriter extends KafkaTransactionEvent {}

    /** Event at the coordinator of a group whose positions the writer moves. */
    sealed interface OfGroup extends KafkaTransactionEvent {}

    /**
     * A client extends its transaction. Answered with {@link CoordinatorReply.Staged} or {@link
     * CoordinatorReply.Refused}.
     */
    record Add(long writerId, String groupId, List<KafkaTransaction.Participant> participants)
            implements OfWriter {}

    /**
     * A client ends its transaction. Answered with {@link CoordinatorReply.Staged} or {@link
     * CoordinatorReply.Refused}.
     */
    record End(long writerId, String groupId, OptionalInt number, boolean commits)
            implements OfWriter {}

    /**
     * Participants have reported their shares. Answered with {@link CoordinatorReply.Staged} after
     * a write (K4).
     */
    record Reported(long writerId, String groupId) implements OfWriter {}

    /** Participants have committed the markers of a transaction. */
    record Marked(
            long writerId,
            String groupId,
            int number,
            List<KafkaTransaction.Participant> participants)
            implements OfWriter {}

    /**
     * A group's coordinator has seen pending positions for {@code ageMs}. Answered with {@link
     * CoordinatorReply.Aborted}.
     */
    record Inquire(
            long writerId, String groupId, KafkaTransaction.Participant participant, long ageMs)
            implements OfWriter {}

    /**
     * A client stores pending positions. Answered with {@link CoordinatorReply.Committed} or {@link
     * CoordinatorReply.Refused}.
     */
    record Positions(
            long writerId,
            String groupId,
            List<GroupPartitionPosition> positions,
            long lease,
            Optional<String> principal)
            implements OfGroup {}

    /**
     * The outcome of reported positions has arrived. Answered with {@link CoordinatorReply.Done}
     * after a write, or with {@link CoordinatorReply.Refused}.
     */
    record Marker(long writerId, String groupId, ReportedTransactionPart share, boolean commits)
            implements OfGroup {}

    /** An inquiry has shown that pending positions can never take effect. */
    record Drop(long writerId, String groupId) implements OfGroup {}

    /**
     * A reader must know that this coordinator is the newest. Answered with {@link
     * CoordinatorReply.Done} after a write.
     */
    record Confirm(String groupId) implements OfGroup {
        @Override
        public long writerId() {
            return 0;
        }
    }
}
