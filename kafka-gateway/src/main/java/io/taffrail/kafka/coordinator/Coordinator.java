// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.DeleteGroupOffsetsRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.LeasedMember;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Groups;
import io.taffrail.kafka.group.ChosenProtocol;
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
import java.util.Collections;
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
 * each group while that has members, so two gateways never both commit for it. The members are
 * stored with the lease, so they outlast a gateway. Thread-safe; all state belongs to one thread,
 * which also completes the futures.
 */
public final class Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);
    private static final int TICK_MS = 100;
    private static final int RETRY_MS = 250;

    /** Result of a commit: the broker's answer, unless the group has refused it. */
    public record Committed(Verdict verdict, List<com.google.rpc.Status> results) {}

    private final Leases leases;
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
        this.leases = new Leases(holder, report);
        this.maxBytes = maxBytes;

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

    public int groupCount() {
        return groupCount;
    }

    public int memberCount() {
        return memberCount;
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
        if (stopped) {
            return completedFuture(JoinAnswer.refusal(Verdict.NOT_COORDINATOR, sender.memberId()));
        }
        if (group != null && group.lease == 0) {
            return group.asked.thenComposeAsync(
                    done -> admitAndJoin(caller, groupId, sender, terms), thread);
        }
        if (group != null
                && group.admitted.containsKey(caller.principal())
                && nowMs() < group.leaseEndMs) {
            return joinAdmitted(group, caller, sender, terms);
        }
        HostedGroup hosted = groups.computeIfAbsent(groupId, HostedGroup::new);
        return take(hosted, caller)
                .thenCompose(done -> joinAdmitted(hosted, caller, sender, terms));
    }

    /** Takes or renews the lease in a caller's name, which admits its principal. */
    private CompletableFuture<Void> take(HostedGroup group, Caller caller) {
        return releases.getOrDefault(group.id, completedFuture(null))
                .thenCompose(released -> leases.take(group, caller, nowMs()))
                .thenAccept(
                        former -> {
                            group.admitted.put(caller.principal(), caller);
                            former.filter(any -> bytes < maxBytes)
                                    .ifPresent(
                                            view -> {
                                                group.members.restore(nowMs(), view);
                                                bytes += group.members.bytes();
                                            });
                        })
                .whenComplete(
                        (done, thrown) -> {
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
    private CompletableFuture<Verdict> locate(Caller caller, String groupId) {
        HostedGroup group = groups.get(groupId);
        if (stopped) {
            return completedFuture(Verdict.NOT_COORDINATOR);
        }
        if (group == null) {
            return Groups.describe(caller, groupId)
                    .thenCompose(
                            found ->
                                    locate(
                                            caller,
                                            groupId,
                                            found.orElse(DescribeGroupResponse.getDefaultInstance())
                                                    .getGroup()))
                    .exceptionally(thrown -> verdictOf(Failures.of(thrown)));
        }
        if (group.lease == 0) {
            return group.asked.thenComposeAsync(done -> locate(caller, groupId), thread);
        }
        // The members are kept, because a cluster that restarts keeps the lease too.
        return completedFuture(
                nowMs() < group.leaseEndMs ? Verdict.NONE : Verdict.COORDINATOR_NOT_AVAILABLE);
    }

    private CompletableFuture<Verdict> locate(Caller caller, String groupId, GroupSummary stored) {
        if (stopped || groups.containsKey(groupId)) {
            return locate(caller, groupId);
        }
        if (stored.getLeaseHandedOver() || stored.getLeaseHolder().equals(leases.holder())) {
            return take(groups.computeIfAbsent(groupId, HostedGroup::new), caller)
                    .thenCompose(done -> locate(caller, groupId));
        }
        return completedFuture(
                stored.getLeaseHolder().isEmpty() ? Verdict.NONE : Verdict.NOT_COORDINATOR);
    }

    private static Verdict verdictOf(LogFailure failure) {
        return switch (failure.error()) {
            case ACCESS_DENIED -> Verdict.GROUP_AUTHORIZATION_FAILED;
            case INVALID_ARGUMENT -> Verdict.INVALID_GROUP_ID;
            case MEMBER_EXISTS -> Verdict.NOT_COORDINATOR;
            default -> Verdict.COORDINATOR_NOT_AVAILABLE;
        };
    }

    /** Runs a member's request if this gateway answers for its group. */
    private <T> CompletableFuture<T> ifHere(
            Caller caller,
            String groupId,
            Function<Verdict, T> refusal,
            Supplier<CompletableFuture<T>> step) {
        return run(
                () ->
                        locate(caller.on(thread), groupId)
                                .thenCompose(
                                        verdict ->
                                                verdict == Verdict.NONE
                                                        ? step.get()
                                                        : completedFuture(refusal.apply(verdict))));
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
    private ClassicGroup membersOf(String groupId, Caller caller, Identity sender) {
        HostedGroup group = groups.get(groupId);
        if (group == null) {
            return new ClassicGroup();
        }
        if (group.members.has(sender)) {
            group.admitted.put(caller.principal(), caller.on(thread));
        }
        return group.members;
    }

    public CompletableFuture<SyncAnswer> sync(
            Caller caller,
            String groupId,
            Identity sender,
            int generation,
            ChosenProtocol protocol,
            Map<String, ByteString> assignments) {
        return ifHere(
                caller,
                groupId,
                SyncAnswer::refusal,
                () -> {
                    requireRoom(assignments.values().stream().mapToLong(ByteString::size).sum());
                    CompletableFuture<SyncAnswer> answer = new CompletableFuture<>();
                    membersOf(groupId, caller, sender)
                            .sync(
                                    nowMs(),
                                    sender,
                                    generation,
                                    protocol,
                                    assignments,
                                    answer::complete);
                    HostedGroup group = groups.get(groupId);
                    return answer.thenComposeAsync(
                            given -> onceStored(group, caller, given), thread);
                });
    }

    /** Withholds an assignment until no later holder can continue with an earlier one. */
    private CompletableFuture<SyncAnswer> onceStored(
            HostedGroup group, Caller caller, SyncAnswer answer) {
        return answer.verdict() == Verdict.NONE
                ? leases.store(group, caller.on(thread)).thenApply(done -> answer)
                : completedFuture(answer);
    }

    public CompletableFuture<Verdict> heartbeat(
            Caller caller, String groupId, Identity sender, int generation) {
        return ifHere(
                caller,
                groupId,
                verdict -> verdict,
                () ->
                        completedFuture(
                                membersOf(groupId, caller, sender)
                                        .heartbeat(nowMs(), sender, generation)));
    }

    /**
     * Removes members. After the last one, the lease is returned before the answer, so the client
     * can delete or reset the group at once.
     */
    public CompletableFuture<List<Verdict>> leave(
            Caller caller, String groupId, List<Identity> senders) {
        return ifHere(
                caller,
                groupId,
                verdict -> Collections.nCopies(senders.size(), verdict),
                () -> {
                    List<Verdict> verdicts =
                            senders.stream()
                                    .map(
                                            sender ->
                                                    membersOf(groupId, caller, sender)
                                                            .leave(nowMs(), sender))
                                    .toList();
                    HostedGroup group = groups.get(groupId);
                    return group != null && group.lease != 0 && group.members.isUnused()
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
        Supplier<CompletableFuture<Committed>> step =
                () -> store(caller, groupId, sender, generation, positions);
        if (generation < 0) {
            return run(step);
        }
        Function<Verdict, Committed> refusal = verdict -> new Committed(verdict, List.of());
        return run(() -> awaitRenewal(groupId))
                .thenCompose(done -> ifHere(caller, groupId, refusal, step));
    }

    /**
     * Completes once a lapsed lease is renewed or lost, as after a pause of this process. Clients
     * retry a refused commit only briefly, and then give the error to the application.
     */
    private CompletableFuture<Void> awaitRenewal(String groupId) {
        HostedGroup group = groups.get(groupId);
        if (stopped || group == null || !group.holdsBackCommits(nowMs())) {
            return completedFuture(null);
        }
        return completedFuture(groupId)
                .thenComposeAsync(
                        this::awaitRenewal,
                        CompletableFuture.delayedExecutor(TICK_MS, TimeUnit.MILLISECONDS, thread));
    }

    private CompletableFuture<Committed> store(
            Caller caller,
            String groupId,
            Identity sender,
            int generation,
            List<GroupPosition> positions) {
        Verdict verdict = membersOf(groupId, caller, sender).mayCommit(nowMs(), sender, generation);
        if (verdict != Verdict.NONE || positions.isEmpty()) {
            return CompletableFuture.completedFuture(new Committed(verdict, List.of()));
        }
        HostedGroup group = groups.get(groupId);
        CommitRequest request =
                CommitRequest.newBuilder()
                        .setGroupId(groupId)
                        .setLease(group == null ? 0 : group.lease)
                        .setAllowRewind(true)
                        .setVerbatim(true)
                        .addAllPositions(positions)
                        .build();
        CompletableFuture<CommitResponse> answered =
                caller.on(thread).callPatiently(GroupServiceGrpc.getCommitMethod(), request);
        if (group != null) {
            group.commits =
                    CompletableFuture.allOf(
                            group.commits, answered.handle((response, thrown) -> null));
        }
        return answered.thenApply(
                response -> new Committed(Verdict.NONE, response.getResultsList()));
    }

    /** Deletes positions, under the group's lease if it has one here. */
    public CompletableFuture<?> deletePositions(
            Caller caller, String groupId, List<GroupPosition> partitions) {
        DeleteGroupOffsetsRequest.Builder request =
                DeleteGroupOffsetsRequest.newBuilder()
                        .setForgetTopics(true)
                        .setGroupId(groupId)
                        .addAllPartitions(partitions);
        return run(
                () ->
                        caller.callPatiently(
                                GroupServiceGrpc.getDeleteGroupOffsetsMethod(),
                                request.setLease(
                                                groups.containsKey(groupId)
                                                        ? groups.get(groupId).lease
                                                        : 0)
                                        .build()));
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
        groupCount = groups.size();
        memberCount = groups.values().stream().mapToInt(group -> group.members.size()).sum();
    }

    private void tick(HostedGroup group, long nowMs) {
        int sizeBefore = group.members.size();
        group.members.tick(nowMs);
        if (nowMs >= group.leaseEndMs && group.members.size() < sizeBefore) {
            // Their heartbeats were refused, so they continue from the stored state.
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
                leases.renew(group, caller, nowMs())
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
            case GRANT_LOST, MEMBER_EXISTS, WRONG_GROUP_KIND -> {
                if (groups.get(group.id) == group) {
                    LOG.warn(
                            "the lease of group {} could not be renewed in time; its members will look for their coordinator again",
                            PlainText.line(group.id));
                }
                dissolve(group);
            }
            case ACCESS_DENIED -> {
                group.members.dismiss(nowMs(), caller.principal());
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
        group.members.dissolve();
    }

    private CompletableFuture<Void> release(HostedGroup group) {
        dissolve(group);
        CompletableFuture<Void> released = leases.release(group);
        releases.put(group.id, released);
        return released.thenRun(() -> releases.remove(group.id, released));
    }

    /** Leaves all groups to other gateways, and takes no more. */
    public CompletableFuture<Void> handOver() {
        return run(
                () -> {
                    stopped = true;
                    return CompletableFuture.allOf(
                            List.copyOf(groups.values()).stream()
                                    .map(this::handOver)
                                    .toArray(CompletableFuture<?>[]::new));
                });
    }

    private CompletableFuture<Void> handOver(HostedGroup group) {
        return group.asked.thenCompose(
                done -> group.lease == 0 ? completedFuture(null) : release(group));
    }
}
