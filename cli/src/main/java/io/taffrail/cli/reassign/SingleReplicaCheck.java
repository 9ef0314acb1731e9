// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.model.LogError;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Finds reassignments that would leave a partition with only one of its several replicas. An
 * operator may write "--to 4" to add a broker, but the target must list all that hold the partition
 * afterwards.
 */
final class SingleReplicaCheck {
    private SingleReplicaCheck() {}

    /** Asks the cluster, and returns a sentence for each topic with such a move. */
    static List<String> losses(Admin admin, List<PartitionReassignment> moves) {
        Map<String, Set<Integer>> single =
                moves.stream()
                        .filter(move -> move.target().orElse(List.of()).size() == 1)
                        .map(PartitionReassignment::partition)
                        .collect(
                                Collectors.groupingBy(
                                        each -> each.topic(),
                                        TreeMap::new,
                                        Collectors.mapping(
                                                each -> each.partition(), Collectors.toSet())));
        return single.keySet().stream()
                .filter(topic -> hasSeveralReplicas(admin, topic, single.get(topic)))
                .map(
                        "a partition of topic '%s' would keep only one replica, and its others are deleted. The target must list all brokers that hold it afterwards"
                                ::formatted)
                .toList();
    }

    private static boolean hasSeveralReplicas(Admin admin, String topic, Set<Integer> partitions) {
        try {
            return TaffrailClient.await(admin.describeTopic(topic)).partitions().stream()
                    .anyMatch(each ->
                            partitions.contains(each.partition()) && each.targetReplicaCount() > 1);
        } catch (TaffrailException e) {
            if (e.is(LogError.UNKNOWN_TOPIC)) {
                return false; // the reassignment itself reports that
            }
            throw e;
        }
    }
}
