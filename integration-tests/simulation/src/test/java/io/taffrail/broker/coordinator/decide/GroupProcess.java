// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/** Process of a simulated member, which follows the contract of GroupService.Join. */
final class GroupProcess {
    /** Partition that the process owns, as far as it knows. */
    static final class Hold {
        final GroupPartitionPosition assigned;
        long next;
        boolean revoked;

        Hold(GroupPartitionPosition assigned) {
            this.assigned = assigned;
            next = assigned.position().offset();
        }

        GroupPartitionPosition progress() {
            return new GroupPartitionPosition(
                    assigned.topic(), assigned.partition(), assigned.grant(), at(next), "");
        }
    }

    /** Chosen name, or empty if a broker generates the member id. */
    final String name;

    final MemberJoinOptions terms;
    final Map<PartitionId, Hold> holds = new TreeMap<>();

    /** Member id, or empty until the process receives the one that a broker generated. */
    Optional<String> memberId;

    /** Open stream, or empty while there is none. */
    Optional<GroupStream> stream = Optional.empty();

    long heardMs;
    long reconnectMs;
    long stalledUntilMs = Integer.MIN_VALUE;

    /**
     * Whether the coordinator may give its partitions away, because the connection broke or the
     * coordinator ended the membership.
     */
    boolean mayLose = true;

    GroupProcess(String name, MemberJoinOptions terms, long nowMs) {
        this.name = name;
        memberId = name.isEmpty() ? Optional.empty() : Optional.of(name);
        this.terms = terms;
        heardMs = nowMs;
        reconnectMs = nowMs;
    }

    static LogPosition at(long offset) {
        return new LogPosition(offset, OptionalInt.empty());
    }

    long grant(PartitionId partition) {
        return holds.get(partition).assigned.grant();
    }

    List<GroupPartitionPosition> owned() {
        return holds.values().stream().map(Hold::progress).toList();
    }

    /** Applies a change. Returns the partitions that were assigned. */
    List<GroupPartitionPosition> apply(MemberMessage.Changed changes) {
        memberId = changes.joined().or(() -> memberId);
        for (GroupPartitionPosition lost : changes.lost()) {
            held(lost).ifPresent(hold -> holds.remove(lost.partition()));
        }
        for (GroupPartitionPosition revoked : changes.revoked()) {
            held(revoked).ifPresent(hold -> hold.revoked = true);
        }
        for (GroupPartitionPosition assigned : changes.assigned()) {
            holds.put(assigned.partition(), new Hold(assigned));
        }
        return changes.assigned();
    }

    private Optional<Hold> held(GroupPartitionPosition named) {
        return Optional.ofNullable(holds.get(named.partition()))
                .filter(hold -> hold.assigned.grant() == named.grant());
    }
}
