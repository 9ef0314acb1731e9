// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import com.google.common.collect.Iterables;
import io.grpc.Metadata;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Failure;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.connection.RetryDelays;
import io.taffrail.client.connection.StreamCall;
import io.taffrail.client.connection.Traffic;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.model.group.MemberState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Membership in a group. Keeps a stream to the coordinator open, through any broker, and answers
 * its heartbeats in the background. Thread-safe. Its monitor guards the {@link MemberState}.
 */
final class GroupMembership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMembership.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /** Maximum delay before a new stream after the first failure (G14). */
    private static final long MAX_FIRST_DELAY_MS = 200;

    /** Delay after a refusal without RetryInfo, because another process has the member id. */
    private static final Duration DELAY_AFTER_REFUSAL = Duration.ofSeconds(1);

    /** Time after which an unanswered stream is opened at another broker. */
    private static final long OPENING_PATIENCE_MS = 6_000;

    /** Time in which a member that has not joined yet can leave. */
    private static final Duration LEAVE_PATIENCE = Duration.ofSeconds(1);

    /**
     * Partitions as of one time.
     *
     * @param lost partitions that were taken from the member since the last call
     * @param owned partitions of the member, each with its next position
     * @param revoked partitions to release
     * @param mayProcess false after a session timeout, until the member has rejoined
     */
    record Assignment(
            List<GrantedPosition> lost,
            List<GrantedPosition> owned,
            List<GrantedPosition> revoked,
            boolean mayProcess) {}

    /**
     * Positions in a partition that the member has not released.
     *
     * @param nextOffset offset after the delivered records
     */
    record Progress(GrantedPosition processed, long committedOffset, long nextOffset) {}

    private final Connection connection;
    private final Membership terms;
    private final boolean announcesRevocations;
    private final Runnable onChange;
    private final MemberOutputs outputs;
    private final MemberState state = new MemberState();
    private final RetryDelays backoff = new RetryDelays();
    private final Set<TopicPartition> announced = new HashSet<>();
    private final List<GrantedPosition> lost = new ArrayList<>();
    private final Map<TopicPartition, GrantedPosition> stored = new HashMap<>();

    /** Processed positions that a seek has left below the stored ones. */
    private final Map<TopicPartition, GrantedPosition> replayed = new HashMap<>();

    /** Grants that only {@link #release} may release. */
    private final Map<TopicPartition, Long> held = new HashMap<>();

    /** Final positions that wait for their outputs. */
    private final List<GrantedPosition> releasing = new ArrayList<>();

    private final CompletableFuture<Boolean> left = new CompletableFuture<>();

    private String memberId;
    private StreamCall<JoinRequest, JoinResponse> call; // null if there is none
    private HostPort address; // of the newest stream
    private int streams; // number of the newest one
    private boolean started;
    private boolean joined; // on the present stream
    private boolean everJoined;
    private boolean leaving;
    private boolean changed;
    private boolean timeoutReported;
    private Optional<String> missingReported = Optional.empty();
    private long lostCount;
    private int failuresInRow;
    private int refusalsInRow; // because another process has the member id
    private int sessionTimeoutMs;
    private long heardMs;
    private TaffrailException failure; // for the next poll; null if there is none
    private TaffrailException lastAttempt; // null after a success

    /**
     * Creates a membership. It begins with {@link #start}.
     *
     * @param announcesRevocations whether revoked partitions are released only after {@link
     *     #announced}
     * @param onChange called after each change of the assignment or failure, on any thread. Must
     *     not block.
     */
    GroupMembership(
            Connection connection,
            Membership terms,
            boolean announcesRevocations,
            Runnable onChange) {
        this.connection = connection;
        this.terms = terms;
        this.announcesRevocations = announcesRevocations;
        this.onChange = onChange;
        this.outputs =
                new MemberOutputs(connection.outputs().newWatch(), terms.getGroupId(), onChange);
        this.memberId = terms.getMemberId();
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Joins the group. Later calls have no effect. */
    synchronized void start() {
        if (!started) {
            started = true;
            connection.metadata().watch(terms.getTopicsList());
            connect();
            connection.later(TICK, this::tick);
        }
    }

    private synchronized void connect() {
        if (leaving || call != null) {
            return;
        }
        boolean avoidsLast = failuresInRow > 1;
        address = avoidsLast ? connection.doorOtherThan(address) : connection.door();
        heardMs = nowMs();
        int stream = ++streams;
        call =
                StreamCall.begin(
                        connection.channels(),
                        address,
                        Traffic.CONTROL,
                        GroupServiceGrpc.getJoinMethod(),
                        new Metadata(),
                        response -> onResponse(stream, response),
                        why -> connection.later(Duration.ZERO, () -> onEnd(stream, why)));
        call.send(
                JoinRequest.newBuilder()
                        .setOpen(
                                terms.toBuilder()
                                        .setMemberId(memberId)
                                        .addAllOwned(
                                                GroupPositionTranslator.toProto(
                                                        state.reconnect(nowMs()))))
                        .build());
    }

    private synchronized void onResponse(int stream, JoinResponse response) {
        if (stream != streams || call == null) {
            return;
        }
        long nowMs = nowMs();
        boolean mayProcess = state.mayProcess(nowMs);
        connection.reached(address);
        heardMs = nowMs;
        state.heard(nowMs);
        timeoutReported = false;
        if (response.hasJoined()) {
            memberId = response.getJoined().getMemberId();
            sessionTimeoutMs = response.getJoined().getSessionTimeoutMs();
            state.joined(sessionTimeoutMs, nowMs);
            joined = true;
            everJoined = true;
            failuresInRow = 0;
            refusalsInRow = 0;
            backoff.reset();
            failure = null;
            lastAttempt = null;
        }
        if (response.hasChanges()) {
            apply(response.getChanges());
        } else if (!response.hasJoined()) {
            call.send(JoinRequest.getDefaultInstance()); // it was a heartbeat
        }
        releaseFinished();
        if (response.hasChanges() || !mayProcess) {
            changed = true;
            onChange.run();
        }
    }

    private void apply(AssignmentChanges changes) {
        try {
            List<GrantedPosition> assigned =
                    GroupPositionTranslator.toModel("assigned", changes.getAssignedList());
            assigned.forEach(each -> announced.remove(each.partition()));
            noteLost(
                    state.changed(
                            GroupPositionTranslator.toModel("lost", changes.getLostList()),
                            GroupPositionTranslator.toModel("revoked", changes.getRevokedList()),
                            assigned));
            assigned.forEach(each -> stored.put(each.partition(), each));
            assigned.forEach(each -> replayed.remove(each.partition()));
        } catch (RefusedException e) {
            throw new IllegalStateException("broker " + address + " sent invalid changes", e);
        }
    }

    private void noteLost(List<GrantedPosition> partitions) {
        lost.addAll(partitions);
        lostCount += partitions.size();
        partitions.forEach(each -> stored.remove(each.partition()));
        partitions.forEach(each -> replayed.remove(each.partition()));
        if (!partitions.isEmpty()) {
            HealthLog.LOG.warn(
                    "group {}: lost partitions {}, so their uncommitted records may be repeated;"
                            + " this member was unreachable or exceeded releaseTimeout, the group was reset,"
                            + " or the topic was deleted",
                    terms.getGroupId(),
                    names(partitions));
        }
    }

    private static List<PartitionRef> names(List<GrantedPosition> partitions) {
        return partitions.stream()
                .map(GrantedPosition::partition)
                .map(each -> PartitionRef.of(each.topic(), each.partition()))
                .toList();
    }

    private synchronized void onEnd(int stream, Failure why) {
        if (stream != streams || call == null) {
            return;
        }
        call = null;
        joined = false;
        failuresInRow++;
        refusalsInRow = why.is(LogError.MEMBER_EXISTS) ? refusalsInRow + 1 : 0;
        if (leaving) {
            left.complete(why.isNormalEnd());
            return;
        }
        LOG.debug("group {}: {}", terms.getGroupId(), why.message());
        Optional<TaffrailException> unreachable = connection.failed(why);
        lastAttempt = why.toException("cannot join group " + terms.getGroupId());
        if (unreachable.isPresent() && !everJoined && connection.settings().waitForBroker()) {
            fail(unreachable.get());
        } else if (refusalsInRow > 1) { // the other process was not just about to disappear
            fail(
                    why.toException(
                            "cannot join group %s as member '%s'; stop the other process, or choose another id"
                                    .formatted(terms.getGroupId(), memberId)));
        } else if (why.isTokenOverdue()) {
            fail(lastAttempt);
        } else if (!why.passes()) {
            fail(lastAttempt);
            return;
        }
        connection.later(delayAfter(why), this::connect);
    }

    private void fail(TaffrailException why) {
        failure = why;
        onChange.run();
    }

    private Duration delayAfter(Failure why) {
        Duration random =
                Duration.ofMillis(ThreadLocalRandom.current().nextLong(MAX_FIRST_DELAY_MS));
        if (refusalsInRow > 0) {
            return why.answer()
                    .flatMap(LogFailure::retryDelay)
                    .orElse(DELAY_AFTER_REFUSAL)
                    .plus(random);
        }
        return failuresInRow == 1 ? random : backoff.after(why);
    }

    /** Leaves a broker that does not answer. Called once a second. */
    private synchronized void tick() {
        if (left.isDone()) {
            return;
        }
        connection.later(TICK, this::tick);
        if (!timeoutReported && !mayProcess() && !state.owned().isEmpty()) {
            timeoutReported = true;
            HealthLog.LOG.warn(
                    "group {}: no answer for {} ms, so this member may have lost partitions {},"
                            + " and their uncommitted records may be repeated",
                    terms.getGroupId(),
                    sessionTimeoutMs,
                    names(state.owned()));
        }
        reportMissingTopic();
        long patienceMs = joined ? sessionTimeoutMs / 2 : OPENING_PATIENCE_MS;
        if (call != null && nowMs() - heardMs > patienceMs) {
            connection.channels().failed(address);
            call.cancel("the broker stopped responding");
            onEnd(streams, Failure.local("the broker stopped responding", address));
        }
    }

    private void reportMissingTopic() {
        Optional<String> missing = missingTopic().map(Throwable::getMessage);
        if (!missing.equals(missingReported)) {
            missingReported = missing;
            missing.ifPresent(HealthLog.LOG::warn);
        }
    }

    /** Throws the reason why the member cannot join, if the application must act. */
    synchronized void throwFailure() {
        if (outputs.loss().isPresent()) {
            throw outputs.loss().orElseThrow();
        }
        if (failure != null) {
            TaffrailException thrown = failure;
            if (thrown.retriable()) {
                failure = null;
            }
            throw thrown;
        }
    }

    synchronized Optional<TaffrailException> lastFailure() {
        return Optional.ofNullable(lastAttempt);
    }

    /** Returns a failure that names the first of the member's topics that does not exist. */
    Optional<TaffrailException> missingTopic() {
        return terms.getTopicsList().stream()
                .filter(connection.metadata()::isMissing)
                .findFirst()
                .map(this::waitingFor);
    }

    private TaffrailException waitingFor(String topic) {
        return TaffrailException.of(
                LogError.UNKNOWN_TOPIC,
                "there is no topic '%s'; group %s reads it once it is created"
                        .formatted(topic, terms.getGroupId()));
    }

    /** Returns the broker through which the member reaches its coordinator, else any broker. */
    synchronized HostPort broker() {
        return joined ? address : connection.door();
    }

    synchronized Optional<String> memberId() {
        return everJoined ? Optional.of(memberId) : Optional.empty();
    }

    /** Returns false before the member has joined, and after a session timeout. */
    synchronized boolean mayProcess() {
        return everJoined && state.mayProcess(nowMs());
    }

    synchronized long lostCount() {
        return lostCount;
    }

    synchronized List<Progress> progress() {
        Map<TopicPartition, GrantedPosition> processed = new HashMap<>(stored);
        processed.putAll(replayed);
        state.uncommitted().forEach(each -> processed.put(each.partition(), each));
        List<Progress> all = new ArrayList<>();
        for (GrantedPosition next : Iterables.concat(state.owned(), state.revoked())) {
            GrantedPosition done = processed.get(next.partition());
            boolean soughtBack = done.position().isAfter(next.position());
            all.add(
                    new Progress(
                            soughtBack ? next : done,
                            stored.get(next.partition()).position().offset(),
                            next.position().offset()));
        }
        return all;
    }

    /** Keeps a partition after its revocation until {@link #release}. */
    synchronized void hold(GrantedPosition grant) {
        held.put(grant.partition(), grant.grant());
    }

    /** Releases held partitions at their processed positions, although more was delivered. */
    synchronized void release(Collection<GrantedPosition> grants) {
        Map<TopicPartition, Long> ended = new HashMap<>();
        grants.forEach(each -> ended.put(each.partition(), each.grant()));
        ended.forEach(held::remove);
        for (Progress each : progress()) {
            if (Objects.equals(ended.get(each.processed().partition()), each.processed().grant())) {
                state.finishAt(each.processed());
            }
        }
        releaseFinished();
    }

    synchronized boolean hasChange() {
        return changed;
    }

    /** Returns the partitions that the next {@link #takeChange} will report as lost. */
    synchronized Set<PartitionRef> newlyLost() {
        return Set.copyOf(names(lost));
    }

    /** Returns the assignment if it may have changed since the last call. */
    synchronized Optional<Assignment> takeChange() {
        if (!changed) {
            return Optional.empty();
        }
        changed = false;
        Assignment now =
                new Assignment(
                        List.copyOf(lost),
                        state.owned(),
                        state.revoked(),
                        state.mayProcess(nowMs()));
        lost.clear();
        return Optional.of(now);
    }

    /** Lets the next {@link #takeChange} return the assignment again. */
    synchronized void lookAgain() {
        changed = true;
        onChange.run();
    }

    /**
     * Counts records as delivered to the application.
     *
     * @param next position after the records of each partition
     * @return the partitions whose records must be discarded
     */
    synchronized List<GrantedPosition> deliver(List<GrantedPosition> next) {
        long nowMs = nowMs();
        return next.stream().filter(each -> !state.deliver(each, nowMs)).toList();
    }

    synchronized void processed(GrantedPosition to) {
        outputs.mark();
        state.processed(to);
        advanceReplay(to);
        releaseFinished();
    }

    synchronized void processedAll() {
        outputs.mark();
        state.processedAll();
        if (!replayed.isEmpty()) {
            state.owned().forEach(this::advanceReplay);
        }
        releaseFinished();
    }

    synchronized boolean passGap(GrantedPosition to) {
        boolean moved = state.passGap(to);
        if (moved) {
            advanceReplay(to);
        }
        return moved;
    }

    synchronized void seek(GrantedPosition to) {
        outputs.mark();
        state.seek(to);
        noteReplay(to);
    }

    private void advanceReplay(GrantedPosition to) {
        GrantedPosition last = replayed.get(to.partition());
        if (last != null && to.position().isAfter(last.position())) {
            noteReplay(to);
        }
    }

    private void noteReplay(GrantedPosition to) {
        GrantedPosition last = stored.get(to.partition());
        if (last != null && last.grant() == to.grant()) {
            replayed.compute(
                    to.partition(),
                    (partition, before) -> last.position().isAfter(to.position()) ? to : null);
        }
    }

    /** Called when the application knows that partitions are revoked. */
    synchronized void announced(List<GrantedPosition> revoked) {
        revoked.forEach(each -> announced.add(each.partition()));
        releaseFinished();
    }

    /**
     * Releases all partitions at their processed positions. The coordinator then assigns them
     * again.
     */
    synchronized void releaseAll() {
        state.finishAll();
        lookAgain();
        releaseFinished();
    }

    /** Releases only the partitions with unprocessed records, and returns their positions. */
    synchronized List<GrantedPosition> releaseUnprocessed() {
        List<GrantedPosition> positions = state.finishUnprocessed();
        lookAgain();
        releaseFinished();
        return positions;
    }

    /** Releases the revoked partitions whose records are processed. */
    private void releaseFinished() {
        if (!joined || leaving) {
            return;
        }
        List<GrantedPosition> released =
                state.release(
                        nowMs(),
                        partition ->
                                !held.containsKey(partition)
                                        && (!announcesRevocations
                                                || announced.contains(partition)));
        if (!released.isEmpty()) {
            releasing.addAll(released);
            int stream = streams;
            var unused = afterOutputs().thenRun(() -> sendReleased(stream, released));
        }
    }

    synchronized boolean isReleasing() {
        return !releasing.isEmpty();
    }

    private synchronized void sendReleased(int stream, List<GrantedPosition> released) {
        released.forEach(releasing::remove);
        if (stream == streams && call != null && !leaving) {
            call.send(
                    JoinRequest.newBuilder()
                            .addAllReleased(GroupPositionTranslator.toProto(released))
                            .build());
        }
    }

    /** Notes that the application has finished input whose positions a transaction will store. */
    void markOutputs() {
        outputs.mark();
    }

    /**
     * Completes when the processed positions may be stored. Fails if an output has failed unseen.
     */
    CompletableFuture<Void> afterOutputs() {
        return outputs.stored();
    }

    synchronized List<GrantedPosition> uncommitted() {
        return state.uncommitted();
    }

    synchronized void committed(GrantedPosition position) {
        state.committed(position);
        stored.computeIfPresent(
                position.partition(),
                (partition, last) ->
                        last.grant() == position.grant()
                                        && position.position().isAfter(last.position())
                                ? position
                                : last);
    }

    /** Called when the coordinator refused a commit because the partition has another owner. */
    synchronized void lost(GrantedPosition position) {
        if (state.lost(position)) {
            noteLost(List.of(position));
            changed = true;
            onChange.run();
        }
    }

    /**
     * Ends the membership. Completes with true if the coordinator has confirmed it, and stored the
     * processed positions if {@code commits} is true.
     */
    synchronized CompletableFuture<Boolean> leave(boolean commits) {
        leaving = true;
        reportUnprocessed();
        if (call == null) {
            left.complete(false);
            return left;
        }
        List<GrantedPosition> released = new ArrayList<>(state.leave());
        released.addAll(releasing);
        call.send(
                JoinRequest.newBuilder()
                        .setLeave(true)
                        .addAllReleased(
                                GroupPositionTranslator.toProto(commits ? released : List.of()))
                        .build());
        if (!joined) { // the broker may be unreachable
            connection.later(LEAVE_PATIENCE, () -> left.complete(false));
        }
        return left;
    }

    /** Leaves out held partitions, whose owner reads ahead of the application. */
    private void reportUnprocessed() {
        List<GrantedPosition> unfinished =
                progress().stream()
                        .filter(each -> each.processed().position().offset() < each.nextOffset())
                        .map(Progress::processed)
                        .filter(each -> !held.containsKey(each.partition()))
                        .toList();
        if (!unfinished.isEmpty()) {
            HealthLog.LOG.warn(
                    "group {}: leaving with uncommitted records of {}, which will be repeated",
                    terms.getGroupId(),
                    names(unfinished));
        }
    }

    /** Ends the stream if it is still open. */
    synchronized void close() {
        if (call != null) {
            call.cancel("the consumer is closed");
            call = null;
        }
        left.complete(false);
    }
}
