// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.common.collect.Iterables;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.RestoredQueue;
import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/**
 * Holds the consumer groups and work queues that had read a deleted topic, as one partition of
 * {@code __groups} in a recovery point has them (B22). It can hand them to their coordinator under
 * the topic's new id. For one thread at a time.
 */
public final class RestoredGroupsAndQueues {
    /** Source of the partition's entries. */
    public interface Entries {
        /** Returns the next whole entries, or empty at the end. May block. */
        Optional<ByteBuffer> next() throws IOException;
    }

    private final SortedMap<String, SortedMap<PartitionId, GroupPartitionEntry>> groups =
            new TreeMap<>();
    private final Map<String, Integer> firstCounts = new HashMap<>();
    private final List<RestoredQueue> queues;

    private RestoredGroupsAndQueues(GroupLog.Content content, TopicId formerId) {
        GroupTable table = content.table();
        for (String groupId : table.groupIds()) {
            table.group(groupId)
                    .flatMap(group -> group.past().firstCount(formerId))
                    .ifPresent(count -> firstCounts.put(groupId, count));
            table.claims(groupId)
                    .forEach((partition, claim) -> {
                        if (partition.topicId().equals(formerId)) {
                            groups.computeIfAbsent(groupId, any -> new TreeMap<>())
                                    .put(partition, claim);
                        }
                    });
        }
        queues = RestoredQueue.in(content.queues().table(), formerId);
    }

    /** Replays the log, and keeps what is about the topic with this id. Blocks. */
    static RestoredGroupsAndQueues read(
            TopicPartition partition, Entries log, TopicId formerId, QueueCoordinator.Loader queues)
            throws IOException {
        GroupLog.Content content = new GroupLog.Content(GroupTable.EMPTY, 0, queues);
        for (Optional<ByteBuffer> next = log.next(); next.isPresent(); next = log.next()) {
            content = GroupLog.apply(content, next.get(), partition);
        }
        queues.complete();
        return new RestoredGroupsAndQueues(content, formerId);
    }

    public Set<String> groupIds() {
        return Set.copyOf(groups.keySet());
    }

    public Set<String> queueNames() {
        return queues.stream().map(RestoredQueue::name).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Gives all to their coordinator, under the topic's new id. Completes when they are committed,
     * with the names that are now used otherwise.
     */
    CompletableFuture<List<String>> restore(
            GroupCoordinator coordinator, String topic, TopicId topicId, boolean isEarlier) {
        List<String> taken = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
        // In portions, because a coordinator lets only so many events wait.
        for (List<String> some : Iterables.partition(groups.keySet(), 1_000)) {
            last =
                    last.thenCompose(earlier ->
                            CompletableFuture.allOf(
                                    some.stream()
                                            .map(id ->
                                                    restore(
                                                            coordinator,
                                                            id,
                                                            topicId,
                                                            isEarlier,
                                                            taken))
                                            .toArray(CompletableFuture<?>[]::new)));
        }
        for (RestoredQueue queue : queues) {
            last =
                    last.thenCompose(earlier ->
                                    coordinator
                                            .queues()
                                            .restore(queue, topic, topicId, coordinator::has))
                            .thenAccept(isRestored -> {
                                if (!isRestored) {
                                    taken.add(queue.name());
                                }
                            });
        }
        return last.thenApply(all -> taken);
    }

    private CompletableFuture<Void> restore(
            GroupCoordinator coordinator,
            String groupId,
            TopicId topicId,
            boolean isEarlier,
            List<String> taken) {
        SortedMap<PartitionId, GroupPartitionEntry> claims = new TreeMap<>();
        groups.get(groupId)
                .forEach((former, claim) ->
                        claims.put(new PartitionId(topicId, former.partition()), claim));
        return coordinator
                .ask(
                        new CoordinatorEvent.Restore(
                                groupId,
                                claims,
                                Optional.ofNullable(firstCounts.get(groupId))
                                        .map(count -> new PartitionId(topicId, count)),
                                isEarlier))
                .thenAccept(reply -> {
                    if (reply instanceof CoordinatorReply.Refused refused) {
                        if (refused.failure().error() != LogError.WRONG_GROUP_KIND) {
                            throw StatusTranslator.toException(refused.failure());
                        }
                        taken.add(groupId);
                    }
                });
    }
}
