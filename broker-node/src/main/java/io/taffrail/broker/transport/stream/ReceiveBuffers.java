// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static io.taffrail.model.Invariants.check;

import io.grpc.KnownLength;
import io.taffrail.api.ReceivedMessage;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Direct memory for received records, from which they are written to their log without another
 * copy. A message that finds no room is read into the heap. Thread-safe.
 *
 * <p>Messages are placed one after the other in a slab, which is used again when all their loans
 * have ended. Ending a loan too early would change records that wait for their write, so code that
 * is not sure just drops it. That leaks nothing: the garbage collector frees the slab once the last
 * view of it is gone, and then a new one may be allocated.
 */
public final class ReceiveBuffers {
    /** Size of a slab, and so of the largest message. A batch has at most 1 MiB by default. */
    static final int SLAB_BYTES = 2 << 20;

    /** Size below which an array costs less than a loan and its views. */
    static final int MIN_BYTES = 512;

    private static final Logger LOG = LoggerFactory.getLogger(ReceiveBuffers.class);
    private static final Cleaner CLEANER = Cleaner.create();

    private final AtomicLong unallocatedBytes;
    private final Deque<Slab> spares = new ArrayDeque<>(); // guarded by this
    private Slab current; // guarded by this; null before the first message, or without room

    /** Creates a pool that takes its memory on demand, up to {@code maxBytes}. */
    public ReceiveBuffers(long maxBytes) {
        this.unallocatedBytes = new AtomicLong(maxBytes);
    }

    /** Right to read received bytes. */
    public interface Loan {
        /** Loan of bytes on the heap. */
        Loan NONE =
                new Loan() {
                    @Override
                    public Loan share() {
                        return this;
                    }

                    @Override
                    public void end() {}
                };

        /** Returns another loan of the same bytes. This one must not have ended. */
        Loan share();

        /** Promises that no view of the bytes is read again. Later calls have no effect. */
        void end();

        default boolean isNone() {
            return equals(NONE);
        }
    }

    /** Message that is valid until its loan ends. */
    public record Lent(ReceivedMessage message, Loan loan) {}

    /**
     * Reads one complete message from the transport.
     *
     * @throws io.grpc.StatusRuntimeException if that fails; it ends the call
     */
    public Lent read(InputStream stream) {
        int bytes = knownLength(stream);
        SlabLoan loan = bytes < MIN_BYTES || bytes > SLAB_BYTES ? null : borrow(bytes);
        return loan == null
                ? new Lent(ReceivedMessage.read(stream), Loan.NONE)
                : new Lent(
                        ReceivedMessage.read(stream, loan.slab.memory.slice(loan.at, bytes)), loan);
    }

    private static int knownLength(InputStream stream) {
        try {
            return stream instanceof KnownLength ? stream.available() : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns null if there is no room. */
    private synchronized SlabLoan borrow(int bytes) {
        if (current == null || SLAB_BYTES - current.usedBytes < bytes) {
            current = spares.isEmpty() ? allocate() : spares.pop();
        }
        if (current == null) {
            return null;
        }
        SlabLoan loan = new SlabLoan(current, current.usedBytes);
        current.loans++;
        current.usedBytes += bytes;
        return loan;
    }

    /** Returns null at the limit. */
    private Slab allocate() {
        if (unallocatedBytes.get() < SLAB_BYTES) {
            return null;
        }
        ByteBuffer memory;
        try {
            memory = ByteBuffer.allocateDirect(SLAB_BYTES);
        } catch (OutOfMemoryError e) {
            unallocatedBytes.set(0); // each attempt stops this event loop for half a second
            LOG.warn(
                    "the direct memory is used up, so more records wait in the heap until this node is restarted. Raise -XX:MaxDirectMemorySize: {}",
                    e.getMessage());
            return null;
        }
        AtomicLong unallocated = unallocatedBytes; // the action must not refer to this pool
        unallocated.addAndGet(-SLAB_BYTES);
        CLEANER.register(memory, () -> unallocated.addAndGet(SLAB_BYTES));
        return new Slab(memory);
    }

    /** Piece of the memory. Guarded by the pool. */
    private static final class Slab {
        final ByteBuffer memory;
        int usedBytes;
        int loans;

        Slab(ByteBuffer memory) {
            this.memory = memory;
        }
    }

    private final class SlabLoan implements Loan {
        private final Slab slab;
        private final int at;
        private boolean ended; // guarded by the pool

        SlabLoan(Slab slab, int at) {
            this.slab = slab;
            this.at = at;
        }

        @Override
        public Loan share() {
            synchronized (ReceiveBuffers.this) {
                check(!ended, "a loan is shared after its end");
                slab.loans++;
                return new SlabLoan(slab, at);
            }
        }

        @Override
        public void end() {
            synchronized (ReceiveBuffers.this) {
                if (!ended && --slab.loans == 0) {
                    slab.usedBytes = 0; // the next message finds the processor's cache warm
                    if (slab != current) {
                        spares.push(slab);
                    }
                }
                ended = true;
            }
        }
    }
}
