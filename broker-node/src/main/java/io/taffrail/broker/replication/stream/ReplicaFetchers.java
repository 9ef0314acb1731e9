// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.replication.api.ReplicaStreams;
import io.taffrail.broker.replication.api.ReplicationTarget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Assigns each follower replica of this broker to a {@code ReplicaFetcher}, and finds the leaders
 * that have been silent for too long. Each leader has one fetcher for in-sync replicas and one for
 * those that catch up. Thread-safe, and never blocks.
 */
public final class ReplicaFetchers implements ReplicaStreams, AutoCloseable {
    private record Key(int leaderId, ReplicationTrafficClass traffic) {}

    private final FetcherEnvironment environment;
    private final FetcherLimits limits;
    private final Map<Key, ReplicaFetcher> fetchers =
            new TreeMap<>(Comparator.comparingInt(Key::leaderId).thenComparing(Key::traffic));
    private boolean closed;

    public ReplicaFetchers(FetcherEnvironment environment, FetcherLimits limits) {
        this.environment = environment;
        this.limits = limits;
    }

    @Override
    public synchronized void follow(ReplicationTarget target) {
        if (!closed) {
            fetchers.computeIfAbsent(
                            new Key(target.leaderId(), ReplicationTrafficClass.of(target)),
                            key ->
                                    new ReplicaFetcher(
                                            environment,
                                            limits,
                                            this,
                                            key.leaderId(),
                                            key.traffic()))
                    .follow(target);
        }
    }

    /** Returns the leaders of followed replicas that have been silent for too long (P9). */
    public Set<Integer> unreachableLeaders() {
        Set<Integer> unreachable = new TreeSet<>();
        Set<Integer> heard = new TreeSet<>();
        for (ReplicaFetcher fetcher : all()) {
            if (fetcher.isFollowing()) {
                (fetcher.isUnreachable() ? unreachable : heard).add(fetcher.leaderId());
            }
        }
        unreachable.removeAll(heard);
        return unreachable;
    }

    private synchronized List<ReplicaFetcher> all() {
        return new ArrayList<>(fetchers.values());
    }

    /** Ends all streams and refuses new replicas. Later calls have no effect. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        all().forEach(ReplicaFetcher::close);
    }
}
