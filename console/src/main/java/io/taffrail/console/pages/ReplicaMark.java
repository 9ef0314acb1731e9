// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.console.live.ConsolePartitionMap;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Says which symbol stands for a replica on the console's map of partitions and brokers.
 *
 * @param role class of its symbol: leader, follower, behind, adding or removing
 */
public record ReplicaMark(int partition, String role) {
    /** Maximum number of symbols for one topic on one broker. */
    public static final int SHOWN = 96;

    /**
     * Returns a topic's replicas on a broker. If they are too many, those that need attention come
     * first.
     */
    public static List<ReplicaMark> on(int brokerId, List<PartitionDescription> partitions) {
        List<PartitionDescription> held =
                partitions.stream()
                        .filter(partition ->
                                partition.replicas().stream()
                                        .anyMatch(replica -> replica.brokerId() == brokerId))
                        .toList();
        return held.stream()
                .sorted(
                        Comparator.comparing(partition ->
                                held.size() > SHOWN
                                        && !ConsolePartitionMap.needsAttention(partition)))
                .map(partition -> of(brokerId, partition))
                .toList();
    }

    public static ReplicaMark of(int brokerId, PartitionDescription partition) {
        String role;
        if (partition.addingBrokerIds().contains(brokerId)) {
            role = "adding";
        } else if (partition.leaderId().equals(OptionalInt.of(brokerId))) {
            role = "leader";
        } else if (partition.leaderId().isEmpty() || !partition.isr().contains(brokerId)) {
            role = "behind";
        } else {
            role = partition.removingBrokerIds().contains(brokerId) ? "removing" : "follower";
        }
        return new ReplicaMark(partition.partition(), role);
    }

    /** Returns the marks in words, for users who do not see them. */
    public static String summary(List<ReplicaMark> marks) {
        Map<String, Integer> counts = new TreeMap<>();
        marks.forEach(mark -> counts.merge(mark.meaning(), 1, Integer::sum));
        return marks.isEmpty()
                ? "no replica"
                : counts.entrySet().stream()
                        .map(each -> each.getValue() + " " + each.getKey())
                        .collect(Collectors.joining(", "));
    }

    public String meaning() {
        return switch (role) {
            case "follower" -> "in sync";
            case "behind" -> "out of sync";
            case "adding" -> "moving here";
            case "removing" -> "moving away";
            default -> role;
        };
    }
}
