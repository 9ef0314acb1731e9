// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.taffrail.api.v1.Acks;
import io.taffrail.api.v1.AddToTransactionRequest;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.EndTransactionRequest;
import io.taffrail.api.v1.EndTransactionResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.StagePositionsRequest;
import io.taffrail.api.v1.StagePositionsResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Kafka's producer with its gateway. Each transaction writes its name to both partitions of a topic
 * and into the metadata of a position. Requests are repeated, some long after their answer, and the
 * producer crashes now and then.
 */
final class KafkaTransactionWriter {
    static final String TOPIC = "staged";
    static final int PARTITIONS = 2;

    private static final Set<LogError> FINAL =
            Set.of(
                    LogError.TRANSACTION_ABORTED,
                    LogError.PRODUCER_FENCED,
                    LogError.OUT_OF_ORDER_SEQUENCE,
                    LogError.UNKNOWN_PRODUCER);

    private final SimWorld world;
    private final SimDoor door;
    private final String name;
    private final List<String> committed = new ArrayList<>();
    private int[] sequences;
    private Writer writer;
    private int serial;
    private boolean stopped;
    private boolean idle;

    KafkaTransactionWriter(SimCluster cluster, String name) {
        this.world = cluster.world();
        this.door = cluster.clients().door();
        this.name = name;
    }

    /** Returns the id of its group, which is that of none of its writers. */
    String group() {
        return "input-" + name;
    }

    List<String> committed() {
        return committed;
    }

    boolean stopsAndIsIdle() {
        stopped = true;
        return idle;
    }

    private void later(int mostMs, Runnable action) {
        world.scheduler().after(Duration.ofMillis(1 + world.random().nextInt(mostMs)), action);
    }

    private <R> void call(
            Function<Channel, ListenableFuture<R>> call, Consumer<R> answered, Runnable refused) {
        door.call(
                call,
                answered,
                failure -> {
                    if (failure.filter(each -> FINAL.contains(each.error())).isPresent()) {
                        refused.run();
                    } else {
                        later(100, () -> call(call, answered, refused));
                    }
                });
    }

    void start() {
        OpenWriterRequest request =
                OpenWriterRequest.newBuilder()
                        .setStaged(true)
                        .setGroupId(name)
                        .setName(name)
                        .setTimeoutMs(4_000)
                        .setInstanceId(++serial)
                        .build();
        call(
                channel -> TransactionServiceGrpc.newFutureStub(channel).openWriter(request),
                opened -> {
                    writer = opened.getWriter();
                    sequences = new int[PARTITIONS];
                    begin();
                },
                this::start);
    }

    private void begin() {
        if (stopped) {
            idle = true;
            return;
        }
        AddToTransactionRequest.Builder request =
                AddToTransactionRequest.newBuilder().setWriter(writer).addGroupIds(group());
        IntStream.range(0, PARTITIONS)
                .forEach(number ->
                        request.addPartitionsBuilder().setTopic(TOPIC).setPartition(number));
        String value = name + "-" + ++serial;
        call(
                channel ->
                        TransactionServiceGrpc.newFutureStub(channel)
                                .addToTransaction(request.build()),
                added -> write(value, added.getNumber(), 0),
                this::start);
    }

    private void write(String value, int number, int partition) {
        if (partition == PARTITIONS) {
            stage(value, number);
            return;
        }
        AppendRequest request =
                AppendRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setPartition(partition)
                        .setAcks(Acks.ACKS_ALL)
                        .setProducerId(writer.getProducerId())
                        .setProducerEpoch(TransactionMarkers.STAGED)
                        .setBaseSequence(sequences[partition]++)
                        .addRecords(NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(value)))
                        .build();
        call(
                channel -> LogServiceGrpc.newFutureStub(channel).append(request),
                stored ->
                        later(
                                world.random().nextInt(12) == 0 ? 1_000 : 20,
                                () -> write(value, number, partition + 1)),
                this::start);
    }

    /**
     * Starts again after a failure, because a late copy of this request could join the next
     * transaction, as in Kafka.
     */
    private void stage(String value, int number) {
        StagePositionsRequest.Builder request =
                StagePositionsRequest.newBuilder().setWriter(writer);
        request.getCommitBuilder()
                .setGroupId(group())
                .setAllowRewind(true)
                .addPositionsBuilder()
                .setTopic(TOPIC)
                .setMetadata(value)
                .getPositionBuilder()
                .setOffset(0);
        door.<StagePositionsResponse>call(
                channel ->
                        TransactionServiceGrpc.newFutureStub(channel)
                                .stagePositions(request.build()),
                staged -> {
                    if (staged.getCommit().getResults(0).getCode() != 0
                            || world.random().nextInt(15) == 0) {
                        start();
                    } else {
                        end(
                                value,
                                EndTransactionRequest.newBuilder()
                                        .setWriter(writer)
                                        .setNumber(number)
                                        .setCommit(world.random().nextInt(3) > 0)
                                        .build());
                    }
                },
                failure -> later(100, this::start));
    }

    private void end(String value, EndTransactionRequest request) {
        Function<Channel, ListenableFuture<EndTransactionResponse>> end =
                channel -> TransactionServiceGrpc.newFutureStub(channel).endTransaction(request);
        if (world.random().nextInt(4) == 0) {
            later(300, () -> door.call(end, answer -> {}, failure -> {}));
        }
        call(
                end,
                ended -> {
                    if (ended.getCommitted() != request.getCommit()) {
                        world.failed(
                                "invariant",
                                new AssertionError("2: another request has ended " + value));
                    }
                    if (ended.getCommitted()) {
                        committed.add(value);
                    }
                    later(20, this::begin);
                },
                this::start);
    }
}
