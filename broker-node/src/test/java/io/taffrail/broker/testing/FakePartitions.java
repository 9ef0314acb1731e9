// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Partitions that a test defines. Queries for others get UNKNOWN_TOPIC. Thread-safe. */
public final class FakePartitions implements PartitionLocator {
    private final Map<String, CompletableFuture<PartitionLookup>> lookups =
            new ConcurrentHashMap<>();
    private final Map<TopicPartition, ReadableReplica> followers = new ConcurrentHashMap<>();
    private final List<PartitionQuery> queries = new CopyOnWriteArrayList<>();

    /** Adds the follower that this broker has of a partition. */
    public void putFollower(ReadableReplica follower) {
        followers.put(follower.partition(), follower);
    }

    @Override
    public Optional<ReadableReplica> servingFollower(TopicPartition partition, int leaderEpoch) {
        return Optional.ofNullable(followers.get(partition))
                .filter(each -> each.leaderEpoch() == leaderEpoch && each.ended().isEmpty());
    }

    public void put(String topic, int partition, PartitionLookup lookup) {
        lookups.put(topic + "-" + partition, CompletableFuture.completedFuture(lookup));
    }

    /** Adds a leader under the name of its partition. */
    public void put(PartitionLeader leader) {
        put(
                leader.partition().topic(),
                leader.partition().partition(),
                new PartitionLookup.Here(leader));
    }

    /** Adds a partition that is found only when the test completes the returned future. */
    public CompletableFuture<PartitionLookup> putPending(String topic, int partition) {
        CompletableFuture<PartitionLookup> pending = new CompletableFuture<>();
        lookups.put(topic + "-" + partition, pending);
        return pending;
    }

    /** Returns all queries, in order. */
    public List<PartitionQuery> queries() {
        return queries;
    }

    @Override
    public CompletableFuture<PartitionLookup> find(PartitionQuery query) {
        queries.add(query);
        CompletableFuture<PartitionLookup> lookup =
                lookups.get(query.topic() + "-" + query.partition());
        return lookup == null ? CompletableFuture.completedFuture(unknown(query)) : lookup.copy();
    }

    private static PartitionLookup unknown(PartitionQuery query) {
        return new PartitionLookup.Failed(
                LogFailure.of(
                        LogError.UNKNOWN_TOPIC,
                        "there is no " + query.topic() + "-" + query.partition()));
    }
}
