// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.taffrail.api.RecordBatchTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.broker.records.trace.TraceContext;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.ProducedBatch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Appends batches that this broker itself writes, to any partition and with {@code ACKS_ALL}. If
 * another broker leads the partition, the batch is forwarded. Thread-safe.
 */
public final class InternalAppends {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ProduceServices services;
    private final OpenWriteCalls writes;

    InternalAppends(ProduceServices services, OpenWriteCalls writes) {
        this.services = services;
        this.writes = writes;
    }

    /**
     * Result of an append.
     *
     * @param baseOffset offset of its first record, unless it has failed
     * @param failure reason why it is not known to be committed
     */
    public record Result(long baseOffset, Optional<LogFailure> failure) {
        public static Result of(LogFailure why) {
            return new Result(-1, Optional.of(why));
        }
    }

    /** Appends a batch without a producer id, once. */
    public CompletableFuture<Result> append(PartitionQuery partition, ProducedBatch batch) {
        return services.partitions()
                .find(partition)
                .thenCompose(found ->
                        found.match(
                                here -> appendUnlessStopping(here.leader(), batch),
                                leader -> forward(leader, batch),
                                InternalAppends::failed));
    }

    private CompletableFuture<Result> appendUnlessStopping(
            PartitionLeader leader, ProducedBatch batch) {
        return writes.append(() -> append(leader, batch))
                .orElseGet(() ->
                        failed(LogFailure.of(LogError.SHUTTING_DOWN, "this broker is stopping")));
    }

    private static CompletableFuture<Result> append(PartitionLeader leader, ProducedBatch batch) {
        return leader.submit(List.of(batch), OptionalLong.empty(), Acks.ALL, TIMEOUT, () -> true)
                .thenCompose(ticket ->
                        ticket instanceof AppendTicket.Refused refused
                                ? failed(refused.failure())
                                : acknowledged((AppendTicket.Accepted) ticket));
    }

    private static CompletableFuture<Result> acknowledged(AppendTicket.Accepted ticket) {
        long baseOffset = ((AppendResult.Appended) ticket.results().get(0)).baseOffset();
        return ticket.acknowledged().thenApply(failure -> new Result(baseOffset, failure));
    }

    private CompletableFuture<Result> forward(
            PartitionLookup.Elsewhere leader, ProducedBatch batch) {
        ProduceRequest.Builder request =
                ProduceRequest.newBuilder().addBatches(RecordBatchTranslator.toProto(batch));
        request.getOpenBuilder()
                .setAcks(io.taffrail.api.v1.Acks.ACKS_ALL)
                .setTimeoutMs((int) TIMEOUT.toMillis());
        return services.forwarding()
                .append(request.build(), TraceContext.NONE, leader)
                .thenApply(outcome ->
                        outcome.match(
                                answer ->
                                        new Result(answer.ack().getBaseOffset(), Optional.empty()),
                                why -> Result.of(failure(why))));
    }

    private static LogFailure failure(Status why) {
        return StatusTranslator.fromStatus(why)
                .orElseGet(() -> LogFailure.of(LogError.LEADER_UNKNOWN, why.getMessage()));
    }

    private static CompletableFuture<Result> failed(LogFailure why) {
        return CompletableFuture.completedFuture(Result.of(why));
    }
}
