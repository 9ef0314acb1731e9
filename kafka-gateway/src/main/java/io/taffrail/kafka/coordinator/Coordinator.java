// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.LeasedMember;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.GroupView;
import io.taffrail.kafka.group.Identity;
import io.taffrail.kafka.group.JoinAnswer;
import io.taffrail.kafka.group.SyncAnswer;
import io.taffrail.kafka.group.Terms;
import io.taffrail.kafka.group.Verdict;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinator of the groups whose members join at this gateway. It holds the cluster's lease of
 * each group while that has members, so two gateways never both commit for it. Members are in
 * memory only: after a failure they join again. Thread-safe; all state belongs to one thread, which
 * also completes the futures.
 */
public final class Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);
    private static final int TICK_MS = 100;
    private static final int RETRY_MS = 250;
    private static final int RENEWALS_IN_A_LEASE = 4;

    /** Short, so that another broker can be tried before the lease ends. */
    private static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(2);

    /** Result of a commit: the broker's answer, unless the group has refused it. */
    public record Committed(Verdict verdict, List<com.google.rpc.Status> results) {}

    private final String holder;
    private final long maxBytes;
    private final Function<GroupView, List<LeasedMember>> report;
    private final ScheduledExecutorService thread;
    private final Map<String, HostedGroup> groups = new HashMap<>();

    /** Memory of all groups at the last tick, plus what has arrived since. */
    private long bytes;

    private volatile double use;

    /**
     * Creates a coordinator that has not started.
     *
     * @param holder address of this gateway
     * @param report describes the members of a group for the cluster's tools
     */
    public Coordinator(
            String holder,
            long maxBytes,
            Function<GroupView, List<LeasedMember>> report,
            ScheduledExecutorService thread) {
        this.holder = holder;
        this.maxBytes = maxBytes;
        this.report = report;
        this.thread = thread;
    }

    public void start() {
        var unused =
                thread.scheduleWithFixedDelay(this::tick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    /** Returns the used part of the memory for groups, as of the last tick. */
    public double use() {
        return use;
    }

    private <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> step) {
        return CompletableFuture.completedFuture(step).thenComposeAsync(Supplier::get, thread);
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    public CompletableFuture<JoinAnswer> join(
            Caller caller, String groupId, Identity sender, Terms terms) {
        return run(
                () -> {
                    requireRoom(
                            terms.bytes()
                                    + groupId.length()
                                    + sender.instanceId().orElse("").length());
                    return admitAndJoin(caller.on(thread), groupId, sender, terms);
                });
    }

    private void requireRoom(long more) {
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
     * Joins once the group has a lease, and a broker has accepted the caller's principal for it.
     */
    private CompletableFuture<JoinAnswer> admitAndJoin(
            Caller caller, String groupId, Identity sender, Terms terms) {
        HostedGroup group = groups.get(groupId);
        if (group != null && group.lease == 0) {
            return group.asked.thenComposeAsync(
                    done -> admitAndJoin(caller, groupId, sender, terms), thread);
        }
        if (group != null && group.admitted.containsKey(caller.principal())) {
            return joinAdmitted(group, caller, sender, terms);
        }
        HostedGroup hosted = groups.computeIfAbsent(groupId, HostedGroup::new);
        return lease(hosted, caller)
                .whenComplete(
                        (done, thrown) -> {
                            if (hosted.lease == 0) {
                                groups.remove(groupId, hosted);
                            }
                            hosted.asked.complete(null);
                        })
                .thenCompose(done -> joinAdmitted(hosted, caller, sender, terms));
    }

    private CompletableFuture<JoinAnswer> joinAdmitted(
            HostedGroup group, Caller caller, Identity sender, Terms terms) {
        CompletableFuture<JoinAnswer> answer = new CompletableFuture<>();
        if (groups.get(group.id) != group) {
            answer.complete(JoinAnswer.refusal(Verdict.NOT_COORDINATOR, sender.memberId()));
        } else {
            group.admitted.put(caller.principal(), caller);
            group.members.join(nowMs(), sender, terms, newId(terms), answer::complete);
        }
        return answer;
    }

    /** Returns an id that begins with the client's label, as Kafka's do. */
    private static String newId(Terms terms) {
        return terms.clientId()
                        .substring(0, Math.min(100, terms.clientId().length()))
                        .replaceAll("[^!-}]", "_")
                + "-"
                + UUID.randomUUID();
    }

    /**
     * Returns the members of a group, and notes the caller, whose token may be newer. A group that
     * is not here has none.
     */
    private ClassicGroup membersOf(String groupId, Caller caller) {
        HostedGroup group = groups.get(groupId);
        if (group == null) {
            return new ClassicGroup();
        }
        group.admitted.replace(caller.principal(), caller.on(thread));
        return group.members;
    }

    public CompletableFuture<SyncAnswer> sync(
            Caller caller,
            String groupId,
            Identity sender,
            int generation,
            Map<String, ByteString> assignments) {
        return run(
                () -> {
                    requireRoom(assignments.values().stream().mapToLong(ByteString::size).sum());
                    CompletableFuture<SyncAnswer> answer = new CompletableFuture<>();
                    membersOf(groupId, caller)
                            .sync(nowMs(), sender, generation, assignments, answer::complete);
                    return answer;
                });
    }

    public CompletableFuture<Verdict> heartbeat(
            Caller caller, String groupId, Identity sender, int generation) {
        return CompletableFuture.supplyAsync(
                () -> membersOf(groupId, caller).heartbeat(nowMs(), sender, generation), thread);
    }

    /**
     * Removes members. After the last one, the lease is returned before the answer, so the client
     * can delete or reset the group at once.
     */
    public CompletableFuture<List<Verdict>> leave(
            Caller caller, String groupId, List<Identity> senders) {
        return run(
                () -> {
                    ClassicGroup members = membersOf(groupId, caller);
                    List<Verdict> verdicts =
                            senders.stream().map(sender -> members.leave(nowMs(), sender)).toList();
                    HostedGroup group = groups.get(groupId);
                    return group != null && group.lease != 0 && members.isUnused()
                            ? release(group).thenApply(done -> verdicts)
                            : CompletableFuture.completedFuture(verdicts);
                });
    }

    public CompletableFuture<Committed> commit(
            Caller caller,
            String groupId,
            Identity sender,
            int generation,
            List<GroupPosition> positions) {
        return run(
                () -> {
                    Verdict verdict =
                            membersOf(groupId, caller).mayCommit(nowMs(), sender, generation);
                    if (verdict != Verdict.NONE || positions.isEmpty()) {
                        return CompletableFuture.completedFuture(new Committed(verdict, List.of()));
                    }
                    HostedGroup group = groups.get(groupId);
                    CommitRequest request =
                            CommitRequest.newBuilder()
                                    .setGroupId(groupId)
                                    .setLease(group == null ? 0 : group.lease)
                                    .setAllowRewind(true)
                                    .addAllPositions(positions)
                                    .build();
                    CompletableFuture<CommitResponse> answered =
                            caller.on(thread).call(GroupServiceGrpc.getCommitMethod(), request);
                    if (group != null) {
                        group.commits =
                                CompletableFuture.allOf(
                                        group.commits, answered.handle((response, thrown) -> null));
                    }
                    return answered.thenApply(
                            response -> new Committed(Verdict.NONE, response.getResultsList()));
                });
    }

    /**
     * Completes when the commits that a group has accepted so far are answered. The next owner of a
     * partition must not read its position earlier.
     */
    public CompletableFuture<Void> afterCommits(String groupId) {
        return run(
                () ->
                        groups.containsKey(groupId)
                                ? CompletableFuture.allOf(groups.get(groupId).commits)
                                : CompletableFuture.completedFuture(null));
    }

    /** Returns the state of a group, if this gateway coordinates it. */
    public CompletableFuture<Optional<GroupView>> describe(String groupId) {
        return CompletableFuture.supplyAsync(
                () -> Optional.ofNullable(groups.get(groupId)).map(group -> group.members.view()),
                thread);
    }

    private void tick() {
        bytes = 0;
        for (HostedGroup group : List.copyOf(groups.values())) {
            try {
                bytes += group.members.bytes();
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
    }

    private void tick(HostedGroup group, long nowMs) {
        group.members.tick(nowMs);
        if (nowMs >= group.leaseEndMs) {
            LOG.warn(
                    "the lease of group {} could not be renewed in time; its members will join again",
                    PlainText.line(group.id));
            dissolve(group);
        } else if (group.members.isUnused()) {
            var unused = release(group);
        } else if (!group.renewing
                && (nowMs >= group.renewalMs || group.members.state() != group.reported)) {
            renew(group);
        }
    }

    private void renew(HostedGroup group) {
        Caller caller = group.nextCaller();
        group.renewing = true;
        group.renewalMs = nowMs() + RETRY_MS;
        var unused =
                lease(group, caller)
                        .whenComplete(
                                (done, thrown) -> {
                                    group.renewing = false;
                                    if (thrown != null) {
                                        renewalFailed(group, caller, Failures.of(thrown));
                                    }
                                });
    }

    private void renewalFailed(HostedGroup group, Caller caller, LogFailure failure) {
        switch (failure.error()) {
            case GRANT_LOST, MEMBER_EXISTS, WRONG_GROUP_KIND -> dissolve(group);
            case ACCESS_DENIED -> {
                group.members.dismiss(nowMs(), caller.principal());
                group.admitted.remove(caller.principal());
                if (group.admitted.isEmpty()) {
                    dissolve(group);
                }
            }
            default -> {} // tried again until the lease ends
        }
    }

    /** Takes or renews the lease, and reports the members. */
    private CompletableFuture<Void> lease(HostedGroup group, Caller caller) {
        long askedMs = nowMs();
        GroupView view = group.members.view();
        group.reported = view.state();
        LeaseGroupRequest request =
                requestFor(group)
                        .setProtocol(view.protocolType())
                        .addAllMembers(report.apply(view))
                        .setRebalancing(view.state() != ClassicGroup.State.STABLE)
                        .build();
        return caller.call(GroupServiceGrpc.getLeaseGroupMethod(), request, RENEWAL_TIMEOUT)
                .thenAccept(
                        granted -> {
                            group.lease = granted.getLease();
                            group.leaseEndMs = askedMs + granted.getTimeoutMs();
                            group.renewalMs =
                                    askedMs + granted.getTimeoutMs() / RENEWALS_IN_A_LEASE;
                        });
    }

    private LeaseGroupRequest.Builder requestFor(HostedGroup group) {
        return LeaseGroupRequest.newBuilder()
                .setGroupId(group.id)
                .setHolder(holder)
                .setLease(group.lease);
    }

    private void dissolve(HostedGroup group) {
        groups.remove(group.id, group);
        group.members.dissolve();
    }

    /**
     * Returns the lease after the last commit. Never fails, because a lease also ends by itself.
     */
    private CompletableFuture<Void> release(HostedGroup group) {
        dissolve(group);
        return group.commits
                .thenCompose(
                        done ->
                                group.nextCaller()
                                        .call(
                                                GroupServiceGrpc.getLeaseGroupMethod(),
                                                requestFor(group).setRelease(true).build(),
                                                RENEWAL_TIMEOUT))
                .handle((response, thrown) -> null);
    }

    /** Returns all leases, so that another gateway can take the groups at once. */
    public CompletableFuture<Void> releaseAll() {
        return run(
                () ->
                        CompletableFuture.allOf(
                                List.copyOf(groups.values()).stream()
                                        .filter(group -> group.lease != 0)
                                        .map(this::release)
                                        .toArray(CompletableFuture<?>[]::new)));
    }
}
