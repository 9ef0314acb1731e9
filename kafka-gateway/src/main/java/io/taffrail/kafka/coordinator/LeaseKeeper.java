// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.v1.GroupSummary;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the Kafka groups that this gateway coordinates, and takes, renews and releases their leases
 * at the cluster. It keeps a group's lease while that has members, so two gateways never both
 * commit for it. The cluster stores the members with the lease, so they outlast a gateway. For the
 * coordinator's thread, except for the getters of memory use and of the numbers of groups and
 * members.
 */
final class LeaseKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseKeeper.class);
    private static final int TICK_MS = 100;
    private static final int RETRY_MS = 250;

    private final GatewayLeaseCalls leases;
    private final long maxBytes;
    private final ScheduledExecutorService thread;
    private final Map<String, HostedGroup> groups = new HashMap<>();

    /**
     * Releases in flight. A new lease waits for them, or it would inherit members that have left.
     */
    private final Map<String, CompletableFuture<Void>> releases = new HashMap<>();

    /** Memory of all groups at the last tick, plus what has arrived since. */
    private long bytes;

    private boolean stopped;
    private volatile double use;
    private volatile int groupCount;
    private volatile int memberCount;

    LeaseKeeper(GatewayLeaseCalls leases, long maxBytes, ScheduledExecutorService thread) {
        this.leases = leases;
        this.maxBytes = maxBytes;
        this.thread = thread;
    }

    void start() {
        var _ = thread.scheduleWithFixedDelay(this::tick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    double use() {
        return use;
    }

    int groupCount() {
        return groupCount;
    }

    int memberCount() {
        return memberCount;
    }

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Returns a group that is here, also while its lease is still being asked for. */
    Optional<HostedGroup> find(String groupId) {
        return Optional.ofNullable(groups.get(groupId));
    }

    void requireRoom(long more) {
        if (bytes + more > maxBytes) {
            throw new CompletionException(
                    new RefusedException(
                            LogFailure.of(
                                    LogError.OVERLOADED,
                                    "the gateway has no room for more members")));
        }
        bytes += more;
    }

    /**
     * Completes with a group once it has a lease, and a broker has accepted the caller's principal
     * for it. Completes with empty if this gateway has given the group up.
     */
    CompletableFuture<Optional<HostedGroup>> admit(GatewayCaller caller, String groupId) {
        HostedGroup group = groups.get(groupId);
        if (stopped) {
            return completedFuture(Optional.empty());
        }
        if (group != null && group.lease == 0) {
            return group.asked.thenComposeAsync(done -> admit(caller, groupId), thread);
        }
        if (group != null
                && group.admitted.containsKey(caller.principal())
                && nowMs() < group.leaseEndMs) {
            group.admitted.put(caller.principal(), caller);
            return completedFuture(Optional.of(group));
        }
        HostedGroup hosted = groups.computeIfAbsent(groupId, HostedGroup::new);
        return take(hosted, caller).thenApply(done -> find(groupId).filter(hosted::equals));
    }

    /** Takes or renews the lease in a caller's name, which admits its principal. */
    private CompletableFuture<Void> take(HostedGroup group, GatewayCaller caller) {
        return releases.getOrDefault(group.id, completedFuture(null))
                .thenCompose(released -> leases.take(group, caller, nowMs()))
                .thenAccept(former -> {
                    group.admitted.put(caller.principal(), caller);
                    former.filter(any -> bytes < maxBytes)
                            .ifPresent(view -> {
                                group.restore(nowMs(), view, maxBytes - bytes);
                                bytes += group.members().bytes();
                            });
                })
                .whenComplete((done, thrown) -> {
                    if (group.lease == 0) {
                        groups.remove(group.id, group);
                    }
                    group.asked.complete(null);
                });
    }

    /**
     * Completes with NONE if this gateway may answer for a group's members. Takes a group that
     * another one has left, or that this one had before a crash.
     */
    CompletableFuture<KafkaGroupError> locate(GatewayCaller caller, String groupId) {
        HostedGroup group = groups.get(groupId);
        if (stopped) {
            return completedFuture(KafkaGroupError.NOT_COORDINATOR);
        }
        if (group == null) {
            return GatewayGroupQueries.summary(caller, groupId)
                    .thenCompose(stored ->
                            GatewayAccessCalls.has(
                                            caller, Permission.onGroup(Operation.READ, groupId))
                                    .thenCompose(mayRead ->
                                            mayRead
                                                    ? locate(caller, groupId, stored)
                                                    : completedFuture(
                                                            KafkaGroupError
                                                                    .GROUP_AUTHORIZATION_FAILED)))
                    .exceptionally(thrown -> verdictOf(GatewayCallFailures.of(thrown)));
        }
        if (group.lease == 0) {
            return group.asked.thenComposeAsync(done -> locate(caller, groupId), thread);
        }
        // The members are kept, because a cluster that restarts keeps the lease too.
        return completedFuture(
                nowMs() < group.leaseEndMs
                        ? KafkaGroupError.NONE
                        : KafkaGroupError.COORDINATOR_NOT_AVAILABLE);
    }

    private CompletableFuture<KafkaGroupError> locate(
            GatewayCaller caller, String groupId, GroupSummary stored) {
        if (stopped || groups.containsKey(groupId)) {
            return locate(caller, groupId);
        }
        if (stored.getLeaseHandedOver() || stored.getLeaseHolder().equals(leases.holder())) {
            return take(groups.computeIfAbsent(groupId, HostedGroup::new), caller)
                    .thenCompose(done -> locate(caller, groupId));
        }
        return completedFuture(
                stored.getLeaseHolder().isEmpty()
                        ? KafkaGroupError.NONE
                        : KafkaGroupError.NOT_COORDINATOR);
    }

    private static KafkaGroupError verdictOf(LogFailure failure) {
        return switch (failure.error()) {
            case ACCESS_DENIED -> KafkaGroupError.GROUP_AUTHORIZATION_FAILED;
            case INVALID_ARGUMENT -> KafkaGroupError.INVALID_GROUP_ID;
            case MEMBER_EXISTS -> KafkaGroupError.NOT_COORDINATOR;
            default -> KafkaGroupError.COORDINATOR_NOT_AVAILABLE;
        };
    }

    /**
     * Completes once a lapsed lease is renewed or lost, as after a pause of this process. Clients
     * retry a refused commit only briefly, and then give the error to the application.
     */
    CompletableFuture<Void> awaitRenewal(String groupId) {
        HostedGroup group = groups.get(groupId);
        if (stopped || group == null || !group.holdsBackCommits(nowMs())) {
            return completedFuture(null);
        }
        return completedFuture(groupId)
                .thenComposeAsync(
                        this::awaitRenewal,
                        CompletableFuture.delayedExecutor(TICK_MS, TimeUnit.MILLISECONDS, thread));
    }

    /** Completes when the next holder would get the present assignments, also after a crash. */
    CompletableFuture<?> storeMembers(HostedGroup group, GatewayCaller caller) {
        return leases.store(group, caller);
    }

    private void tick() {
        bytes = 0;
        for (HostedGroup group : List.copyOf(groups.values())) {
            try {
                bytes += group.members().bytes();
                if (group.lease != 0) {
                    tick(group, nowMs());
                }
            } catch (RuntimeException e) { // would end the timer of all groups
                LOG.error(
                        "group {} has failed; its members will join again",
                        PlainText.line(group.id),
                        e);
                dissolve(group);
            }
        }
        use = (double) bytes / maxBytes;
        groupCount = groups.size();
        memberCount = groups.values().stream().mapToInt(group -> group.members().size()).sum();
    }

    private void tick(HostedGroup group, long nowMs) {
        int sizeBefore = group.members().size();
        group.members().tick(nowMs);
        if (nowMs >= group.leaseEndMs && group.members().size() < sizeBefore) {
            // Their heartbeats were refused, so they continue from the stored state.
            dissolve(group);
        } else if (group.members().isUnused()) {
            var _ = release(group);
        } else if (!group.renewing
                && (nowMs >= group.renewalMs || group.members().state() != group.reported)) {
            renew(group);
        }
    }

    private void renew(HostedGroup group) {
        GatewayCaller caller = group.nextCaller();
        group.renewing = true;
        group.renewalMs = nowMs() + RETRY_MS;
        var _ =
                leases.renew(group, caller, nowMs())
                        .whenComplete((done, thrown) -> {
                            group.renewing = false;
                            if (thrown != null) {
                                renewalFailed(group, caller, GatewayCallFailures.of(thrown));
                            }
                        });
    }

    private void renewalFailed(HostedGroup group, GatewayCaller caller, LogFailure failure) {
        switch (failure.error()) {
            case GRANT_LOST, MEMBER_EXISTS, WRONG_GROUP_KIND -> {
                if (groups.get(group.id) == group) {
                    LOG.warn(
                            "the lease of group {} could not be renewed in time; its members will look for their coordinator again",
                            PlainText.line(group.id));
                }
                dissolve(group);
            }
            case ACCESS_DENIED -> {
                group.members().dismiss(nowMs(), caller.principal());
                group.admitted.remove(caller.principal());
                if (group.admitted.isEmpty()) {
                    dissolve(group);
                }
            }
            default -> {} // tried again until a session has ended
        }
    }

    private void dissolve(HostedGroup group) {
        groups.remove(group.id, group);
        group.classic.dissolve();
    }

    /** Returns the lease of a group that has no members left. Completes when that is answered. */
    CompletableFuture<Void> releaseIfUnused(String groupId) {
        HostedGroup group = groups.get(groupId);
        return group != null && group.lease != 0 && group.members().isUnused()
                ? release(group)
                : completedFuture(null);
    }

    private CompletableFuture<Void> release(HostedGroup group) {
        dissolve(group);
        CompletableFuture<Void> released = leases.release(group);
        releases.put(group.id, released);
        return released.thenRun(() -> releases.remove(group.id, released));
    }

    /** Leaves all groups to other gateways, and takes no more. */
    CompletableFuture<Void> handOver() {
        stopped = true;
        return CompletableFuture.allOf(
                List.copyOf(groups.values()).stream()
                        .map(this::handOver)
                        .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> handOver(HostedGroup group) {
        return group.asked.thenCompose(
                done -> group.lease == 0 ? completedFuture(null) : release(group));
    }
}
