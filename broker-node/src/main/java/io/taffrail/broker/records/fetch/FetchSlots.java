// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Status;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.records.forward.FetchLinks;
import io.taffrail.broker.transport.connection.RequestHeapEstimate;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.SlotTable;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Manages the partitions that one stream reads. Each has a slot: a numbered read within the stream,
 * with its own offset and credit. A slot reads the log of this broker, or has another broker read
 * it. Belongs to the stream's thread.
 */
public final class FetchSlots implements FetchSlot.Owner {
    private static final int TICKS_PER_INTERVAL = 4;
    private static final Duration LONGEST_TICK = Duration.ofMillis(500);

    /** Receiver of what the slots find. */
    public interface Receiver {
        /**
         * Called with a response. Its header is a {@link FetchResponse}. The receiver must pass it
         * to {@link FetchSlots#send}, with this header or another one, or close it.
         */
        void onResponse(StreamResponse response);

        /** Called with the last response of a slot, which says why it has ended. */
        void onEnd(int slot, FetchResponse last);
    }

    private final FetchServices services;
    private final ServerStream<?, StreamResponse> stream;
    private final Receiver receiver;
    private final SlotSender pump;
    private final FetchLinks links;
    private final FetchStreamContext parts;
    private final SlotTable<FetchSlot> slots;
    private boolean halfClosed;

    FetchSlots(FetchServices services, ServerStream<?, StreamResponse> stream, Receiver receiver) {
        FetchEnvironment environment = services.environment();
        this.services = services;
        this.stream = stream;
        this.receiver = receiver;
        this.pump = new SlotSender(stream, environment.readers(), services.budget().share());
        this.links = environment.forwarding().fetchLinks(stream.callbacks());
        this.parts = new FetchStreamContext(services, stream, pump, receiver::onResponse);
        this.slots = new SlotTable<>(services.limits().maxSlotsPerStream());
    }

    // Slots

    /**
     * Opens a slot.
     *
     * @throws RefusedException if the request is invalid, or there are too many slots
     */
    public void open(int number, FetchOpen open) throws RefusedException {
        if (slots.get(number).isPresent()) {
            throw RefusedException.invalidArgument(
                    "slot", "slot %d is already open".formatted(number));
        }
        if (slots.isFull()) {
            throw new RefusedException(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            "a stream has at most %d slots"
                                    .formatted(services.limits().maxSlotsPerStream())));
        }
        long optionsBytes = RequestHeapEstimate.ofSlot(open);
        LocalFetchSlot slot = new LocalFetchSlot(number, open, parts, this);
        slots.add(number, slot);
        slots.keeps(number, optionsBytes);
        services.observer().slots(1);
        Duration tick = services.limits().idleInterval().dividedBy(TICKS_PER_INTERVAL);
        stream.startTicking(tick.compareTo(LONGEST_TICK) < 0 ? tick : LONGEST_TICK);
        slot.open((leader, credit) ->
                route(
                        new RoutedFetchSlot(
                                number,
                                open,
                                credit,
                                slot.movableStart(),
                                leader,
                                links,
                                parts,
                                this)));
    }

    private void route(RoutedFetchSlot routed) {
        slots.replace(routed.number(), routed);
        if (halfClosed) {
            routed.onHalfClose();
        }
        routed.open();
    }

    /**
     * Grants credit to a slot. Has no effect if the slot was closed.
     *
     * @throws RefusedException if the credit is negative
     */
    public void grant(int number, Demand demand) throws RefusedException {
        Optional<FetchSlot> slot = slots.get(number);
        if (slot.isPresent()) {
            slot.get().grant(demand);
        }
    }

    /** Asks a slot to end. The receiver gets its last response. */
    public void close(int number) {
        slots.get(number).ifPresent(slot -> slot.end(ReadErrors.OK));
    }

    /** Ends a slot with an error. Returns false if there is no such slot. */
    boolean end(int number, Status why) {
        Optional<FetchSlot> slot = slots.get(number);
        slot.ifPresent(open -> open.end(why));
        return slot.isPresent();
    }

    /** Notes that a client uses a slot, as {@link SlotTable#mayUse} does. */
    boolean mayUse(int number) {
        return slots.mayUse(number);
    }

    boolean isUsed() {
        return slots.isUsed();
    }

    boolean isEmpty() {
        return slots.isEmpty();
    }

    /** Returns an estimate of the heap that the slots occupy. */
    public long heapBytes() {
        return slots.heapBytes();
    }

    // Sending

    /** Sends a response, and closes it. */
    public void send(StreamResponse response) {
        pump.send(response);
    }

    /** Lets the slots read and send, in turn, as long as the receiver accepts more. */
    public void runWhile(BooleanSupplier accepts) {
        pump.runWhile(accepts);
    }

    SlotSender pump() {
        return pump;
    }

    // Events of the stream

    /** Called when no more credit will be granted. */
    void onHalfClose() {
        halfClosed = true;
        slots.all().forEach(FetchSlot::onHalfClose);
    }

    /** Looks at all slots, so that none needs a timer of its own. */
    public void onTick() {
        long nowNanos = services.environment().clock().nanoTime();
        long intervalNanos = services.limits().idleInterval().toNanos();
        long quietNanos = intervalNanos - intervalNanos / TICKS_PER_INTERVAL;
        links.onTick();
        boolean heartbeatSent = false;
        for (FetchSlot slot : slots.all()) {
            // One response shows a reader of followers that this broker is alive (P29).
            boolean beats =
                    !heartbeatSent
                            && slot instanceof RoutedFetchSlot routed
                            && routed.owesHeartbeats();
            slot.onTick(nowNanos, beats ? 0 : quietNanos);
            heartbeatSent |= beats;
        }
    }

    /** Releases everything, because the stream has ended. */
    public void release() {
        List<FetchSlot> left = slots.removeAll();
        left.forEach(FetchSlot::release);
        links.cancel();
        pump.release();
        services.observer().slots(-left.size());
    }

    /** Called when the transport holds no more responses of the stream. */
    public void onTransportDone() {
        pump.onTransportDone();
    }

    // Events of slots

    @Override
    public void onEnd(FetchSlot slot, FetchResponse last) {
        slots.close(slot.number());
        services.observer().slots(-1);
        receiver.onEnd(slot.number(), last);
    }
}
