// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import com.google.common.primitives.Ints;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Leader of a partition in one epoch, with a reader. Only the newest leader commits entries. */
final class ModelLeader {
    private final ModelCluster cluster;
    private final ModelWorld world;
    private final ModelReplica replica;
    private final int epoch;
    private final PartitionId partition;
    private final CommitQueue commits = new CommitQueue();
    private Map<TransactionId, Long> openSinceMs = Map.of();
    private long readOffset;

    /** Result of an append or of a check. */
    sealed interface Result {
        /** The leader has these records, and they are committed. */
        record Confirmed(ConfirmedShare share) implements Result {}

        /** An earlier attempt has appended the batch. */
        record Duplicate() implements Result {}

        /** The same request would fail again. */
        record Refused() implements Result {}
    }

    ModelLeader(ModelCluster cluster, ModelReplica replica) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.replica = replica;
        this.epoch = replica.epoch();
        this.partition =
                new PartitionId(ModelCluster.OUTPUT, replica.log().partition().partition());
        commits.committed(replica.log().highWatermark());
    }

    ModelReplica replica() {
        return replica;
    }

    int epoch() {
        return epoch;
    }

    /** Returns whether a request waits for a commit. */
    boolean isAwaited() {
        return !commits.isEmpty();
    }

    /** Called when a follower has all entries below {@code endOffset}. */
    void committed(long endOffset) {
        if (endOffset > replica.log().highWatermark()) {
            replica.flush();
            replica.log().advanceHighWatermark(endOffset);
            read();
            commits.committed(endOffset);
        }
    }

    private void whenCommitted(Runnable action) {
        commits.whenCommitted(replica.log().logEndOffset(), action);
    }

    void append(TransactionId id, int sequence, List<Integer> values, Consumer<Result> reply) {
        RecordBatchBuilder batch =
                new RecordBatchBuilder(Compression.NONE)
                        .producer(id.writerId(), id.number(), sequence);
        for (int value : values) {
            batch.append(
                    0,
                    new byte[] {(byte) Transaction.keyOf(value)},
                    Ints.toByteArray(value),
                    List.of());
        }
        AppendResult result =
                ModelWorld.onDisk(() -> replica.log().appendAsLeader(batch.build(), epoch));
        if (result instanceof AppendResult.Appended appended) {
            whenCommitted(() ->
                    reply.accept(
                            new Result.Confirmed(
                                    new ConfirmedShare(
                                            values.size(), appended.lastOffset(), epoch))));
        } else if (result instanceof AppendResult.Duplicate
                || (world.has(TransactionBug.ADOPT_DUPLICATE)
                        && replica.log()
                                .openTransaction(id)
                                .filter(open -> sequence < open.endSequence())
                                .isPresent())) {
            whenCommitted(() -> reply.accept(new Result.Duplicate()));
        } else {
            reply.accept(new Result.Refused());
        }
    }

    /** Confirms a share (T3). */
    void check(TransactionId id, int count, Consumer<Result> reply) {
        Optional<OpenTransactionPart> open =
                replica.log()
                        .openTransaction(id)
                        .filter(share ->
                                share.hasExactly(count)
                                        || world.has(TransactionBug.NO_SHARE_CHECK));
        if (open.isEmpty()) {
            reply.accept(new Result.Refused());
            return;
        }
        commits.whenCommitted(
                world.has(TransactionBug.CHECK_ABOVE_WATERMARK) ? 0 : open.get().lastOffset() + 1,
                () -> reply.accept(new Result.Confirmed(endingAt(open.get(), count))));
    }

    private static ConfirmedShare endingAt(OpenTransactionPart open, int count) {
        return new ConfirmedShare(count, open.lastOffset(), open.leaderEpoch());
    }

    /** Appends a marker (T7). */
    void mark(WriterTransactionPart marker, Runnable confirmed) {
        TransactionId id = new TransactionId(marker.writerId(), marker.share().number());
        ConfirmedShare share = marker.share().records();
        Optional<OpenTransactionPart> open = replica.log().openTransaction(id);
        if (open.isEmpty() && world.has(TransactionBug.SKIP_NEEDLESS_MARKER)) {
            confirmed.run();
            return;
        }
        appendMarker(id, open.map(found -> misread(share, found)).orElse(share));
        if (world.has(TransactionBug.MARKER_IGNORES_NUMBER)) {
            replica.log().openTransactions().stream()
                    .filter(other -> other.writerId() == id.writerId())
                    .forEach(other ->
                            appendMarker(other.id(), endingAt(other, share.recordCount())));
        }
        if (world.has(TransactionBug.CONFIRM_MARKER_EARLY)) {
            confirmed.run();
        } else {
            whenCommitted(confirmed);
        }
    }

    private ConfirmedShare misread(ConfirmedShare share, OpenTransactionPart open) {
        if (world.has(TransactionBug.MARKER_IGNORES_COUNT) && share.recordCount() > 0) {
            return new ConfirmedShare(
                    (int) open.endSequence(), share.lastOffset(), share.leaderEpoch());
        }
        return world.has(TransactionBug.MARKER_IGNORES_EPOCH)
                ? endingAt(open, share.recordCount())
                : share;
    }

    private void appendMarker(TransactionId id, ConfirmedShare share) {
        AppendResult result = ModelWorld.onDisk(() -> replica.log().appendMarker(id, share, epoch));
        if (!(result instanceof AppendResult.Appended)) {
            throw new IllegalStateException("expected a marker to be appended, found " + result);
        }
    }

    /** Asks about the transactions that were already open at the last call (T8). */
    void tick() {
        Map<TransactionId, Long> before = openSinceMs;
        openSinceMs = new HashMap<>();
        for (OpenTransactionPart open : replica.log().openTransactions()) {
            long sinceMs = before.getOrDefault(open.id(), world.nowMs());
            openSinceMs.put(open.id(), sinceMs);
            long ageMs = world.nowMs() - sinceMs;
            if (ageMs > ModelWorld.TIMEOUT_MS && world.has(TransactionBug.LEADER_ABORTS_ALONE)) {
                appendMarker(open.id(), ConfirmedShare.NONE);

            } else if (ageMs > 0 && !world.has(TransactionBug.LEADER_NEVER_ASKS)) {
                ask(open.id(), ageMs);
            }
            if (ageMs > ModelWorld.TIMEOUT_MS
                    && world.has(TransactionBug.OPEN_TRANSACTION_EXPIRES)) {
                replica.alter(StoredTransactions::withoutOpen);
            }
        }
        read();
    }

    private void ask(TransactionId id, long ageMs) {
        CoordinatorEvent question =
                new CoordinatorEvent.Resolve(
                        List.of(
                                new CoordinatorEvent.Resolve.Question(
                                        id.writerId(), id.number(), partition, ageMs)));
        world.<CoordinatorReply>request(
                reply -> cluster.group().at(coordinator -> coordinator.ask(question, reply)),
                answer -> {
                    if (cluster.partition(partition.partition()).isLedBy(this)
                            && replica.log().openTransaction(id).isPresent()) {
                        ((CoordinatorReply.Resolved) answer)
                                .decided()
                                .forEach(marker -> mark(marker, () -> {}));
                    }
                });
    }

    private void read() {
        ModelReplica.Read read = replica.read(readOffset);
        cluster.invariants().read(read);
        readOffset = Math.max(readOffset, read.endOffset());
    }
}
