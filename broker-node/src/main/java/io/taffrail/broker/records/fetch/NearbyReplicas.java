// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Isolation;
import io.taffrail.broker.replication.decide.ServingFollowers;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds a follower that is nearer than the leader and can serve a reader: the one on this broker,
 * or one in its rack (P29). It remembers which followers hang or did not answer, and avoids them
 * for a while. Thread-safe.
 */
final class NearbyReplicas {
    /** Time that a reader waits for the disk of this broker's follower. */
    static final long DISK_PATIENCE_NANOS = Duration.ofMillis(1_500).toNanos();

    private static final Duration AVOIDED_FOR = Duration.ofSeconds(30);

    /** Other broker in this broker's rack. */
    record Neighbour(int brokerId, HostPort address) {}

    private final FetchEnvironment environment;
    private final Map<Integer, Long> silentNanos = new ConcurrentHashMap<>(); // by broker id
    private final Set<LogQueues> stalled = ConcurrentHashMap.newKeySet();

    NearbyReplicas(FetchEnvironment environment) {
        this.environment = environment;
    }

    /**
     * Returns the log of this broker's follower, if that serves readers in this epoch now. No
     * client may get its errors or the results of its look-ups (P28).
     */
    Optional<ReadableLog> own(TopicPartition partition, int leaderEpoch, Isolation isolation) {
        return LocalLog.ofFollower(environment.partitions(), partition, leaderEpoch, isolation)
                .filter(log -> !stalled.contains(log.queues()));
    }

    /** Keeps new readers away from this broker's follower until a read that hangs has returned. */
    void avoidUntil(ReadableLog own, CompletableFuture<Void> returned) {
        stalled.add(own.queues());
        var _ = returned.thenRun(() -> stalled.remove(own.queues()));
    }

    /**
     * Returns a broker in this rack with an in-sync follower, unless the leader is in this rack.
     */
    Optional<Neighbour> inRack(TopicPartition partition) {
        MetadataImage image = environment.cluster().image();
        String rack = image.broker(environment.brokerId()).flatMap(BrokerEntry::rack).orElse("");
        return image.partition(partition.topicId(), partition.partition())
                .flatMap(entry -> ServingFollowers.inRack(rack, entry, image, this::isUsable))
                .flatMap(broker ->
                        broker.apiAddress()
                                .map(address -> new Neighbour(broker.brokerId(), address)));
    }

    private boolean isUsable(int brokerId) {
        Long since = silentNanos.get(brokerId);
        return brokerId != environment.brokerId()
                && (since == null
                        || environment.clock().nanoTime() - since > AVOIDED_FOR.toNanos());
    }

    /** Keeps readers away from a broker for a while, because it did not answer. */
    void avoid(Neighbour silent) {
        silentNanos.put(silent.brokerId(), environment.clock().nanoTime());
    }
}
