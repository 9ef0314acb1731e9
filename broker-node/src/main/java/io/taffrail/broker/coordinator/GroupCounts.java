// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.MemberMessage;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/**
 * Numbers of events since the start of the broker, for metrics.
 *
 * @param commits positions that were committed
 * @param rebalances changes to the assignment of a group's partitions
 */
public record GroupCounts(LongAdder commits, LongAdder rebalances) {
    public GroupCounts() {
        this(new LongAdder(), new LongAdder());
    }

    void add(CoordinatorResult decision) {
        long commits =
                decision.replies().stream()
                        .filter(reply -> reply instanceof CoordinatorReply.Committed)
                        .flatMap(reply -> ((CoordinatorReply.Committed) reply).results().stream())
                        .filter(Optional::isEmpty)
                        .count();
        this.commits.add(commits);
        long rebalances =
                decision.messages().stream()
                        .filter(GroupCounts::movesPartitions)
                        .flatMap(message ->
                                Optional.ofNullable(decision.next().seats().get(message.stream()))
                                        .stream())
                        .map(CoordinatorState.StreamOwner::groupId)
                        .distinct()
                        .count();
        this.rebalances.add(rebalances);
    }

    private static boolean movesPartitions(MemberMessage message) {
        return message instanceof MemberMessage.Changed changed
                && !(changed.revoked().isEmpty() && changed.assigned().isEmpty());
    }
}
