// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static io.taffrail.kafka.coordinator.LeaseKeeper.nowMs;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.DeleteGroupOffsetsRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.StagePositionsRequest;
import io.taffrail.api.v1.StagePositionsResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.group.ChosenProtocol;
import io.taffrail.kafka.group.ClassicJoinRequest;
import io.taffrail.kafka.group.ConsumerGroup;
import io.taffrail.kafka.group.GroupHeartbeat;
import io.taffrail.kafka.group.JoinAnswer;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.kafka.group.SyncAnswer;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Acts as Kafka's group coordinator for the groups whose members join at this gateway. It runs
 * their joins, heartbeats and commits on the groups for which {@link LeaseKeeper} holds the
 * cluster's lease. Thread-safe; all state belongs to one thread, which also completes the futures.
 */
public final class KafkaGroupCoordinator {
    /** Result of a commit: the broker's answer, unless the group has refused it. */
    public record Committed(KafkaGroupError verdict, List<com.google.rpc.Status> results) {}

    private record Search(String principal, KafkaTopicSubscription subscription) {}

    /** Searches for topics in flight, which members share that start together. */
    private final Map<Search, CompletableFuture<List<KafkaTopicSubscription.Topic>>> searches =
            new HashMap<>();

    private final LeaseKeeper keeper;
    private final ScheduledExecutorService thread;

    /**
     * Creates a coordinator that has not started.
     *
     * @param holder address of this gateway
     * @param report describes the members of a group for the cluster's tools
     */
    public KafkaGroupCoordinator(
            String holder,
            long maxBytes,
            Function<KafkaGroupMembership.View, LeaseGroupRequest.Builder> report,
            ScheduledExecutorService thread) {
        this.keeper = new LeaseKeeper(new GatewayLeaseCalls(holder, report), maxBytes, thread);
        this.thread = thread;
    }

    public void start() {
        keeper.start();
    }

    /** Returns the used part of the memory for groups, as of the last tick. */
    public double use() {
        return keeper.use();
    }

    public int groupCount() {
        return keeper.groupCount();
    }

    public int memberCount() {
        return keeper.memberCount();
    }

    private <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> step) {
        return completedFuture(step).thenComposeAsync(Supplier::get, thread);
    }

    public CompletableFuture<JoinAnswer> join(
            GatewayCaller caller,
            String groupId,
            KafkaMemberIdentity sender,
            ClassicJoinRequest terms) {
        return run(() -> {
            keeper.requireRoom(
                    terms.bytes() + groupId.length() + sender.instanceId().orElse("").length());
            return keeper.admit(caller.on(thread), groupId)
                    .thenCompose(group -> joinAdmitted(group, sender, terms));
        });
    }

    private static CompletableFuture<JoinAnswer> joinAdmitted(
            Optional<HostedGroup> group, KafkaMemberIdentity sender, ClassicJoinRequest terms) {
        if (group.isEmpty()) {
            return completedFuture(
                    JoinAnswer.refusal(KafkaGroupError.NOT_COORDINATOR, sender.memberId()));
        }
        if (!group.get().consumers.isUnused()) {
            return completedFuture(
                    JoinAnswer.refusal(
                            KafkaGroupError.COORDINATOR_LOAD_IN_PROGRESS, sender.memberId()));
        }
        CompletableFuture<JoinAnswer> answer = new CompletableFuture<>();
        group.get().classic.join(nowMs(), sender, terms, newId(terms), answer::complete);
        return answer;
    }

    /** Returns an id that begins with the client's label, as Kafka's do. */
    private static String newId(ClassicJoinRequest terms) {
        return terms.clientId()
                        .substring(0, Math.min(100, terms.clientId().length()))
                        .replaceAll("[^!-}]", "_")
                + "-"
                + UUID.randomUUID();
    }

    /** Changes to the coordinator's thread, and then does {@link #ifHere}. */
    private <T> CompletableFuture<T> runIfHere(
            GatewayCaller caller,
            String groupId,
            Function<KafkaGroupError, T> refusal,
            Supplier<CompletableFuture<T>> step) {
        return run(() -> ifHere(caller, groupId, refusal, step));
    }

    /** Runs a member's request if this gateway answers for its group. */
    private <T> CompletableFuture<T> ifHere(
            GatewayCaller caller,
            String groupId,
            Function<KafkaGroupError, T> refusal,
            Supplier<CompletableFuture<T>> step) {
        return keeper.locate(caller.on(thread), groupId)
                .thenCompose(verdict ->
                        verdict == KafkaGroupError.NONE
                                ? step.get()
                                : completedFuture(refusal.apply(verdict)));
    }

    /**
     * Returns a group, and notes the caller, whose token may be newer. A group that is not here has
     * no members.
     */
    private HostedGroup groupOf(String groupId, GatewayCaller caller, KafkaMemberIdentity sender) {
        HostedGroup group = keeper.find(groupId).orElseGet(() -> new HostedGroup(groupId));
        if (group.members().has(sender)) {
            group.admitted.put(caller.principal(), caller.on(thread));
        }
        return group;
    }

    /**
     * Runs a heartbeat of the newer protocol.
     *
     * @param resolve finds the topics of a subscription with the caller's rights
     */
    public CompletableFuture<GroupHeartbeat.Answer> beat(
            GatewayCaller caller,
            String groupId,
            GroupHeartbeat beat,
            Function<KafkaTopicSubscription, CompletableFuture<List<KafkaTopicSubscription.Topic>>>
                    resolve) {
        if (beat.epoch() == GroupHeartbeat.JOINS) {
            // The topics come first, because a group without members soon returns its lease.
            return run(() ->
                            topicsOf(
                                    groupOf(groupId, caller, beat.sender()).consumers,
                                    beat,
                                    resolve))
                    .thenComposeAsync(
                            topics ->
                                    keeper.admit(caller.on(thread), groupId)
                                            .thenCompose(group ->
                                                    group.isEmpty()
                                                            ? completedFuture(
                                                                    GroupHeartbeat.Answer.refusal(
                                                                            KafkaGroupError
                                                                                    .NOT_COORDINATOR))
                                                            : apply(
                                                                    caller,
                                                                    group.get(),
                                                                    beat,
                                                                    topics)),
                            thread);
        }
        return runIfHere(
                caller,
                groupId,
                GroupHeartbeat.Answer::refusal,
                () ->
                        topicsOf(groupOf(groupId, caller, beat.sender()).consumers, beat, resolve)
                                .thenCompose(topics ->
                                        runIfHere(
                                                caller,
                                                groupId,
                                                GroupHeartbeat.Answer::refusal,
                                                () ->
                                                        apply(
                                                                caller,
                                                                groupOf(
                                                                        groupId,
                                                                        caller,
                                                                        beat.sender()),
                                                                beat,
                                                                topics))));
    }

    /** Lets a member keep its topics while the cluster does not answer. */
    private CompletableFuture<List<KafkaTopicSubscription.Topic>> topicsOf(
            ConsumerGroup group,
            GroupHeartbeat beat,
            Function<KafkaTopicSubscription, CompletableFuture<List<KafkaTopicSubscription.Topic>>>
                    resolve) {
        if (beat.epoch() < 0 || (beat.epoch() > 0 && !group.has(beat.sender()))) {
            return completedFuture(List.of());
        }
        Optional<List<KafkaTopicSubscription.Topic>> last = group.lastTopics(beat);
        return group.recentTopics(nowMs(), beat)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() ->
                        search(
                                        new Search(
                                                beat.sender().principal(),
                                                group.subscriptionOf(beat)),
                                        resolve)
                                .exceptionallyCompose(thrown ->
                                        last.isPresent()
                                                        && GatewayCallFailures.passes(
                                                                GatewayCallFailures.of(thrown))
                                                ? completedFuture(last.get())
                                                : CompletableFuture.failedFuture(thrown)));
    }

    private CompletableFuture<List<KafkaTopicSubscription.Topic>> search(
            Search search,
            Function<KafkaTopicSubscription, CompletableFuture<List<KafkaTopicSubscription.Topic>>>
                    resolve) {
        if (!searches.containsKey(search)) {
            searches.put(
                    search,
                    resolve.apply(search.subscription)
                            .whenCompleteAsync((found, thrown) -> searches.remove(search), thread));
        }
        return searches.get(search);
    }

    /** Withholds news until no later holder can continue without them (N2). */
    private CompletableFuture<GroupHeartbeat.Answer> apply(
            GatewayCaller caller,
            HostedGroup group,
            GroupHeartbeat beat,
            List<KafkaTopicSubscription.Topic> topics) {
        if (!group.classic.isUnused()) {
            return completedFuture(
                    GroupHeartbeat.Answer.refusal(
                            beat.epoch() == GroupHeartbeat.JOINS
                                    ? KafkaGroupError.COORDINATOR_LOAD_IN_PROGRESS
                                    : KafkaGroupError.UNKNOWN_MEMBER_ID));
        }
        long growth = group.consumers.growth(beat, topics);
        if (growth > 0) {
            keeper.requireRoom(growth);
        }
        GroupHeartbeat.Answer answer = group.consumers.heartbeat(nowMs(), beat, topics);
        if (answer.revision() <= group.confirmedRevision) {
            return completedFuture(answer);
        }
        return (group.consumers.isUnused()
                        ? keeper.releaseIfUnused(group.id)
                        : keeper.storeMembers(group, caller.on(thread)))
                .thenApply(done -> answer);
    }

    /**
     * Returns whether a member of the newer protocol may read the group's positions. All others
     * may.
     */
    public CompletableFuture<KafkaGroupError> mayFetch(
            String groupId, KafkaMemberIdentity sender, int epoch) {
        return CompletableFuture.supplyAsync(
                () ->
                        keeper.find(groupId)
                                .filter(group -> !group.consumers.isUnused())
                                .map(group -> group.consumers.mayFetch(sender, epoch))
                                .orElse(KafkaGroupError.NONE),
                thread);
    }

    public CompletableFuture<SyncAnswer> sync(
            GatewayCaller caller,
            String groupId,
            KafkaMemberIdentity sender,
            int generation,
            ChosenProtocol protocol,
            Map<String, ByteString> assignments) {
        return runIfHere(
                caller,
                groupId,
                SyncAnswer::refusal,
                () -> {
                    keeper.requireRoom(
                            assignments.values().stream().mapToLong(ByteString::size).sum());
                    CompletableFuture<SyncAnswer> answer = new CompletableFuture<>();
                    groupOf(groupId, caller, sender)
                            .classic
                            .sync(
                                    nowMs(),
                                    sender,
                                    generation,
                                    protocol,
                                    assignments,
                                    answer::complete);
                    Optional<HostedGroup> group = keeper.find(groupId);
                    return answer.thenComposeAsync(
                            given -> onceStored(group, caller, given), thread);
                });
    }

    /** Withholds an assignment until no later holder can continue with an earlier one. */
    private CompletableFuture<SyncAnswer> onceStored(
            Optional<HostedGroup> group, GatewayCaller caller, SyncAnswer answer) {
        return answer.verdict() == KafkaGroupError.NONE
                ? keeper.storeMembers(group.orElseThrow(), caller.on(thread))
                        .thenApply(done -> answer)
                : completedFuture(answer);
    }

    public CompletableFuture<KafkaGroupError> heartbeat(
            GatewayCaller caller, String groupId, KafkaMemberIdentity sender, int generation) {
        return runIfHere(
                caller,
                groupId,
                verdict -> verdict,
                () ->
                        completedFuture(
                                groupOf(groupId, caller, sender)
                                        .classic
                                        .heartbeat(nowMs(), sender, generation)));
    }

    /**
     * Removes members, and those of other principals only for a caller that may alter the group.
     * After the last one, the lease is returned before the answer, so the client can delete or
     * reset the group at once.
     */
    public CompletableFuture<List<KafkaGroupError>> leave(
            GatewayCaller caller, String groupId, List<KafkaMemberIdentity> senders) {
        return runIfHere(
                caller,
                groupId,
                verdict -> Collections.nCopies(senders.size(), verdict),
                () -> {
                    boolean namesOthers =
                            senders.stream()
                                    .anyMatch(sender -> !ownerOf(groupId, sender).equals(sender));
                    CompletableFuture<Boolean> isOperator =
                            namesOthers
                                    ? GatewayAccessCalls.has(
                                            caller.on(thread),
                                            Permission.onGroup(Operation.ALTER, groupId))
                                    : completedFuture(false);
                    return isOperator.thenCompose(
                            mayAlter -> remove(caller, groupId, senders, mayAlter));
                });
    }

    private CompletableFuture<List<KafkaGroupError>> remove(
            GatewayCaller caller,
            String groupId,
            List<KafkaMemberIdentity> senders,
            boolean mayAlter) {
        List<KafkaGroupError> verdicts =
                senders.stream()
                        .map(sender ->
                                groupOf(groupId, caller, sender)
                                        .members()
                                        .leave(
                                                nowMs(),
                                                mayAlter ? ownerOf(groupId, sender) : sender))
                        .toList();
        return keeper.releaseIfUnused(groupId).thenApply(done -> verdicts);
    }

    /** Returns the same names with the principal of the member that has them, if there is one. */
    private KafkaMemberIdentity ownerOf(String groupId, KafkaMemberIdentity named) {
        return new KafkaMemberIdentity(
                named.memberId(),
                named.instanceId(),
                keeper.find(groupId)
                        .flatMap(group -> group.members().principalOf(named))
                        .orElse(named.principal()));
    }

    public CompletableFuture<Committed> commit(GatewayCaller caller, KafkaOffsetCommit commit) {
        String groupId = commit.groupId();
        Supplier<CompletableFuture<Committed>> step = () -> store(caller, commit);
        if (commit.generation() < 0) {
            return run(step);
        }
        Function<KafkaGroupError, Committed> refusal = verdict -> new Committed(verdict, List.of());
        return run(() ->
                keeper.awaitRenewal(groupId)
                        .thenCompose(done -> ifHere(caller, groupId, refusal, step)));
    }

    private CompletableFuture<Committed> store(GatewayCaller caller, KafkaOffsetCommit commit) {
        String groupId = commit.groupId();
        HostedGroup hosted = groupOf(groupId, caller, commit.sender());
        List<GroupPosition> positions =
                commit.positionsIn(hosted.consumers.topicIdsOf(commit.sender().memberId()));
        KafkaGroupError verdict = commit.verdictIn(hosted.members(), nowMs());
        if (verdict != KafkaGroupError.NONE || positions.isEmpty()) {
            return completedFuture(new Committed(verdict, List.of()));
        }
        CommitRequest request =
                CommitRequest.newBuilder()
                        .setGroupId(groupId)
                        .setLease(leaseOf(groupId))
                        .setAllowRewind(true)
                        .setVerbatim(true)
                        .addAllPositions(positions)
                        .build();
        CompletableFuture<CommitResponse> answered =
                commit.writer().isEmpty()
                        ? caller.on(thread)
                                .callPatiently(GroupServiceGrpc.getCommitMethod(), request)
                        : caller.on(thread)
                                .callPatiently(
                                        TransactionServiceGrpc.getStagePositionsMethod(),
                                        StagePositionsRequest.newBuilder()
                                                .setWriter(commit.writer().get())
                                                .setCommit(request)
                                                .build())
                                .thenApply(StagePositionsResponse::getCommit);
        keeper.find(groupId).ifPresent(group -> group.noteCommit(answered));
        return answered.thenApply(
                response -> new Committed(KafkaGroupError.NONE, response.getResultsList()));
    }

    private long leaseOf(String groupId) {
        return keeper.find(groupId).map(group -> group.lease).orElse(0L);
    }

    /** Deletes positions, under the group's lease if it has one here. */
    public CompletableFuture<?> deletePositions(
            GatewayCaller caller, String groupId, List<GroupPosition> partitions) {
        DeleteGroupOffsetsRequest.Builder request =
                DeleteGroupOffsetsRequest.newBuilder()
                        .setForgetTopics(true)
                        .setGroupId(groupId)
                        .addAllPartitions(partitions);
        return run(() ->
                caller.callPatiently(
                        GroupServiceGrpc.getDeleteGroupOffsetsMethod(),
                        request.setLease(leaseOf(groupId)).build()));
    }

    /**
     * Completes when the commits that a group has accepted so far are answered. The next owner of a
     * partition must not read its position earlier.
     */
    public CompletableFuture<Void> afterCommits(String groupId) {
        return run(() ->
                keeper.find(groupId)
                        .map(group -> CompletableFuture.allOf(group.commits))
                        .orElseGet(() -> completedFuture(null)));
    }

    /** Returns the state of a group, if this gateway coordinates it. */
    public CompletableFuture<Optional<KafkaGroupMembership.View>> describe(String groupId) {
        return CompletableFuture.supplyAsync(
                () -> keeper.find(groupId).map(group -> group.members().view()), thread);
    }

    /** Leaves all groups to other gateways, and takes no more. */
    public CompletableFuture<Void> handOver() {
        return run(keeper::handOver);
    }
}
