// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.taffrail.api.v1.Acks;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc.LogServiceFutureStub;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.RecordPlace;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Only producer of a partition. It is idempotent and repeats each batch until it is stored, so the
 * model knows each record's offset in advance.
 */
final class PartitionWriter {
    private static final Duration BACK_OFF = Duration.ofMillis(150);
    private static final int KEYS = 120;
    private static final int DELETES_ONE_OF = 5;

    private final AgeCluster cluster;
    private final ModelLog model;
    private final Random random;
    private final List<ByteString> liveKeys = new ArrayList<>();
    private final Deque<List<NewRecord>> unanswered = new ArrayDeque<>();
    private long producerId;
    private int sequence;
    private long acknowledgedEnd;

    PartitionWriter(AgeCluster cluster, ModelLog model) {
        this.cluster = cluster;
        this.model = model;
        this.random = cluster.random();
    }

    boolean isIdle() {
        return unanswered.isEmpty();
    }

    /** Takes a new producer id for the next batch, as a restarted program does. It must be idle. */
    void restart() {
        producerId = 0;
        sequence = 0;
    }

    /** Sends batches of about 2 KiB. */
    void write(int batches) {
        for (int i = 0; i < batches; i++) {
            send(Stream.generate(() -> written(next())).limit(5L + random.nextInt(10)).toList());
        }
    }

    /** Writes a value of that size, and deletes its key again. */
    void writeAndDelete(int valueBytes) {
        NewRecord value = written(value(newKey(), valueBytes));
        send(List.of(value));
        send(List.of(written(value.toBuilder().clearValue())));
    }

    /** Never uses a deleted key again, so that no later value hides a deletion that was missed. */
    private NewRecord.Builder next() {
        int valueBytes = 100 + random.nextInt(200);
        if (!model.topic().changesKeys()) {
            return value(newKey(), valueBytes);
        }
        if (liveKeys.size() < KEYS) {
            ByteString key = newKey();
            liveKeys.add(key);
            return value(key, valueBytes);
        }
        int index = random.nextInt(KEYS);
        return random.nextInt(DELETES_ONE_OF) == 0
                ? NewRecord.newBuilder().setKey(liveKeys.remove(index))
                : value(liveKeys.get(index), valueBytes);
    }

    private ByteString newKey() {
        return ByteString.copyFromUtf8("key-" + model.end());
    }

    private NewRecord.Builder value(ByteString key, int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return NewRecord.newBuilder().setKey(key).setValue(ByteString.copyFrom(value));
    }

    private NewRecord written(NewRecord.Builder next) {
        NewRecord record = next.setTimestampMs(cluster.nowMs()).build();
        model.add(record);
        return record;
    }

    private void send(List<NewRecord> batch) {
        unanswered.add(batch);
        if (unanswered.size() == 1) {
            sendOldest();
        }
    }

    private void sendOldest() {
        PartitionEntry entry = cluster.entry(model);
        LogServiceFutureStub stub =
                cluster.logService(
                        entry.leader().isPresent() ? cluster.leader(model) : cluster.anyBroker());
        if (producerId == 0) {
            onAnswer(
                    stub.initProducer(InitProducerRequest.getDefaultInstance()),
                    answer -> {
                        producerId = answer.getProducerId();
                        sendOldest();
                    });
            return;
        }
        AppendRequest request =
                AppendRequest.newBuilder()
                        .setTopic(model.topic().toString())
                        .setPartition(model.partition())
                        .setAcks(Acks.ACKS_ALL)
                        .setProducerId(producerId)
                        .setBaseSequence(sequence)
                        .setLeaderEpoch(entry.leaderEpoch())
                        .addAllRecords(unanswered.element())
                        .build();
        onAnswer(stub.append(request), this::answered);
    }

    private void answered(AppendResponse answer) {
        RecordPlace first = answer.getPlaces(0);
        if (answer.getFailedCount() > 0) {
            retry(first.getError().getMessage());
            return;
        }
        if (first.hasOffset() && first.getOffset() != acknowledgedEnd) {
            cluster.findings()
                    .violated(
                            Violation.WRONG_RECORD,
                            "%s stored record %d at %d"
                                    .formatted(model, acknowledgedEnd, first.getOffset()));
        }
        int count = unanswered.remove().size();
        sequence += count;
        acknowledgedEnd += count;
        if (!isIdle()) {
            sendOldest();
        }
    }

    private <R> void onAnswer(ListenableFuture<R> call, Consumer<R> answered) {
        call.addListener(
                () -> {
                    try {
                        answered.accept(Futures.getDone(call));
                    } catch (ExecutionException e) {
                        retry(e.getMessage());
                    }
                },
                Runnable::run);
    }

    private void retry(String why) {
        cluster.note("a write to " + model + " failed: " + why);
        cluster.world().scheduler().after(BACK_OFF, this::sendOldest);
    }
}
