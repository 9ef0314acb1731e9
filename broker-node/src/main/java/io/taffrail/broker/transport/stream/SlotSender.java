// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.grpc.Metadata;
import io.taffrail.api.MessageParts;
import io.taffrail.api.MessagePartsCollector;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget.Charge;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends the responses of a stream's slots (partitions), which take turns. Nothing is read from the
 * logs while the receiver is slow. So a stream holds only what gRPC accepts, one more response, and
 * the results of a few reads ({@link ReadPermits}). Belongs to the stream's thread.
 */
public final class SlotSender {
    /** Part of a stream that has responses to send. */
    public interface Slot {
        /**
         * Does the next thing that can be done, and sends at most one response. Returns whether
         * there may be more to do now; false if the slot has ended.
         */
        boolean step();
    }

    /** Result of a read that ran on another thread. */
    public interface ReadResult {
        /** Sends the result. Returns what {@link Slot#step} would. */
        boolean deliver();

        /** Releases a result that is not delivered, because the stream has ended. */
        void discard();
    }

    /** Number of waiting slots up to which each may read as much as it likes. */
    private static final int FEW_SLOTS = 4;

    private record Finished(Slot slot, ReadPermits.ReadPermit turn, ReadResult result) {}

    private final ServerStream<?, StreamResponse> stream;
    private final Executor readers;
    private final ResponseMemoryBudget.ClientAllowance share;
    private final Queue<Supplier<StreamResponse>> urgent = new ArrayDeque<>();
    private final UniqueQueue<Slot> turns = new UniqueQueue<>();
    private final UniqueQueue<Slot> tailTurns = new UniqueQueue<>();
    private final ReadPermits tailReads;
    private final ReadPermits otherReads;
    private final List<Charge> copied = new ArrayList<>();
    private final Queue<Finished> finished = new ArrayDeque<>();
    private final MessagePartsCollector<StreamResponse> unsent =
            new MessagePartsCollector<>(StreamResponse::ofParts, this::transmit);
    private int allowedPartsBytes;
    private boolean waitingForRoom;

    /**
     * Creates the pump of a stream.
     *
     * @param readers threads that may wait for the disk
     * @param share memory that the stream's responses may occupy
     */
    public SlotSender(
            ServerStream<?, StreamResponse> stream,
            Executor readers,
            ResponseMemoryBudget.ClientAllowance share) {
        this.stream = stream;
        this.readers = readers;
        this.share = share;
        this.tailReads = new ReadPermits(ReadPermits.Kind.TAIL, stream, turns::add);
        this.otherReads = new ReadPermits(ReadPermits.Kind.OTHER, stream, turns::add);
    }

    /** Merges the small responses of a run into one, if the receiver's headers allow that. */
    public void mergeFor(Metadata headers) {
        allowedPartsBytes = MessageParts.allowedBy(headers);
    }

    /** Gives the slot a turn, after the slots that wait for theirs. */
    public void enqueue(Slot slot) {
        turns.add(slot);
    }

    /**
     * Gives a slot at the tail of its log one turn before those that catch up. It has little to
     * send, and its receiver waits for exactly that.
     */
    public void enqueueAtTail(Slot slot) {
        tailTurns.add(slot);
    }

    /** Sends a response before any slot gets a turn. It is created when it can be sent. */
    public void sendFirst(Supplier<StreamResponse> response) {
        urgent.add(response);
    }

    /** Returns how many responses of {@link #sendFirst} are not sent yet. */
    public int urgentResponses() {
        return urgent.size();
    }

    /** Returns how many slots wait for a turn or for their read. */
    public int waitingSlots() {
        return turns.size()
                + tailTurns.size()
                + tailReads.waitingSlots()
                + otherReads.waitingSlots();
    }

    /** Returns whether so many slots wait that their reads should be small. */
    public boolean isCrowded() {
        return waitingSlots() > FEW_SLOTS;
    }

    /** Gives the slot no more turns. */
    public void forget(Slot slot) {
        turns.remove(slot);
        tailTurns.remove(slot);
        tailReads.forget(slot);
        otherReads.forget(slot);
    }

    // Sending

    /** Sends what can be sent now. */
    public void run() {
        runWhile(() -> true);
    }

    /** Sends what can be sent now, as long as the receiver accepts more. */
    public void runWhile(BooleanSupplier accepts) {
        while (stream.isReady() && accepts.getAsBoolean() && turn()) {
            // one response at a time
        }
        flush();
    }

    /** Returns whether there was something to do. */
    private boolean turn() {
        releaseCopied();
        if (!urgent.isEmpty()) {
            send(urgent.remove().get());
            return true;
        }
        if (!tailTurns.isEmpty() && !waitingForRoom) {
            step(tailTurns.removeFirst());
            return true;
        }
        if (!finished.isEmpty()) {
            Finished next = finished.remove();
            boolean hasMore = next.result().deliver();
            next.turn().end(); // before the slot that has just read gets another turn
            again(next.slot(), hasMore);
            return true;
        }
        if (waitingForRoom) {
            return false;
        }
        if (turns.isEmpty()) {
            return false;
        }
        step(turns.removeFirst());
        return true;
    }

    private void step(Slot slot) {
        again(slot, slot.step());
        tailReads.stepped(slot);
        otherReads.stepped(slot);
    }

    private void again(Slot slot, boolean hasMore) {
        if (hasMore) {
            enqueue(slot);
        }
    }

    /** Sends a response and closes it, at the latest at the end of the next run. */
    public void send(StreamResponse response) {
        unsent.send(response, response.serializedBytes(), allowedPartsBytes);
    }

    /** Sends the responses that wait to be merged. */
    public void flush() {
        unsent.flush();
    }

    private void transmit(StreamResponse response) {
        try (response) {
            stream.send(response);
            response.takeCharges(copied::add); // gRPC has a copy of those bytes now
        }
    }

    /** Releases bytes that gRPC copied: they count until gRPC asks for more. */
    private void releaseCopied() {
        copied.forEach(Charge::release);
        copied.clear();
    }

    // Reads that may wait for the disk

    /**
     * Returns whether the slot may start a read now. If not, it gets a turn when it may.
     *
     * @param tail whether the read only copies entries that were just appended
     */
    public boolean mayRead(Slot slot, boolean tail) {
        return (tail ? tailReads : otherReads).isFreeFor(slot);
    }

    /**
     * Runs a read on another thread, and then delivers its result in a turn of the slot. Even a
     * read of the page cache can wait, for a write to the same file.
     *
     * @param limitBytes maximum size of the result, from {@link AdaptiveReadSize}
     */
    public void read(
            Slot slot, boolean tail, int limitBytes, LogQueues log, Supplier<ReadResult> read) {
        deliverWhenDone(
                slot,
                tail,
                limitBytes,
                CompletableFuture.supplyAsync(read, readers(log, tail, limitBytes)));
    }

    /**
     * Takes a turn for a read that has just started, and delivers its result as {@link #read} does.
     */
    public void deliverWhenDone(
            Slot slot, boolean tail, int limitBytes, CompletableFuture<ReadResult> read) {
        ReadPermits.ReadPermit turn = (tail ? tailReads : otherReads).take(slot, limitBytes);
        stream.whenDone(
                read,
                result -> {
                    turn.returned();
                    finished.add(new Finished(slot, turn, result));
                },
                ReadResult::discard);
    }

    /** Returns the executor for reads of this stream, at the tail of a log or anywhere in it. */
    public Executor readers(LogQueues log, boolean tail, int limitBytes) {
        return tail
                ? log.tailReads(stream.memory(), limitBytes)
                : log.reads(stream.memory().inTurns(readers, limitBytes));
    }

    // Memory

    /**
     * Reserves up to {@code wantedBytes} for a response of the slot. If there is no room, returns
     * empty, and the slot gets a turn when there is.
     */
    public Optional<Charge> reserve(Slot slot, int wantedBytes) {
        Optional<Charge> room = share.reserve(wantedBytes);
        if (room.isEmpty()) {
            enqueue(slot);
            waitingForRoom = true;
            share.whenRoom(() -> stream.later(() -> waitingForRoom = false));
        }
        return room;
    }

    /** Discards what will not be sent, because the stream has ended. */
    public void release() {
        finished.forEach(each -> each.result().discard());
        finished.clear();
        flush(); // only closes them
    }

    /** Called when gRPC holds no more responses of the stream. */
    public void onTransportDone() {
        releaseCopied();
    }
}
