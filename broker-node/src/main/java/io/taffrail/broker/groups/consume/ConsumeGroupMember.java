// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import io.taffrail.broker.coordinator.MemberClient;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.model.group.MemberState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts as a member of a consumer group on behalf of the client of a Consume stream. It stores the
 * positions that the client commits, and joins again by itself when the coordinator fails. Belongs
 * to the stream's thread.
 */
final class ConsumeGroupMember implements PartitionSource, GroupAccess.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ConsumeGroupMember.class);
    private static final int MAX_REJOIN_DELAY_MS = 200; // G14
    private static final int COMMIT_RETRY_MS = 100;
    private static final int MAX_COMMITS = 10_000;

    /** Time in which the coordinator learns that the last stream of a member has ended. */
    private static final int OVERTAKING_MS = 1_000;

    private final ConsumeEnvironment environment;
    private final ServerStream<?, ?> stream;
    private final MemberClient caller;
    private final Owner owner;
    private final MemberState state = new MemberState();
    private Membership membership;
    private MemberLink link; // null while there is none
    private boolean joined;
    private boolean leaving;
    private boolean committing;
    private long answeredMs; // by the coordinator
    private OptionalLong nameTakenSinceMs = OptionalLong.empty();

    ConsumeGroupMember(
            ConsumeEnvironment environment,
            ServerStream<?, ?> stream,
            Membership membership,
            MemberClient caller,
            Owner owner) {
        this.environment = environment;
        this.stream = stream;
        this.membership = membership;
        this.caller = caller;
        this.owner = owner;
    }

    @Override
    public String describe() {
        return "a member of group " + membership.getGroupId();
    }

    @Override
    public OptionalLong endOf(TopicPartition partition) {
        return OptionalLong.empty();
    }

    @Override
    public boolean deliver(GrantedPosition next) {
        return state.deliver(next, nowMs());
    }

    @Override
    public boolean mayProcess() {
        return joined && state.mayProcess(nowMs());
    }

    @Override
    public boolean isStored() {
        return state.uncommitted().isEmpty();
    }

    @Override
    public boolean needsLeave() {
        return true;
    }

    @Override
    public boolean hasLostCoordinator() {
        return nowMs() - answeredMs >= LeaderReachability.SILENCE.toMillis();
    }

    @Override
    public void onTick() {}

    @Override
    public List<GrantedPosition> start() throws RefusedException {
        answeredMs = nowMs();
        GroupPositionTranslator.toModel("open.membership.owned", membership.getOwnedList())
                .forEach(state::resume);
        open(membership);
        return state.owned();
    }

    private void open(Membership terms) {
        link =
                environment
                        .groups()
                        .join(
                                JoinRequest.newBuilder().setOpen(terms).build(),
                                caller,
                                this,
                                stream.callbacks());
    }

    private void rejoin() {
        open(
                membership.toBuilder()
                        .clearOwned()
                        .addAllOwned(GroupPositionTranslator.toProto(state.reconnect(nowMs())))
                        .build());
    }

    // Messages of the coordinator

    @Override
    public void onResponse(JoinResponse response) {
        if (stream.isOver()) {
            return;
        }
        answeredMs = nowMs();
        nameTakenSinceMs = OptionalLong.empty();
        state.heard(nowMs());
        if (response.hasJoined()) {
            state.joined(response.getJoined().getSessionTimeoutMs(), nowMs());
            membership =
                    membership.toBuilder().setMemberId(response.getJoined().getMemberId()).build();
            if (!joined) {
                joined = true;
                owner.onJoined(response.getJoined());
            }
        }
        if (response.hasChanges()) {
            change(response);
        }
        JoinRequest.Builder answer = JoinRequest.newBuilder();
        link.send(answer.addAllReleased(released()).build());
    }

    private void change(JoinResponse response) {
        try {
            List<GrantedPosition> lost =
                    GroupPositionTranslator.toModel("lost", response.getChanges().getLostList());
            List<GrantedPosition> revoked =
                    GroupPositionTranslator.toModel(
                            "revoked", response.getChanges().getRevokedList());
            List<GrantedPosition> assigned =
                    GroupPositionTranslator.toModel(
                            "assigned", response.getChanges().getAssignedList());
            owner.onChanged(
                    response.getChanges(),
                    state.changed(lost, revoked, assigned),
                    revoked,
                    assigned);
        } catch (RefusedException e) {
            throw new IllegalStateException("the coordinator sent an invalid message", e);
        }
    }

    /**
     * Returns the partitions to release now. The coordinator does not confirm a release, so their
     * final positions are committed first (C5).
     */
    private List<io.taffrail.api.v1.GroupPosition> released() {
        if (state.revoked().isEmpty()) {
            return List.of();
        }
        Set<TopicPartition> unstored =
                state.uncommitted().stream()
                        .map(GrantedPosition::partition)
                        .collect(Collectors.toSet());
        return GroupPositionTranslator.toProto(
                state.release(nowMs(), partition -> !unstored.contains(partition)));
    }

    @Override
    public void onEnd(Status why) {
        link = null;
        if (stream.isOver()) {
            return;
        }
        if (!isOutage(why)) {
            answeredMs = nowMs();
        }
        if (leaving || !mayJoinLater(why)) {
            owner.onOver(why);
            return;
        }
        LOG.debug(
                "a member of group {} joins again: {}", membership.getGroupId(), why.getMessage());
        long jitterMs = Math.floorMod(environment.clock().nanoTime(), MAX_REJOIN_DELAY_MS);
        after(isOutage(why) ? jitterMs : MAX_REJOIN_DELAY_MS + jitterMs, this::rejoin);
    }

    private boolean mayJoinLater(Status why) {
        Optional<LogFailure> failure = StatusTranslator.fromStatus(why);
        if (failure.isPresent() && failure.get().error() == LogError.MEMBER_EXISTS) {
            return mayBeOwnPredecessor(failure.get());
        }
        return joined ? isPassing(why) : isOutage(why);
    }

    /**
     * Returns whether the member that has the name may be this client on its last stream (C4). A
     * delay below the session timeout says that this member is missing, and will be removed (G11).
     */
    private boolean mayBeOwnPredecessor(LogFailure exists) {
        if (nameTakenSinceMs.isEmpty()) {
            nameTakenSinceMs = OptionalLong.of(nowMs());
        }
        return nowMs() - nameTakenSinceMs.getAsLong() < OVERTAKING_MS
                || exists.retryDelay()
                        .filter(delay -> delay.compareTo(LeaderReachability.SILENCE) < 0)
                        .isPresent();
    }

    /**
     * Returns whether the coordinator or its replicas did not answer. A repeated commit is safe.
     */
    private static boolean isOutage(Status why) {
        return why.getCode() == Code.UNAVAILABLE.value()
                || why.getCode() == Code.DEADLINE_EXCEEDED.value();
    }

    private static boolean isPassing(Status why) {
        return isOutage(why)
                || StatusTranslator.fromStatus(why)
                        .filter(known -> known.error().retriable())
                        .isPresent();
    }

    // Requests of the client

    @Override
    public void processed(List<GrantedPosition> positions) {
        positions.forEach(state::processed);
        release();
        commit();
    }

    @Override
    public void gapUntil(GrantedPosition to) {
        state.gapUntil(to);
        commit();
    }

    @Override
    public void sought(List<GrantedPosition> positions) {
        positions.forEach(state::seek);
        commit();
    }

    @Override
    public List<GrantedPosition> finished(List<GrantedPosition> positions) {
        List<GrantedPosition> held = positions.stream().filter(state::finishAt).toList();
        release();
        commit();
        return held;
    }

    private void commit() {
        if (!committing && !leaving) {
            store();
        }
    }

    private void store() {
        List<GrantedPosition> positions = state.uncommitted();
        if (positions.isEmpty()) {
            return;
        }
        committing = true;
        List<GrantedPosition> sent = positions.subList(0, Math.min(positions.size(), MAX_COMMITS));
        CommitRequest request =
                CommitRequest.newBuilder()
                        .setGroupId(membership.getGroupId())
                        .addAllPositions(GroupPositionTranslator.toProto(sent))
                        .build();
        var _ =
                environment
                        .groups()
                        .commit(request, caller.principal())
                        .whenComplete((response, thrown) ->
                                stream.later(() -> committed(sent, response, thrown)));
    }

    /** Releases revoked partitions of which every delivered record is committed. */
    private void release() {
        List<io.taffrail.api.v1.GroupPosition> released = link == null ? List.of() : released();
        if (!released.isEmpty()) {
            link.send(JoinRequest.newBuilder().addAllReleased(released).build());
        }
    }

    private void committed(
            List<GrantedPosition> positions, CommitResponse response, Throwable thrown) {
        if (thrown != null) {
            LOG.debug("a commit of group {} failed", membership.getGroupId(), thrown);
            Optional<LogFailure> failure = StatusTranslator.fromException(thrown);
            if (failure.isPresent() && !isPassing(StatusTranslator.toStatus(failure.get()))) {
                owner.onOver(StatusTranslator.toStatus(failure.get()));
            } else {
                after(COMMIT_RETRY_MS, this::commitNext);
            }
            return;
        }
        boolean repeats = false;
        List<GrantedPosition> stored = new ArrayList<>();
        for (int i = 0; i < positions.size(); i++) {
            GrantedPosition position = positions.get(i);
            if (response.getResults(i).getCode() == Code.OK.value()) {
                state.committed(position);
                stored.add(position);
            } else if (isPassing(response.getResults(i))) {
                repeats = true;
            } else if (!isLoss(response.getResults(i))) {
                owner.onOver(response.getResults(i));
                return;
            } else {
                LOG.debug("{} was not committed: {}", position, response.getResults(i));
                if (state.lost(position)) { // else the member may have a newer grant by now
                    reportLoss(position);
                }
            }
        }
        if (!stored.isEmpty()) {
            owner.onCommitted(stored);
            release();
        }
        if (repeats) {
            after(COMMIT_RETRY_MS, this::commitNext);
        } else {
            commitNext();
        }
    }

    /** Reports a partition as lost that the coordinator did not name yet. */
    private void reportLoss(GrantedPosition partition) {
        AssignmentChanges changes =
                AssignmentChanges.newBuilder()
                        .addLost(GroupPositionTranslator.toProto(partition))
                        .build();
        owner.onChanged(changes, List.of(partition), List.of(), List.of());
    }

    private static boolean isLoss(Status result) {
        return StatusTranslator.fromStatus(result)
                .map(LogFailure::error)
                .filter(error -> error == LogError.GRANT_LOST || error == LogError.UNKNOWN_TOPIC)
                .isPresent();
    }

    /** Commits what is left, and what the client has processed meanwhile. */
    private void commitNext() {
        committing = false;
        commit();
    }

    @Override
    public void leave() {
        leaving = true;
        if (link == null) {
            owner.onOver(
                    StatusTranslator.toStatus(
                            LogFailure.of(
                                    LogError.LEADER_UNKNOWN,
                                    "the group has no coordinator at present, so the last commits"
                                            + " may be missing")));
            return;
        }
        link.send(
                JoinRequest.newBuilder()
                        .addAllReleased(GroupPositionTranslator.toProto(state.leave()))
                        .setLeave(true)
                        .build());
    }

    @Override
    public void close(boolean mayRun) {
        store(); // positions that waited behind the commit in progress
        if (link != null && mayRun) {
            link.dismiss();
        } else if (link != null) {
            link.disconnect();
        }
        link = null;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the task ends the stream if it fails
    private void after(long delayMs, Runnable task) {
        environment.timer().schedule(() -> stream.later(task), delayMs, TimeUnit.MILLISECONDS);
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(environment.clock().nanoTime());
    }
}
