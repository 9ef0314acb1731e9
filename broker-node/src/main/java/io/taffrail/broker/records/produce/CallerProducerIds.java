// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.model.batch.WriterIds;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Decides which producer ids the client of one call may use (P23). A principal gets {@link
 * PrincipalProducerIds}. It may also use any other id that was allocated, because it may have got
 * one before the cluster was secured or upgraded. A caller without a principal may use all ids.
 * Checks run one after the other.
 */
final class CallerProducerIds {
    private static final CompletableFuture<Optional<LogFailure>> ALLOWED =
            CompletableFuture.completedFuture(Optional.empty());

    private final CallRights caller;
    private final AllocatedProducerIds allocated;
    private final ClusterView cluster;
    private long lastWriterId; // that has passed
    private long lastOwnId; // spares a stream the hash for each request

    CallerProducerIds(CallRights caller, AllocatedProducerIds allocated, ClusterView cluster) {
        this.cluster = cluster;
        this.caller = caller;
        this.allocated = allocated;
    }

    /** Returns the id that the client gets for a number from the controller. From any thread. */
    long idFor(long number) {
        return caller.principal()
                .map(principal -> PrincipalProducerIds.bind(number, principal))
                .orElse(number);
    }

    /** Checks the ids of the slot that a request opens, and of its batches. */
    CompletableFuture<Optional<LogFailure>> refusal(ProduceRequest request) {
        Optional<LogFailure> ofWriter = refusalOfWriter(request.getOpen().getProducerId());
        for (int i = 0; i < request.getBatchesCount() && ofWriter.isEmpty(); i++) {
            RecordBatch batch = request.getBatches(i);
            ofWriter = refusalOfWriter(batch.getProducerId());
            if (ofWriter.isEmpty() && batch.getProducerEpoch() == TransactionMarkers.STAGED) {
                ofWriter = refusalOfRestored(batch.getProducerId());
            }
        }
        if (ofWriter.isPresent()) {
            return CompletableFuture.completedFuture(ofWriter);
        }
        if (caller.principal().isEmpty()) {
            return ALLOWED;
        }
        // The largest id decides: bound ones are above all others, and allocation has no gaps.
        long largest = unlessOwn(request.getOpen().getProducerId());
        for (RecordBatch batch : request.getBatchesList()) {
            largest = Math.max(largest, unlessOwn(batch.getProducerId()));
        }
        return refusal(largest);
    }

    /**
     * Returns why the client must not use an id. Never fails, and is complete at once unless the
     * controller is asked. Leaves negative ids to the checks of the request.
     */
    CompletableFuture<Optional<LogFailure>> refusal(long id) {
        if (WriterIds.isWriter(id)) {
            return CompletableFuture.completedFuture(refusalOfWriter(id));
        }
        if (caller.principal().isEmpty() || unlessOwn(id) <= 0) {
            return ALLOWED;
        }
        if (PrincipalProducerIds.isBound(id)) {
            return CompletableFuture.completedFuture(Optional.of(deny(id)));
        }
        return allocated
                .find(id)
                .thenApply(answer ->
                        switch (answer) {
                            case ALLOCATED -> Optional.empty();
                            case NOT_ALLOCATED -> Optional.of(deny(id));
                            case TOO_MANY_WAITERS ->
                                    Optional.of(ProducerIdAllocator.tooManyWaiters());
                        });
    }

    /** Keeps later records out of a restored share that waits for its commit (K12). */
    private Optional<LogFailure> refusalOfRestored(long id) {
        return WriterIds.isWriter(id)
                        && WriterIds.numberOf(id)
                                < cluster.image().tiers().backups().firstProducerId()
                ? Optional.of(
                        LogFailure.of(
                                LogError.PRODUCER_FENCED,
                                "the writer was opened before the cluster was restored: open a new one"))
                : Optional.empty();
    }

    /** Returns 0 for an id that is bound to the client, otherwise the id. */
    private long unlessOwn(long id) {
        if (id != lastOwnId
                && PrincipalProducerIds.isBound(id)
                && PrincipalProducerIds.belongsTo(id, caller.principal().orElseThrow())) {
            lastOwnId = id;
        }
        return id == lastOwnId ? 0 : id;
    }

    private LogFailure deny(long id) {
        String principal = caller.principal().orElseThrow();
        LogFailure why =
                LogFailure.of(
                                LogError.ACCESS_DENIED,
                                WriterIds.isWriter(id)
                                        ? "writer %s was not opened by %s; call OpenWriter"
                                                .formatted(WriterIds.format(id), principal)
                                        : "producer id %d was not given to %s; call InitProducer without an id"
                                                .formatted(id, principal))
                        .with("principal", principal)
                        .with("producer_id", id);
        caller.onRefusal().accept(why);
        return why;
    }

    long writerIdFor(int coordinator, long number) {
        return caller.principal()
                .map(principal -> PrincipalProducerIds.bindWriter(coordinator, number, principal))
                .orElseGet(() -> WriterIds.of(coordinator, 0, number));
    }

    /** Returns why the caller may not use an id, if it is that of a writer. */
    Optional<LogFailure> refusalOfWriter(long id) {
        if (!WriterIds.isWriter(id) || id == lastWriterId) {
            return Optional.empty();
        }
        Optional<LogFailure> refusal =
                caller.principal()
                        .filter(principal -> !PrincipalProducerIds.belongsTo(id, principal))
                        .map(principal -> deny(id));
        lastWriterId = refusal.isEmpty() ? id : 0;
        return refusal;
    }
}
