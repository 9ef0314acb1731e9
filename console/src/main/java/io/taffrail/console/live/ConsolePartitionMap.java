// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.Admin;
import io.taffrail.client.admin.ClusterEvent;
import io.taffrail.client.admin.ClusterUpdate;
import io.taffrail.client.admin.ClusterWatch;
import io.taffrail.client.admin.PartitionDescription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the leaders and replicas of all partitions for the web console, up to date through a watch
 * of the cluster. The watch opens when a page first asks. Thread-safe.
 */
public final class ConsolePartitionMap {
    private static final long RETRY_NANOS = Duration.ofSeconds(2).toNanos();

    /** Topic with its partitions in order. */
    public record Topic(String name, List<PartitionDescription> partitions) {
        /**
         * Returns whether a partition lacks a leader, is being moved, or has a replica out of sync.
         */
        public boolean needsAttention() {
            return partitions.stream().anyMatch(ConsolePartitionMap::needsAttention);
        }
    }

    private final Admin admin;
    private final CompletableFuture<Void> firstAnswer = new CompletableFuture<>();
    private Map<String, Map<Integer, PartitionDescription>> shown = new TreeMap<>();
    private Map<String, Map<Integer, PartitionDescription>> updated =
            shown; // another while a state arrives
    private ClusterWatch watch; // null until a page asks
    private long openedNanos;

    ConsolePartitionMap(Admin admin) {
        this.admin = admin;
    }

    public static boolean needsAttention(PartitionDescription partition) {
        return partition.leaderId().isEmpty()
                || partition.isr().size() < partition.replicas().size()
                || !partition.removingBrokerIds().isEmpty();
    }

    /** Returns the topics by name. The first call waits a moment for them. */
    public List<Topic> topics() {
        open();
        firstAnswer.completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
        synchronized (this) {
            return shown.entrySet().stream()
                    .map(topic -> new Topic(topic.getKey(), List.copyOf(topic.getValue().values())))
                    .toList();
        }
    }

    private synchronized void open() {
        if (watch == null
                || (watch.ended().isDone() && System.nanoTime() - openedNanos > RETRY_NANOS)) {
            updated = new TreeMap<>();
            openedNanos = System.nanoTime();
            watch = admin.watchCluster(this::apply);
        }
    }

    private synchronized void apply(ClusterUpdate update) {
        if (update.restarted()) {
            updated = new TreeMap<>();
        }
        for (ClusterEvent event : update.events()) {
            if (event instanceof ClusterEvent.PartitionChanged changed) {
                updated.computeIfAbsent(changed.topic(), name -> new TreeMap<>())
                        .put(changed.partition().partition(), changed.partition());
            } else if (event instanceof ClusterEvent.TopicDeleted deleted) {
                updated.remove(deleted.topic().topic());
            }
        }
        if (update.initialComplete()) {
            shown = updated;
            firstAnswer.complete(null);
        }
    }
}
