// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.ClassicGroupView;
import io.taffrail.kafka.group.ConsumerGroup;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Holds the state of one Kafka group that this gateway coordinates: its members, its commits in
 * flight, and the lease by which the cluster lets this gateway commit for it. For the coordinator's
 * thread.
 */
final class HostedGroup {
    static final int PATIENCE_MS = 8_000;

    final String id;

    /** At most one of the two has members (N6). */
    final ClassicGroup classic = new ClassicGroup();

    final ConsumerGroup consumers = new ConsumerGroup();

    /**
     * Latest caller of each principal that a broker has admitted to the group. They renew the lease
     * in turn, so a revocation is noticed.
     */
    final Map<String, GatewayCaller> admitted = new LinkedHashMap<>();

    /** Completes when the broker has answered the request for the lease. Never fails. */
    final CompletableFuture<Void> asked = new CompletableFuture<>();

    /** Completes when the commits in flight are answered. Never fails. */
    CompletableFuture<?> commits = CompletableFuture.completedFuture(null);

    /** Completes when the cluster has stored the members as of {@link #storedRevision}. */
    CompletableFuture<?> stored = CompletableFuture.completedFuture(null);

    /** Store that has not begun, and so will have all changes until then. Null if there is none. */
    CompletableFuture<?> nextStore;

    /** Revision of {@link #consumers} whose store the cluster has confirmed. */
    long confirmedRevision;

    long storedRevision;
    long storedMs = Long.MIN_VALUE / 2;
    long lease; // 0 until it is granted
    long leaseEndMs;
    long renewalMs;
    boolean renewing;
    private long patienceEndMs = Long.MIN_VALUE;

    /** State of the members in the last report to the cluster. */
    ClassicGroup.State reported = ClassicGroup.State.EMPTY;

    HostedGroup(String id) {
        this.id = id;
    }

    KafkaGroupMembership members() {
        return consumers.isUnused() ? classic : consumers;
    }

    long revision() {
        return classic.revision() + consumers.revision();
    }

    int generation() {
        return Math.max(classic.generation(), consumers.epoch());
    }

    /** Lets a group without members count on from the generation of its former ones. */
    void continueAfter(int generation) {
        if (classic.isUnused() && consumers.isUnused()) {
            classic.continueAfter(generation);
            consumers.continueAfter(generation);
        }
    }

    /**
     * Continues with the members of a former holder, if their partitions fit into {@code
     * freeBytes}.
     */
    void restore(long nowMs, KafkaGroupMembership.View former, long freeBytes) {
        if (former instanceof ClassicGroupView view) {
            classic.restore(nowMs, view);
        } else if (former instanceof ConsumerGroupView view
                && view.members().stream()
                                .flatMap(member -> member.topics().stream())
                                .distinct()
                                .mapToLong(topic -> topic.partitions())
                                .sum()
                        <= freeBytes / ConsumerGroup.PARTITION_BYTES) {
            consumers.restore(nowMs, view);
        }
    }

    /** Adds a commit to those in flight. */
    void noteCommit(CompletableFuture<?> answered) {
        commits = CompletableFuture.allOf(commits, answered.handle((response, thrown) -> null));
    }

    /**
     * Returns whether commits wait for the renewal of a lease that has lapsed. They share one
     * deadline, because a member's heartbeats queue behind each of them.
     */
    boolean holdsBackCommits(long nowMs) {
        if (lease == 0 || nowMs < leaseEndMs) {
            return false;
        }
        if (patienceEndMs <= leaseEndMs) { // it belongs to an earlier lapse
            patienceEndMs = nowMs + PATIENCE_MS;
        }
        return nowMs < patienceEndMs;
    }

    /**
     * Returns the caller whose turn it is. Forgets principals without members, whose tokens expire,
     * unless there is no other.
     */
    GatewayCaller nextCaller() {
        Set<String> present =
                members().view().identities().stream()
                        .map(KafkaMemberIdentity::principal)
                        .collect(Collectors.toSet());
        if (admitted.keySet().stream().anyMatch(present::contains)) {
            admitted.keySet().retainAll(present);
        }
        GatewayCaller next = admitted.remove(admitted.keySet().iterator().next());
        admitted.put(next.principal(), next);
        return next;
    }
}
