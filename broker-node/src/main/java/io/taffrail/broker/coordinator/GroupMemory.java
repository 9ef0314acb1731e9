// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.StartQuery;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Counts the heap that the coordinators on this broker use for stored groups, transactional
 * producers (writers), members and requests in progress (G18). It refuses requests when their part
 * of the limit is full, and tells each decision how much room is left. Thread-safe.
 */
public final class GroupMemory {
    private final GroupLimits limits;
    private final long[] requestBytesByPartition = new long[GroupTopic.PARTITIONS];
    private long requestBytes;
    private long storedBytes;
    private long memberBytes;
    private long writerBytes; // part of storedBytes

    /** Use of one share, for metrics. */
    public record Part(String name, long bytes, long limitBytes) {}

    /** Used parts of the memory above which new groups, members and writers are refused. */
    public record Use(double groups, double members, double writers) {}

    public GroupMemory(GroupLimits limits) {
        this.limits = limits;
    }

    public synchronized List<Part> parts() {
        return List.of(
                new Part("stored", storedBytes, limits.storedBytes()),
                new Part("writers", writerBytes, limits.writerBytes()),
                new Part("members", memberBytes, limits.memberBytes()),
                new Part("requests", requestBytes, limits.requestBytes()));
    }

    public synchronized Use use() {
        return new Use(
                (double) storedBytes / limits.storedBytesOfOneOwner(),
                (double) memberBytes / limits.memberBytes(),
                (double) writerBytes / GroupLimits.withoutReserve(limits.writerBytes()));
    }

    // State of the coordinators

    synchronized void add(CoordinatorState state) {
        storedBytes += state.table().bytes();
        memberBytes += state.memberBytes();
        writerBytes += state.table().writers().bytes();
    }

    synchronized void remove(CoordinatorState state) {
        storedBytes -= state.table().bytes();
        memberBytes -= state.memberBytes();
        writerBytes -= state.table().writers().bytes();
    }

    synchronized void replace(CoordinatorState before, CoordinatorState after) {
        remove(before);
        add(after);
    }

    /** Sets memory aside for the positions that a query will find. */
    Lease reserve(StartQuery query) {
        return reserve(query.bytes(), 0, 0);
    }

    /**
     * Sets memory aside for a decision while it is written, because other coordinators decide
     * meanwhile.
     */
    Lease reserve(CoordinatorState before, CoordinatorResult decision) {
        long stored =
                decision.next().table().bytes()
                        - before.table().bytes()
                        + decision.queries().stream().mapToLong(StartQuery::bytes).sum();
        long members = decision.next().memberBytes() - before.memberBytes();
        long writers = decision.next().table().writers().bytes() - before.table().writers().bytes();
        return reserve(Math.max(0, stored), Math.max(0, members), Math.max(0, writers));
    }

    private synchronized Lease reserve(long stored, long members, long writers) {
        storedBytes += stored;
        memberBytes += members;
        writerBytes += writers;
        return new Lease(() -> {
            storedBytes -= stored;
            memberBytes -= members;
            writerBytes -= writers;
        });
    }

    /** Returns the room for a decision about a state that was added. */
    synchronized CoordinatorMemoryBudget roomFor(CoordinatorState state) {
        return new CoordinatorMemoryBudget(
                limits,
                storedBytes - state.table().bytes(),
                memberBytes - state.memberBytes(),
                writerBytes - state.table().writers().bytes());
    }

    // Requests in progress

    /**
     * Admits a request to the coordinator of a partition, or returns empty. Half of the share is
     * for all coordinators, and admits a request of any size until it is full. The other half is
     * divided among them, so that a stalled one does not stop the others.
     */
    public synchronized Optional<Lease> admit(int partition, long bytes) {
        long half = limits.requestBytes() / 2;
        return requestBytes < half
                        || requestBytesByPartition[partition] + bytes
                                <= half / GroupTopic.PARTITIONS
                ? Optional.of(hold(partition, bytes))
                : Optional.empty();
    }

    /** Counts a message that cannot be refused. */
    synchronized Lease hold(int partition, long bytes) {
        requestBytes += bytes;
        requestBytesByPartition[partition] += bytes;
        return new Lease(() -> {
            requestBytes -= bytes;
            requestBytesByPartition[partition] -= bytes;
        });
    }

    /** Returns the failure for a request that was not admitted. */
    public LogFailure busy() {
        return limits.exceeded(
                "the waiting requests of consumer groups",
                limits.requestBytes(),
                "try again later");
    }

    /** Runs a request if it is admitted, and counts it until it completes. */
    public <T> CompletableFuture<T> during(
            int partition, long bytes, Supplier<CompletableFuture<T>> request) {
        Optional<Lease> lease = admit(partition, bytes);
        if (lease.isEmpty()) {
            return CompletableFuture.failedFuture(StatusTranslator.toException(busy()));
        }
        return CompletableFuture.completedFuture(request)
                .thenCompose(Supplier::get)
                .whenComplete((answer, thrown) -> lease.get().end())
                .copy(); // a caller that cancels must not skip the end
    }

    /** Memory that counts until it is returned. */
    public final class Lease {
        private Runnable undo;

        private Lease(Runnable undo) {
            this.undo = undo;
        }

        /** Returns the memory. Later calls have no effect. */
        public void end() {
            synchronized (GroupMemory.this) {
                undo.run();
                undo = () -> {};
            }
        }
    }
}
