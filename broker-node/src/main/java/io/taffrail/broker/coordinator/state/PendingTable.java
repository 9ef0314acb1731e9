// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/** Pending positions in the coordinator's log, by group and writer. Immutable. */
public record PendingTable(PMap<String, PMap<Long, Pending>> all, long bytes) {
    static final PendingTable EMPTY = new PendingTable(TreePMap.empty(), 0);

    PendingTable apply(GroupRecord.OfPending record) {
        PMap<Long, Pending> before = of(record.groupId());
        PMap<Long, Pending> after =
                record.value()
                        .map(value -> before.plus(record.writerId(), value))
                        .orElseGet(() -> before.minus(record.writerId()));
        return new PendingTable(
                after.isEmpty() ? all.minus(record.groupId()) : all.plus(record.groupId(), after),
                bytes
                        + size(record.groupId(), record.value())
                        - size(record.groupId(), find(record.groupId(), record.writerId())));
    }

    private static long size(String groupId, Optional<Pending> pending) {
        return pending.map(some -> Sizes.ofPending(groupId, some.positions())).orElse(0L);
    }

    public PMap<Long, Pending> of(String groupId) {
        return all.getOrDefault(groupId, TreePMap.empty());
    }

    public Optional<Pending> find(String groupId, long writerId) {
        return Optional.ofNullable(of(groupId).get(writerId));
    }
}
