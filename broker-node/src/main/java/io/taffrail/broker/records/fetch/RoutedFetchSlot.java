// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Code;
import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.records.fetch.NearbyReplicas.Neighbour;
import io.taffrail.broker.records.fetch.ReplicaChooser.Choice;
import io.taffrail.broker.records.fetch.ReplicaChooser.Leader;
import io.taffrail.broker.records.fetch.ReplicaChooser.OwnFollower;
import io.taffrail.broker.records.fetch.ReplicaChooser.RackFollower;
import io.taffrail.broker.records.fetch.ReplicaChooser.Refusal;
import io.taffrail.broker.records.forward.FetchLink;
import io.taffrail.broker.records.forward.FetchLinks;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.Backoff;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.Optional;

/**
 * Serves one partition of a client's stream (a slot) that another broker leads. It reads the
 * nearest replica that serves readers, and moves between replicas without the client noticing
 * (P29). The start offset and all errors come from the leader (P28), and the slot ends with the
 * leadership (P14). Runs on the stream's thread.
 */
final class RoutedFetchSlot implements FetchSlot {
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(250), Duration.ofSeconds(30));
    private static final Demand NO_CREDIT = Demand.newBuilder().setBytes(0).build();

    /** Replica that the slot reads at present. */
    private sealed interface Route {
        SlotSource source();
    }

    /** The leader finds the start, and has no credit for records. */
    private record Starting(SlotSource source) implements Route {}

    private record AtLeader(SlotSource source) implements Route {}

    private record AtNeighbour(SlotSource source, Neighbour broker) implements Route {}

    private record AtOwn(LocalFetchSlot source) implements Route {}

    private final int number;
    private final FetchOpen open;
    private final FetchSlotCredit credit;
    private final MovableStart movableStart;
    private final Elsewhere leader;
    private final ReplicaChooser replicas;
    private final FetchLinks links;
    private final FetchStreamContext parts;
    private final Owner owner;
    private final ReportedPartitionState reported = new ReportedPartitionState();
    private ListenerRegistration leadership = () -> {};
    private Route route; // null before the first and between two
    private FetchSlotCredit
            sourceCredit; // above the client's while that is in debt from a former source
    private Optional<SlotSource> lastOwn = Optional.empty();
    private int returns; // from a follower, each soon after the one before
    private long returnedNanos;
    private boolean creditIsFinal;
    private boolean ended;

    RoutedFetchSlot(
            int number,
            FetchOpen open,
            FetchSlotCredit credit,
            MovableStart movableStart,
            Elsewhere leader,
            FetchLinks links,
            FetchStreamContext parts,
            Owner owner) {
        this.number = number;
        this.open = open;
        this.credit = credit;
        this.movableStart = movableStart;
        this.leader = leader;
        this.replicas =
                new ReplicaChooser(
                        parts.services().nearby(),
                        leader,
                        open.getIsolation(),
                        open.getRouting(),
                        open.getAllowFollower());
        this.links = links;
        this.parts = parts.withResponses(response -> pass(response, parts));
        this.owner = owner;
    }

    @Override
    public int number() {
        return number;
    }

    void open() {
        leadership =
                parts.services()
                        .environment()
                        .forwarding()
                        .whenOver(
                                leader,
                                why ->
                                        parts.stream()
                                                .later(() -> end(StatusTranslator.toStatus(why))));
        Choice nearest = nearest();
        if (nearest instanceof OwnFollower) {
            route = new Starting(openAtLeader(leaveSource().setDemand(NO_CREDIT)));
        } else {
            read(nearest);
        }
    }

    // Choice of the replica

    /** Passes over the own follower while a former read of it hangs, because each holds memory. */
    private Choice nearest() {
        if (lastOwn.isPresent() && lastOwn.get().isStalled(nanoTime())) {
            return replicas.nearestOfOthers();
        }
        return replicas.nearest(
                reported.opened().map(Opened::getLeaderEpoch).orElse(leader.leaderEpoch()));
    }

    private void moveNearer() {
        boolean pauses =
                returns > 0 && nanoTime() - returnedNanos < BACKOFF.after(returns).toNanos();
        if (ended || route instanceof AtOwn || reported.opened().isEmpty() || pauses) {
            return;
        }
        Choice nearest = nearest();
        if (route instanceof Starting
                || nearest instanceof OwnFollower
                || (route instanceof AtLeader && nearest instanceof RackFollower)) {
            read(nearest);
        }
    }

    /** Leaves a follower, and stays away longer if that happens often. */
    private void returnToLeader() {
        boolean again = returns > 0 && nanoTime() - returnedNanos < 2 * BACKOFF.longest().toNanos();
        returns = again ? returns + 1 : 1;
        returnedNanos = nanoTime();
        read(replicas.leaderOnly());
    }

    private void read(Choice choice) {
        switch (choice) {
            case OwnFollower own -> readOwn(own.log());
            case RackFollower follower -> readAt(follower.broker());
            case Leader _ -> route = new AtLeader(openAtLeader(leaveSource()));
            case Refusal refusal -> end(StatusTranslator.toStatus(refusal.failure()));
        }
    }

    private void readAt(Neighbour broker) {
        route =
                new AtNeighbour(
                        openAt(
                                links.to(broker.brokerId(), broker.address()),
                                leaveSource().setAllowFollower(true)),
                        broker);
    }

    private void readOwn(ReadableLog log) {
        LocalFetchSlot slot;
        try {
            slot =
                    new LocalFetchSlot(
                            number,
                            leaveSource().build(),
                            parts,
                            (source, last) -> onSourceEnd(last));
        } catch (RefusedException e) {
            throw new IllegalStateException("options that were valid are refused", e);
        }
        route = new AtOwn(slot);
        lastOwn = Optional.of(slot);
        slot.continueAt(
                log,
                reported.next().getOffset(),
                reported.opened().orElseThrow().getPartitionCount());
    }

    /**
     * Opens a slot that only a leader accepts, so that brokers with different metadata form no
     * loop.
     */
    private SlotSource openAtLeader(FetchOpen.Builder request) {
        return openAt(
                links.to(leader.leaderId(), leader.leaderAddress()),
                request.setAllowFollower(false));
    }

    private SlotSource openAt(FetchLink link, FetchOpen.Builder request) {
        ForwardedFetchSlot slot = new ForwardedFetchSlot(number, link, parts, this::onSourceEnd);
        slot.open(request.build(), leader);
        return slot;
    }

    /**
     * Drops the present source with its responses in flight. Returns the request with which the
     * next one continues.
     */
    private FetchOpen.Builder leaveSource() {
        releaseSource();
        sourceCredit = credit.withoutDebt();
        FetchOpen.Builder request = open.toBuilder();
        if (open.hasDemand()) {
            request.setDemand(sourceCredit.asDemand());
        }
        if (reported.opened().isPresent()) {
            request.setStart(StartPosition.newBuilder().setPosition(reported.next()));
        }
        return request;
    }

    private void releaseSource() {
        if (route != null) {
            route.source().release();
            route = null;
        }
    }

    // Events of the source

    private void pass(StreamResponse response, FetchStreamContext client) {
        FetchResponse header = corrected((FetchResponse) response.header());
        credit.spend(header.getCostBytes(), header.getCostRecords());
        sourceCredit.spend(header.getCostBytes(), header.getCostRecords());
        movableStart.onSent(header.getCostRecords());
        if (route instanceof AtOwn) {
            parts.services().observer().servedByFollower(header.getCostBytes());
        }
        client.responses().accept(response.withHeader(header)); // may close this slot
        endIfCreditIsSpent();
        moveNearer();
    }

    private FetchResponse corrected(FetchResponse header) {
        return route instanceof AtOwn
                ? reported.fromOwnFollower(header)
                : reported.fromOtherBroker(header);
    }

    private void onSourceEnd(FetchResponse last) {
        if (last.getClosed().getCode() != Code.OK_VALUE && isAtFollower()) {
            returnToLeader();
        } else if (route instanceof AtLeader
                && movableStart.movesFrom(reported.next().getOffset(), last.getClosed())) {
            FetchOpen.Builder request = leaveSource();
            request.getStartBuilder().setAnchor(Anchor.ANCHOR_EARLIEST);
            route = new AtLeader(openAtLeader(request));
        } else if (last.hasNext()) {
            finish(corrected(last));
        } else {
            end(last.getClosed());
        }
    }

    private boolean isAtFollower() {
        return route instanceof AtOwn || route instanceof AtNeighbour;
    }

    // Events of the stream

    @Override
    public void grant(Demand demand) throws RefusedException {
        credit.grant("demand", demand);
        if (!(route instanceof Starting)) {
            Demand surplus = credit.surplusOver(sourceCredit);
            sourceCredit.grant("demand", surplus);
            route.source().grant(surplus);
        }
    }

    @Override
    public void onHalfClose() {
        creditIsFinal = true;
        endIfCreditIsSpent();
    }

    private void endIfCreditIsSpent() {
        if (creditIsFinal && reported.opened().isPresent() && !credit.isPositive()) {
            end(ReadErrors.OK);
        }
    }

    /** Returns whether the client has chosen this follower, and leaves it after a short silence. */
    boolean owesHeartbeats() {
        return route instanceof AtOwn && !replicas.mayForward();
    }

    @Override
    public void onTick(long nowNanos, long quietNanos) {
        if (isAtFollower() && route.source().isStalled(nowNanos)) {
            if (route instanceof AtNeighbour silent) {
                parts.services().nearby().avoid(silent.broker());
            }
            returnToLeader();
        } else if (route instanceof AtOwn own) {
            own.source().onTick(nowNanos, quietNanos);
        } else if (route instanceof Starting && nearest() instanceof Refusal) {
            returnToLeader(); // which this broker may be unable to reach
        } else {
            moveNearer();
        }
    }

    // The end

    @Override
    public void end(Status why) {
        finish(reported.toResponse().setSlot(number).setClosed(why).build());
    }

    private void finish(FetchResponse last) {
        if (!ended) {
            release();
            owner.onEnd(this, last);
        }
    }

    @Override
    public void release() {
        ended = true;
        leadership.close();
        releaseSource();
    }

    private long nanoTime() {
        return parts.services().environment().clock().nanoTime();
    }
}
