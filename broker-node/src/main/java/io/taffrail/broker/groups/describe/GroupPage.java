// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.describe;

import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.transport.connection.ListPage;
import io.taffrail.model.TopicId;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.cluster.TopicImage;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Choice of the partitions on one page of a group's description. Pure. */
record GroupPage(CoordinatorState state, DescribeGroupRequest request, List<NamePattern> visible) {
    /**
     * Returns the partitions of the page by topic name and number, and one more if there is one.
     */
    List<PartitionId> partitions(ListPage page) {
        String after = page.after().orElse("");
        return (request.hasOnly() ? chosen(after) : covered(after))
                .limit(page.size() + 1L)
                .toList();
    }

    static String tokenAfter(GroupPosition last) {
        return ListPage.tokenAfter(sortKey(last.getTopic(), last.getPartition()));
    }

    /** Returns a text that sorts by topic name, then by partition number. */
    private static String sortKey(String topic, int partition) {
        String digits = Integer.toString(partition);
        return topic + " " + "0".repeat(Math.max(0, 10 - digits.length())) + digits;
    }

    /** Includes the partitions that this broker's metadata lacks, because they may be new (G10). */
    private Stream<PartitionId> chosen(String after) {
        SortedMap<String, PartitionId> sorted = new TreeMap<>();
        for (GroupPosition each : request.getOnly().getPartitionsList()) {
            state.metadata()
                    .topic(each.getTopic())
                    .filter(_ ->
                            each.getPartition() >= 0
                                    && NamePattern.anyMatches(visible, each.getTopic()))
                    .ifPresent(topic ->
                            sorted.put(
                                    sortKey(each.getTopic(), each.getPartition()),
                                    new PartitionId(topic.topic().topicId(), each.getPartition())));
        }
        sorted.remove(after);
        return sorted.tailMap(after).values().stream();
    }

    private Stream<PartitionId> covered(String after) {
        return CoveredPartitions.of(
                        state,
                        request.getGroupId(),
                        name ->
                                sortKey(name, Integer.MAX_VALUE).compareTo(after) > 0
                                        && NamePattern.anyMatches(visible, name))
                .topics()
                .stream()
                .flatMap(topic ->
                        partitionsOf(topic)
                                .dropWhile(each ->
                                        sortKey(topic.topic().name(), each.partition())
                                                        .compareTo(after)
                                                <= 0));
    }

    /**
     * Includes stored partitions, because this broker's metadata may lack the newest ones (G10).
     */
    private Stream<PartitionId> partitionsOf(TopicImage topic) {
        TopicId id = topic.topic().topicId();
        int count = topic.partitions().size();
        return Stream.concat(
                IntStream.range(0, count).mapToObj(number -> new PartitionId(id, number)),
                state
                        .table()
                        .claims(request.getGroupId())
                        .subMap(new PartitionId(id, count), new PartitionId(id, Integer.MAX_VALUE))
                        .keySet()
                        .stream());
    }
}
