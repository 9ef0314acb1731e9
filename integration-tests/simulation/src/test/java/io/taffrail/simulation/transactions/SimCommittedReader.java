// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Client that reads the committed records of a partition to which transactions write. */
final class SimCommittedReader {
    private static final int LONGEST_PAUSE_MS = 150;

    private final SimWorld world;
    private final SimDoor door;
    private final TransactionOutcomes outcomes;
    private final SimTransactions.Output output;
    private final List<String> values = new ArrayList<>();
    private long nextOffset;
    private boolean stopped;

    SimCommittedReader(
            SimCluster cluster, TransactionOutcomes outcomes, SimTransactions.Output output) {
        this.world = cluster.world();
        this.door = cluster.clients().door();
        this.outcomes = outcomes;
        this.output = output;
    }

    void start() {
        world.scheduler()
                .after(Duration.ofMillis(1 + world.random().nextInt(LONGEST_PAUSE_MS)), this::read);
    }

    void stop() {
        stopped = true;
    }

    SimTransactions.Output output() {
        return output;
    }

    long nextOffset() {
        return nextOffset;
    }

    List<String> values() {
        return values;
    }

    private void read() {
        if (stopped) {
            return;
        }
        ReadRequest request =
                ReadRequest.newBuilder()
                        .setTopic(output.topic())
                        .setPartition(output.partition())
                        .setStart(
                                StartPosition.newBuilder()
                                        .setPosition(Position.newBuilder().setOffset(nextOffset)))
                        .build();
        door.call(
                channel -> LogServiceGrpc.newFutureStub(channel).read(request),
                this::answered,
                failure -> start());
    }

    private void answered(ReadResponse response) {
        for (ConsumedRecord record : response.getRecordsList()) {
            values.add(record.getValue().toStringUtf8());
            outcomes.read(output, record.getOffset(), record.getValue().toStringUtf8());
        }
        nextOffset = response.getNext().getOffset();
        start();
    }
}
