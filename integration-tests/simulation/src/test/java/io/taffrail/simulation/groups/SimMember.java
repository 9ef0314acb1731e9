// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Joined;
import io.taffrail.api.v1.Membership;
import io.taffrail.model.RefusedException;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.testsupport.SimulatedExecutor;
import io.taffrail.testsupport.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Process of a member of the group. It keeps one stream open, through any broker. */
public abstract class SimMember {
    private static final int WORK_MS = 60;
    private static final int RECONNECT_MS = 200;

    final SimCluster cluster;
    final GroupInvariants invariants;
    final SimDoor door;

    private final SimGroup group;
    private final SimulatedProcess process;
    private final SimulatedExecutor thread;
    private final String name;
    private final Membership.Builder terms;
    private Optional<ClientCall<?, ?>> stream = Optional.empty();
    private final List<Status.Code> ends = new ArrayList<>();
    private boolean joined;
    private boolean broken; // until it has joined again
    private boolean leaving;
    private long heardMs;
    private long stalledUntilMs;
    private long mayBeReplacedUntilMs;

    SimMember(SimCluster cluster, SimGroup group, String label, Membership terms) {
        this.cluster = cluster;
        this.group = group;
        this.invariants = group.invariants();
        this.process =
                new SimulatedProcess(
                        cluster.world().scheduler(),
                        label,
                        failure -> cluster.world().failed(label, failure));
        this.thread = process.executor("member");
        this.door = cluster.clients().door(process);
        this.name = terms.getMemberId();
        this.terms = terms.toBuilder();
    }

    /** Opens a stream with {@link #call}, and sends its first request. */
    abstract void open(Membership.Builder membership);

    /** Processes some records, and commits them. */
    abstract void work();

    /** Sends the request that ends the membership. */
    abstract void sendLeave();

    /** Returns the longest silence after which the member tries another broker. */
    abstract long patienceMs();

    /** Returns whether the member works on a response, and requests the next one itself. */
    boolean isBusy() {
        return false;
    }

    /** Returns the member id that the process was started with, which may be empty. */
    final String name() {
        return name;
    }

    /** Returns the member id if the present stream was accepted. */
    final Optional<String> joinedAs() {
        return joined ? Optional.of(terms.getMemberId()) : Optional.empty();
    }

    /** Returns the codes with which its streams have ended. */
    final List<Status.Code> ends() {
        return ends;
    }

    final long nowMs() {
        return group.nowMs();
    }

    final Random random() {
        return cluster.world().random();
    }

    final void start() {
        thread.execute(this::connect);
        thread.execute(this::step);
    }

    private void step() {
        if (isBusy()) {
            heardMs = nowMs();
        } else if (stream.isPresent() && nowMs() - heardMs > patienceMs()) {
            reconnect();
        }
        if (!leaving && nowMs() >= stalledUntilMs) {
            work();
        }
        within(WORK_MS, this::step);
    }

    private void within(int ms, Runnable task) {
        after(1 + random().nextInt(ms), task);
    }

    final void after(int ms, Runnable task) {
        var _ = thread.schedule(task, ms, TimeUnit.MILLISECONDS);
    }

    // The stream

    private void connect() {
        if (leaving) {
            kill();
        } else if (isBusy()) {
            within(WORK_MS, this::connect);
        } else {
            heardMs = nowMs();
            door.rotate();
            open(terms.clone());
        }
    }

    final <Q, R> ClientCall<Q, R> call(MethodDescriptor<Q, R> method, Consumer<R> receiver) {
        ClientCall<Q, R> call = door.channel().newCall(method, CallOptions.DEFAULT);
        stream = Optional.of(call);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        if (stream.equals(Optional.of(call))) {
                            heardMs = nowMs();
                            receiver.accept(response);
                            if (!isBusy()) {
                                call.request(1);
                            }
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (stream.equals(Optional.of(call))) {
                            ended(status);
                        }
                    }
                },
                new Metadata());
        call.request(1);
        return call;
    }

    final void joined(Joined accepted) {
        joined = true;
        broken = false;
        terms.setMemberId(accepted.getMemberId());
        cluster.world().note(this + " has joined as " + accepted.getMemberId());
    }

    private void ended(Status status) {
        cluster.world().note("the stream of " + this + " ends: " + status);
        ends.add(status.getCode());
        boolean nameIsTaken = !name.isEmpty() && status.getCode() == Status.Code.ALREADY_EXISTS;
        if (status.getCode() != Status.Code.UNAVAILABLE
                && !nameIsTaken
                && !(leaving && status.isOk())) {
            cluster.world().failed(toString(), status.asException());
        }
        stream = Optional.empty();
        joined = false;
        within(nameIsTaken ? 5 * RECONNECT_MS : RECONNECT_MS, this::connect);
    }

    static List<GrantedPosition> toModel(List<GroupPosition> positions) {
        try {
            return GroupPositionTranslator.toModel("positions", positions);
        } catch (RefusedException e) {
            throw new IllegalStateException(e);
        }
    }

    // Faults

    /** Returns whether a fault allows that it processes beside the next owner (invariant 5). */
    final boolean mayBeReplaced() {
        return broken || nowMs() < mayBeReplacedUntilMs || group.wasSilenced();
    }

    public final boolean isWorking() {
        return !process.isPaused() && nowMs() >= stalledUntilMs;
    }

    /** Breaks its stream, and opens the next one at once. */
    final void reconnect() {
        stream.ifPresent(call -> {
            cluster.world().note(this + " breaks its stream");
            broken = true;
            call.cancel("the connection broke", null);
            stream = Optional.empty();
            joined = false;
            thread.execute(this::connect);
        });
    }

    /** Processes nothing for a time, while its stream continues (G12). */
    public final void stall(Duration time) {
        stalledUntilMs = nowMs() + time.toMillis();
    }

    /** Stops the whole process for a time. */
    public final void pause(Duration time) {
        mayBeReplacedUntilMs =
                Math.max(mayBeReplacedUntilMs, nowMs() + time.toMillis() + SimGroup.SESSION_MS);
        process.pause();
        cluster.world().scheduler().after(time, process::resume);
    }

    public final void leave() {
        thread.execute(() -> {
            leaving = true;
            sendLeave();
        });
    }

    final void kill() {
        process.end();
        cluster.world().network().ended(process);
    }

    @Override
    public final String toString() {
        return process.toString();
    }
}
