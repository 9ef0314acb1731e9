// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static io.taffrail.model.Invariants.check;

import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Limits the memory of all responses that wait for slow clients. A client that holds nothing always
 * gets {@value #FLOOR_BYTES} bytes, so that slow clients cannot starve the others by holding
 * everything. The sum can therefore exceed the limit by one floor for each client, and by what
 * single batches need beyond their reservation. Thread-safe.
 */
public final class ResponseMemoryBudget {
    /** Bytes that a client which holds nothing gets even if the budget is used up. */
    public static final int FLOOR_BYTES = 64 << 10;

    private final long limitBytes;
    private final LongConsumer whenChanged;
    private final AtomicLong heldBytes = new AtomicLong();
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    /**
     * Creates an empty budget.
     *
     * @param whenChanged receives the difference each time the sum changes
     */
    public ResponseMemoryBudget(long limitBytes, LongConsumer whenChanged) {
        this.limitBytes = limitBytes;
        this.whenChanged = whenChanged;
    }

    /** Returns the bytes of all responses that are not sent yet. */
    public long heldBytes() {
        return heldBytes.get();
    }

    /** Returns a new share for one client. */
    public ClientAllowance share() {
        return new ClientAllowance();
    }

    private void add(long bytes) {
        heldBytes.addAndGet(bytes);
        whenChanged.accept(bytes);
    }

    private void callWaiting() {
        for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
            next.run();
        }
    }

    /** Part of the budget that one client uses. */
    public final class ClientAllowance {
        private final AtomicLong heldHere = new AtomicLong();

        private ClientAllowance() {}

        /** Returns the bytes that this client holds. */
        public long heldBytes() {
            return heldHere.get();
        }

        /**
         * Reserves up to {@code wantedBytes} for a response. Returns empty if there is no room now.
         * This client then holds something, and its release calls the listeners of {@link
         * #whenRoom}.
         */
        public Optional<Charge> reserve(int wantedBytes) {
            while (true) {
                long held = heldBytes.get();
                int floor = Math.min(wantedBytes, FLOOR_BYTES);
                long room = Math.min(wantedBytes, limitBytes - held);
                if (room < floor) {
                    if (heldHere.get() > 0) {
                        return Optional.empty();
                    }
                    room = floor;
                }
                if (heldBytes.compareAndSet(held, held + room)) {
                    whenChanged.accept(room);
                    heldHere.addAndGet(room);
                    return Optional.of(new Charge(this, (int) room));
                }
            }
        }

        /**
         * Calls {@code listener} once, on any thread, when there may be room again. It must not
         * block.
         */
        public void whenRoom(Runnable listener) {
            waiting.add(listener);
            if (heldHere.get() == 0 || limitBytes - heldBytes.get() >= FLOOR_BYTES) {
                callWaiting(); // bytes may have been released since the reservation failed
            }
        }
    }

    /** Reserved bytes of one response. Belongs to one thread at a time. */
    public final class Charge {
        private final ClientAllowance share;
        private int bytes;
        private boolean released;

        private Charge(ClientAllowance share, int bytes) {
            this.share = share;
            this.bytes = bytes;
        }

        /** Returns the reserved bytes, or the bytes in use after {@link #resize}. */
        public int bytes() {
            return bytes;
        }

        /**
         * Sets the bytes that the response really needs: fewer than reserved, or up to one batch
         * more.
         */
        public void resize(int actualBytes) {
            check(!released, "a charge of %d bytes was released", bytes);
            int difference = actualBytes - bytes;
            bytes = actualBytes;
            change(difference);
        }

        /** Returns the bytes to the budget. Later calls have no effect. */
        public void release() {
            if (!released) {
                released = true;
                change(-bytes);
            }
        }

        private void change(int difference) {
            share.heldHere.addAndGet(difference);
            add(difference);
            if (difference < 0) {
                callWaiting();
            }
        }
    }
}
