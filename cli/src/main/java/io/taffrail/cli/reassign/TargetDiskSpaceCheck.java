// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.DirectoryDescription;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentStatus;
import io.taffrail.model.cluster.MoveHeadroom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Warns if the replicas that an operator wants to move do not fit on the disks of their target
 * brokers.
 */
final class TargetDiskSpaceCheck {
    private TargetDiskSpaceCheck() {}

    /** Asks the cluster, and returns a warning for each broker that is known to lack the room. */
    static List<String> warnings(Admin admin, List<PartitionReassignment> moves) {
        List<String> warnings = new ArrayList<>();
        try {
            Map<Integer, Long> incoming = incomingBytes(admin, moves);
            List<ReassignmentStatus> running =
                    incoming.isEmpty()
                            ? List.of()
                            : TaffrailClient.await(admin.listReassignments(""));
            for (var target : incoming.entrySet()) {
                for (DirectoryDescription disk :
                        TaffrailClient.await(admin.describeBroker(target.getKey())).directories()) {
                    warning(target.getKey(), disk, running, target.getValue())
                            .ifPresent(warnings::add);
                }
            }
        } catch (TaffrailException e) {
            // The reassignment itself reports an unknown topic or broker.
        }
        return warnings;
    }

    static Optional<String> warning(
            int brokerId, DirectoryDescription disk, List<ReassignmentStatus> running, long bytes) {
        // A move reports one sum for all its new replicas.
        long copying =
                running.stream()
                        .filter(move -> move.addingBrokerIds().contains(brokerId))
                        .mapToLong(move ->
                                move.remainingBytes().orElse(0) / move.addingBrokerIds().size())
                        .sum();
        long room =
                MoveHeadroom.limitBytes(
                        disk.totalBytes(), disk.freeBytes() - disk.reserveBytes(), copying);
        return disk.totalBytes() == 0 || bytes <= room
                ? Optional.empty()
                : Optional.of(
                        String.format(
                                Locale.ROOT,
                                "the disk of broker %d has room for %,.1f MB of %,.1f MB. The copies may pause, and leave little for other writes: free space there, or run 'taffrail cluster reassign --cancel'",
                                brokerId,
                                room / 1e6,
                                bytes / 1e6));
    }

    private static Map<Integer, Long> incomingBytes(
            Admin admin, List<PartitionReassignment> moves) {
        Map<String, List<PartitionDescription>> topics = new HashMap<>();
        Map<Integer, Long> incoming = new TreeMap<>();
        for (PartitionReassignment move : moves) {
            for (int id : move.target().orElse(List.of())) {
                List<PartitionDescription> all =
                        topics.computeIfAbsent(
                                move.partition().topic(),
                                name ->
                                        TaffrailClient.await(admin.describeTopic(name, true))
                                                .partitions());
                if (move.partition().partition() < all.size()) {
                    incoming.merge(
                            id, lackingBytes(all.get(move.partition().partition()), id), Long::sum);
                }
            }
        }
        incoming.values().removeIf(bytes -> bytes == 0);
        return incoming;
    }

    private static long lackingBytes(PartitionDescription partition, int brokerId) {
        if (partition.replicas().stream().anyMatch(replica -> replica.brokerId() == brokerId)) {
            return 0;
        }
        return partition.sizeBytes().orElse(0);
    }
}
