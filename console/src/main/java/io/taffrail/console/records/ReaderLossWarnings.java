// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static io.taffrail.console.records.LossAmounts.UNKNOWN;
import static io.taffrail.console.records.LossAmounts.among;
import static io.taffrail.console.records.LossAmounts.exactly;
import static io.taffrail.console.records.LossAmounts.upTo;

import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.QueueDescription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says in sentences what the queues and consumer groups of a topic would lose with its records. It
 * covers those that the caller may describe. A failed call becomes a sentence too, so that it needs
 * consent but prevents nothing: a trim must be able to free the full disk that has stopped the
 * coordinators. For any thread that may block.
 */
public final class ReaderLossWarnings {
    /** Most queues, and most groups, that are described and named. The others are counted. */
    static final int NAMED = 20;

    private static final Duration PATIENCE = Duration.ofSeconds(6);

    private final Admin admin;
    private final String topic;

    ReaderLossWarnings(Admin admin, String topic) {
        this.admin = admin;
        this.topic = topic;
    }

    /** Returns whether a queue has its jobs or its dead letters in a topic. */
    public static boolean uses(QueueDescription queue, String topic) {
        return queue.settings().topic().equals(topic) || queue.settings().deadTopic().equals(topic);
    }

    /**
     * Returns the readers that have not finished the deleted records.
     *
     * @param despiteQueues the part of {@code deleted} that unfinished jobs do not hold back
     */
    List<String> ofRecords(
            Collection<PartitionOffsetRange> deleted,
            Collection<PartitionOffsetRange> despiteQueues) {
        Map<PartitionRef, PartitionOffsetRange> ofQueues = byPartition(despiteQueues);
        Map<PartitionRef, PartitionOffsetRange> ofGroups = byPartition(deleted);
        return await(
                ofQueues.isEmpty()
                        ? CompletableFuture.completedFuture(List.of())
                        : queues(queue -> QueueLossWarnings.ofRecords(queue, ofQueues)),
                ofGroups.isEmpty()
                        ? CompletableFuture.completedFuture(List.of())
                        : groups(group ->
                                admin.describeGroup(group.group().groupId())
                                        .thenApply(found -> unread(found, ofGroups))));
    }

    /** Returns all readers, because they lose the topic even if they have finished its records. */
    List<String> ofTopic(Collection<PartitionOffsetRange> all) {
        Map<PartitionRef, PartitionOffsetRange> deleted = byPartition(all);
        return await(
                queues(queue ->
                        QueueLossWarnings.ofRecords(queue, deleted)
                                .or(() -> Optional.of(withoutTopic(queue)))),
                groups(group ->
                        CompletableFuture.completedFuture(Optional.of(withoutTopic(group)))));
    }

    /** Returns the queues, for a setting that deletes records without waiting for them. */
    List<String> ofFutureJobs() {
        return await(
                queues(queue ->
                        Optional.of(
                                "queue '%s' could lose later jobs before they run"
                                        .formatted(queue.queue()))),
                CompletableFuture.completedFuture(List.of()));
    }

    /**
     * Returns the queues whose dead letters, which are copies of records, lack a setting's value.
     */
    List<String> ofLettersThatDiffer(String setting, String value) {
        Function<QueueDescription, CompletableFuture<Optional<String>>> ofLetters =
                queue ->
                        admin.describeTopic(queue.settings().deadTopic(), false)
                                .thenApply(dead ->
                                        dead.configs().stream()
                                                .filter(each ->
                                                        each.name().equals(setting)
                                                                && !each.value().equals(value))
                                                .findAny()
                                                .map(each ->
                                                        "queue '%s' would go on copying failed jobs to '%s', which has %s=%s. Alter that topic first"
                                                                .formatted(
                                                                        queue.queue(),
                                                                        dead.topic(),
                                                                        setting,
                                                                        each.value())));
        return await(
                admin.listQueues()
                        .thenCompose(all ->
                                name(
                                        all.stream()
                                                .filter(queue ->
                                                        queue.settings().topic().equals(topic))
                                                .toList(),
                                        "queue",
                                        ofLetters)),
                CompletableFuture.completedFuture(List.of()));
    }

    private String withoutTopic(QueueDescription queue) {
        return "queue '%s' would lose its %s"
                .formatted(
                        queue.queue(),
                        queue.settings().topic().equals(topic) ? "topic" : "dead-letter topic");
    }

    private static String withoutTopic(GroupLag group) {
        long unread = group.unknownPartitionCount() > 0 ? UNKNOWN : group.lagRecords();
        return "group '%s' would lose its offsets%s"
                .formatted(
                        group.group().groupId(),
                        unread == 0 ? "" : " and " + upTo(unread, "unread record"));
    }

    private static Optional<String> unread(
            GroupDescription group, Map<PartitionRef, PartitionOffsetRange> deleted) {
        long unread = 0;
        for (GroupProgress each : group.partitions()) {
            long ahead = among(deleted, each.partition(), each.offset(), UNKNOWN);
            unread = LossAmounts.sum(unread, Math.min(ahead, each.lagRecords().orElse(UNKNOWN)));
        }
        return unread == 0
                ? Optional.empty()
                : Optional.of(
                        "group '%s' would miss %s"
                                .formatted(group.group().groupId(), upTo(unread, "unread record")));
    }

    private static Map<PartitionRef, PartitionOffsetRange> byPartition(
            Collection<PartitionOffsetRange> ranges) {
        return ranges.stream()
                .filter(range -> range.size() > 0)
                .collect(Collectors.toMap(PartitionOffsetRange::partition, range -> range));
    }

    private CompletableFuture<List<String>> queues(
            Function<QueueDescription, Optional<String>> loss) {
        return admin.listQueues()
                .thenCompose(all ->
                        name(
                                all.stream().filter(queue -> uses(queue, topic)).toList(),
                                "queue",
                                queue -> admin.describeQueue(queue.queue()).thenApply(loss)));
    }

    /** Takes the groups with the largest lag first, because they lose most. */
    private CompletableFuture<List<String>> groups(
            Function<GroupLag, CompletableFuture<Optional<String>>> loss) {
        Comparator<GroupLag> order = Comparator.comparingLong(GroupLag::lagRecords).reversed();
        return admin.listGroupLags("", topic)
                .thenCompose(all -> name(all.stream().sorted(order).toList(), "group", loss));
    }

    static <T> CompletableFuture<List<String>> name(
            List<T> readers, String kind, Function<T, CompletableFuture<Optional<String>>> loss) {
        List<CompletableFuture<Optional<String>>> named =
                readers.stream().limit(NAMED).map(loss).toList();
        int others = readers.size() - named.size();
        List<String> rest =
                others == 0
                        ? List.of()
                        : List.of(exactly(others, "more " + kind) + " may lose records too");
        return CompletableFuture.allOf(named.toArray(CompletableFuture<?>[]::new))
                .thenApply(done ->
                        Stream.concat(
                                        named.stream().flatMap(each -> each.join().stream()),
                                        rest.stream())
                                .toList());
    }

    private List<String> await(
            CompletableFuture<List<String>> queues, CompletableFuture<List<String>> groups) {
        // Both limits start now, so that the two waits do not add up.
        CompletableFuture<List<String>> ofQueues = limited(queues, "queues");
        CompletableFuture<List<String>> ofGroups = limited(groups, "groups");
        List<String> losses = new ArrayList<>(answer(ofQueues, "queues"));
        losses.addAll(answer(ofGroups, "groups"));
        return losses;
    }

    private CompletableFuture<List<String>> limited(
            CompletableFuture<List<String>> losses, String kind) {
        return losses.completeOnTimeout(
                unknown(kind, "no answer within " + PATIENCE.toSeconds() + " s"),
                PATIENCE.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    private List<String> answer(CompletableFuture<List<String>> losses, String kind) {
        try {
            return TaffrailClient.await(losses);
        } catch (TaffrailException e) {
            return unknown(kind, e.getMessage());
        }
    }

    private List<String> unknown(String kind, String cause) {
        return List.of("it is unknown which %s use topic '%s': %s".formatted(kind, topic, cause));
    }
}
