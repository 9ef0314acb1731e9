// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Message;
import io.taffrail.broker.coordinator.state.Reply;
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

    void add(Decision decision) {
        long commits =
                decision.replies().stream()
                        .filter(reply -> reply instanceof Reply.Committed)
                        .flatMap(reply -> ((Reply.Committed) reply).results().stream())
                        .filter(Optional::isEmpty)
                        .count();
        this.commits.add(commits);
        long rebalances =
                decision.messages().stream()
                        .filter(GroupCounts::movesPartitions)
                        .flatMap(message ->
                                Optional.ofNullable(decision.next().seats().get(message.stream()))
                                        .stream())
                        .map(CoordinatorState.Seat::groupId)
                        .distinct()
                        .count();
        this.rebalances.add(rebalances);
    }

    private static boolean movesPartitions(Message message) {
        return message instanceof Message.Changed changed
                && !(changed.revoked().isEmpty() && changed.assigned().isEmpty());
    }
}
