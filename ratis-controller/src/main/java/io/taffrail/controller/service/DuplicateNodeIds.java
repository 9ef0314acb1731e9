// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.v1.SharedNodeId;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the node ids that two running nodes use at the same time, to warn the operator. The
 * active controller notices them when one of the nodes registers. Times are in nanoseconds.
 * Thread-safe.
 */
final class DuplicateNodeIds {
    private static final Logger log = LoggerFactory.getLogger(DuplicateNodeIds.class);
    private static final long MEMORY = Duration.ofMinutes(5).toNanos();

    private final Map<Integer, Conflict> conflicts = new TreeMap<>();

    private record Conflict(String address, String otherAddress, long noticedAt) {}

    /**
     * Stores that two nodes use one id. Logs a warning if this is new.
     *
     * @param before address of the node that was registered first
     * @param later address of the node that came later
     */
    synchronized void notice(
            int nodeId, Optional<HostPort> before, Optional<HostPort> later, long now) {
        forget(now);
        Conflict conflict = new Conflict(text(before), text(later), now);
        if (conflicts.put(nodeId, conflict) == null) {
            log.warn(
                    "two running nodes use the node id {}, at {} and {}: give each node its own"
                            + " node.id and data.dir",
                    nodeId,
                    conflict.address(),
                    conflict.otherAddress());
        }
    }

    private static String text(Optional<HostPort> address) {
        return address.map(HostPort::toString).orElse("");
    }

    private void forget(long now) {
        conflicts.values().removeIf(each -> now - each.noticedAt() >= MEMORY);
    }

    synchronized void clear() {
        conflicts.clear();
    }

    /** Returns the conflicts of the last minutes, by node id. */
    synchronized List<SharedNodeId> list(long now) {
        forget(now);
        return conflicts.entrySet().stream()
                .map(each -> toProto(each.getKey(), each.getValue(), now))
                .toList();
    }

    private static SharedNodeId toProto(int nodeId, Conflict conflict, long now) {
        return SharedNodeId.newBuilder()
                .setNodeId(nodeId)
                .setApiAddress(conflict.address())
                .setOtherApiAddress(conflict.otherAddress())
                .setSinceNoticed(
                        QuorumReport.duration(
                                Duration.ofNanos(now - conflict.noticedAt()).toMillis()))
                .build();
    }
}
