// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Optional;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * Holds all positions in a coordinator's log that wait for a Kafka transaction, by group and
 * writer. Immutable.
 */
public record PendingOffsetTable(PMap<String, PMap<Long, PendingOffsets>> all, long bytes) {
    static final PendingOffsetTable EMPTY = new PendingOffsetTable(TreePMap.empty(), 0);

    PendingOffsetTable apply(GroupRecord.OfPending record) {
        PMap<Long, PendingOffsets> before = of(record.groupId());
        PMap<Long, PendingOffsets> after =
                record.value()
                        .map(value -> before.plus(record.writerId(), value))
                        .orElseGet(() -> before.minus(record.writerId()));
        return new PendingOffsetTable(
                after.isEmpty() ? all.minus(record.groupId()) : all.plus(record.groupId(), after),
                bytes
                        + size(record.groupId(), record.value())
                        - size(record.groupId(), find(record.groupId(), record.writerId())));
    }

    private static long size(String groupId, Optional<PendingOffsets> pending) {
        return pending.map(some -> GroupHeapSizes.ofPending(groupId, some.positions())).orElse(0L);
    }

    public PMap<Long, PendingOffsets> of(String groupId) {
        return all.getOrDefault(groupId, TreePMap.empty());
    }

    public Optional<PendingOffsets> find(String groupId, long writerId) {
        return Optional.ofNullable(of(groupId).get(writerId));
    }
}
