// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.connection.LogMessageLimiter;
import io.taffrail.model.group.GrantedPosition;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers how far a group consumer's polls have returned each partition, to detect when the
 * application commits a record that this consumer did not return. Thread-safe.
 */
final class ReturnedRecords {
    private final String groupId;
    private final Set<String> topics;
    private final Map<PartitionRef, GrantedPosition> ends = new ConcurrentHashMap<>();
    private final LogMessageLimiter limit = new LogMessageLimiter();

    ReturnedRecords(String groupId, Collection<String> topics) {
        this.groupId = groupId;
        this.topics = Set.copyOf(topics);
    }

    void add(PartitionRef partition, GrantedPosition end) {
        ends.merge(
                partition,
                end,
                (last, next) ->
                        last.grant() == next.grant()
                                        && last.position().offset() > next.position().offset()
                                ? last
                                : next);
    }

    /**
     * Returns whether a record was returned. Refuses a record of another topic. Only warns of other
     * unknown records, because a correct program may commit late, after a reset or with a new
     * consumer.
     */
    boolean mayCommit(ConsumerRecord record) {
        if (!topics.contains(record.topic())) {
            throw new IllegalArgumentException(
                    "cannot commit %s, because this consumer reads %s; use the one that returned it"
                            .formatted(record, topics));
        }
        if (contains(record)) {
            return true;
        }
        if (limit.add(1, System.nanoTime()) > 0) {
            HealthLog.LOG.warn(
                    "group {}: the commit of {} has no effect, because this consumer has not returned"
                            + " that record since it got the partition",
                    groupId,
                    record);
        }
        return false;
    }

    private boolean contains(ConsumerRecord record) {
        GrantedPosition end = ends.get(record.partitionRef());
        return end != null
                && record.offset() < end.position().offset()
                && record.grant().orElse(end).grant() == end.grant();
    }
}
