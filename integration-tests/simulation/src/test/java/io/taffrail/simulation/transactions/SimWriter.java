// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.taffrail.api.v1.Acks;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.CloseWriterRequest;
import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.TransactionServiceGrpc.TransactionServiceFutureStub;
import io.taffrail.api.v1.Writer;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimWorld;
import io.taffrail.simulation.groups.SimGroup;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Client that runs transactions with bare stubs: in one call, or with shares that it appends
 * itself. It loses answers, stalls beyond its timeout, and crashes.
 */
final class SimWriter {
    private static final int TIMEOUT_MS = 2_000;
    private static final int LONGEST_PAUSE_MS = 150;
    private static final int LONGEST_RIVAL_PAUSE_MS = 3_000; // lets the writer with its name work
    private static final int MISHAPS = 12; // each kind happens to one request in twelve

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimDoor door;
    private final TransactionOutcomes outcomes;
    private final String name;
    private Writer writer = Writer.getDefaultInstance();
    private int number;
    private boolean stopped;
    private boolean idle;

    SimWriter(SimCluster cluster, TransactionOutcomes outcomes, String name) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.door = cluster.clients().door();
        this.outcomes = outcomes;
        this.name = name;
    }

    void start() {
        later(name.isEmpty() ? LONGEST_PAUSE_MS : LONGEST_RIVAL_PAUSE_MS, () -> open(this::next));
    }

    void stop() {
        stopped = true;
    }

    boolean isIdle() {
        return idle;
    }

    private boolean mishap() {
        return world.random().nextInt(MISHAPS) == 0;
    }

    private void later(int mostMs, Runnable action) {
        world.scheduler().after(Duration.ofMillis(1 + world.random().nextInt(mostMs)), action);
    }

    /** Repeats a call until it is answered, or fails with one of {@code expected}. */
    private <R> void call(
            Function<TransactionServiceFutureStub, ListenableFuture<R>> call,
            Consumer<R> answered,
            Set<LogError> expected,
            Runnable refused) {
        door.call(
                channel -> call.apply(TransactionServiceGrpc.newFutureStub(channel)),
                answered,
                failure -> {
                    if (failure.filter(each -> expected.contains(each.error())).isPresent()) {
                        refused.run();
                        return;
                    }
                    failure.filter(each ->
                                    each.error() == LogError.UNKNOWN_PRODUCER
                                            || each.error() == LogError.WRONG_TRANSACTION)
                            .ifPresent(each ->
                                    world.failed("a writer", new AssertionError(each.toString())));
                    later(LONGEST_PAUSE_MS, () -> call(call, answered, expected, refused));
                });
    }

    private <R> void call(
            Function<TransactionServiceFutureStub, ListenableFuture<R>> call,
            Consumer<R> answered) {
        call(call, answered, Set.of(), () -> {});
    }

    private void open(Runnable opened) {
        if (stopped) {
            idle = true;
            return;
        }
        OpenWriterRequest request =
                OpenWriterRequest.newBuilder()
                        .setGroupId(SimGroup.NAME)
                        .setName(name)
                        .setReplaces(writer.getProducerId())
                        .setTimeoutMs(TIMEOUT_MS)
                        .build();
        List<Writer> earlier = outcomes.writers();
        call(
                stub -> stub.openWriter(request),
                answer -> {
                    writer = answer.getWriter();
                    number = 0;
                    outcomes.opened(writer, name, earlier);
                    opened.run();
                },
                Set.of(LogError.PRODUCER_FENCED),
                this::crash);
    }

    private void crash() {
        writer = Writer.getDefaultInstance();
        start();
    }

    private void next() {
        if (stopped) {
            idle = true;
            return;
        }
        boolean moves =
                world.random().nextBoolean() && outcomes.position() < cluster.committedEnd(0);
        TransactionOutcomes.Sent sent =
                outcomes.begin(
                        writer,
                        number++,
                        1 + world.random().nextInt(2),
                        moves ? OptionalLong.of(outcomes.position()) : OptionalLong.empty());
        TransactRequest.Builder request =
                TransactRequest.newBuilder().setWriter(writer).setNumber(sent.number());
        sent.input().ifPresent(offset -> request.addPositions(move(offset, offset + 1)));
        if (world.random().nextBoolean()) {
            append(sent, request);
            return;
        }
        SimTransactions.OUTPUTS.forEach(output ->
                request.addRecordsBuilder()
                        .setTopic(output.topic())
                        .setPartition(output.partition())
                        .addAllRecords(records(sent)));
        commit(sent, request.build());
    }

    private static GroupPosition move(long from, long to) {
        return GroupPosition.newBuilder()
                .setTopic(SimCluster.TOPIC)
                .setFromOffset(from)
                .setPosition(Position.newBuilder().setOffset(to))
                .build();
    }

    private static List<NewRecord> records(TransactionOutcomes.Sent sent) {
        ByteString key = ByteString.copyFromUtf8(WriterIds.format(sent.writer().getProducerId()));
        return sent.values().stream()
                .map(value ->
                        NewRecord.newBuilder()
                                .setKey(key)
                                .setValue(ByteString.copyFromUtf8(value))
                                .build())
                .toList();
    }

    /** Appends the share that the request lacks. After a failure it commits all the same (T3). */
    private void append(TransactionOutcomes.Sent sent, TransactRequest.Builder request) {
        if (request.getSharesCount() == SimTransactions.OUTPUTS.size()) {
            if (mishap()) {
                crash();
            } else {
                later(mishap() ? 2 * TIMEOUT_MS : 1, () -> commit(sent, request.build()));
            }
            return;
        }
        SimTransactions.Output output = SimTransactions.OUTPUTS.get(request.getSharesCount());
        request.addSharesBuilder()
                .setTopic(output.topic())
                .setPartition(output.partition())
                .setRecordCount(sent.values().size());
        AppendRequest append =
                AppendRequest.newBuilder()
                        .setTopic(output.topic())
                        .setPartition(output.partition())
                        .setAcks(Acks.ACKS_ALL)
                        .setProducerId(writer.getProducerId())
                        .setProducerEpoch(sent.number())
                        .addAllRecords(records(sent))
                        .build();
        door.<AppendResponse>call(
                channel -> LogServiceGrpc.newFutureStub(channel).append(append),
                answer -> append(sent, request),
                failure -> append(sent, request));
    }

    private void commit(TransactionOutcomes.Sent sent, TransactRequest request) {
        if (mishap()) { // a first attempt, for whose answer the client does not wait
            door.<TransactResponse>call(
                    channel -> TransactionServiceGrpc.newFutureStub(channel).transact(request),
                    answer -> outcomes.answered(sent, true),
                    failure ->
                            failure.filter(each -> each.error() == LogError.TRANSACTION_ABORTED)
                                    .ifPresent(aborted -> outcomes.answered(sent, false)));
            door.rotate();
        }
        call(
                stub -> stub.transact(request),
                answer -> {
                    outcomes.answered(sent, true);
                    later(LONGEST_PAUSE_MS, this::next);
                },
                Set.of(LogError.TRANSACTION_ABORTED),
                () -> {
                    outcomes.answered(sent, false);
                    start();
                });
    }

    /**
     * Closes all writers to learn their outcomes, and commits the position that follows from these.
     * It is idle once that has succeeded, and no writer lists a share.
     */
    void closeAllAndCommit() {
        close(outcomes.writers().iterator());
    }

    private void close(Iterator<Writer> others) {
        if (!others.hasNext()) {
            open(this::commitPosition);
            return;
        }
        Writer other = others.next();
        call(
                stub -> stub.closeWriter(CloseWriterRequest.newBuilder().setWriter(other).build()),
                answer -> {
                    outcomes.closed(other, answer.getCommittedCount());
                    close(others);
                });
    }

    private void commitPosition() {
        TransactRequest request =
                TransactRequest.newBuilder()
                        .setWriter(writer)
                        .addPositions(move(outcomes.position(), outcomes.position()))
                        .build();
        call(stub -> stub.transact(request), answer -> awaitMarkers());
    }

    private void awaitMarkers() {
        call(
                stub ->
                        stub.describeWriters(
                                DescribeWritersRequest.newBuilder()
                                        .setGroupId(SimGroup.NAME)
                                        .build()),
                answer -> {
                    idle =
                            answer.getWritersList().stream()
                                    .allMatch(each -> each.getUnmarkedCount() == 0);
                    if (!idle) {
                        later(LONGEST_PAUSE_MS, this::awaitMarkers);
                    }
                });
    }
}
