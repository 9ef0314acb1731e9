// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Position;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.Optional;

/**
 * Reader that follows the first partition with Fetch. It chooses any broker, so mostly a follower.
 */
final class SimStreamReader {
    private static final int PARTITION = 0;
    private static final Duration LOOK_EVERY = Duration.ofMillis(200);
    private static final int LOOKS_FOR_A_STREAM = 25; // on average

    private final SimWorld world;
    private final SimHistory history;
    private final SimDoor door;
    private final String topic;
    private SimFetch fetch; // null until the start
    private boolean stopped;

    SimStreamReader(SimWorld world, SimHistory history, SimDoor door, String topic) {
        this.world = world;
        this.history = history;
        this.door = door;
        this.topic = topic;
    }

    void start() {
        open(Position.getDefaultInstance());
        look();
    }

    void stop() {
        stopped = true;
        fetch.cancel();
    }

    private void open(Position start) {
        SimHistory.End end = history.lastEnd(PARTITION);
        door.moveOn(Optional.empty());
        fetch =
                new SimFetch(
                        door.channel(), start, history::anomaly, response -> check(response, end));
        fetch.open(FetchOpen.newBuilder().setTopic(topic).setPartition(PARTITION));
    }

    private void check(FetchResponse response, SimHistory.End end) {
        if (response.hasOpened()) {
            history.reportedEnd(
                    end,
                    response.getOpened().getLeaderEpoch(),
                    response.getLogStartOffset(),
                    response.getHighWatermark());
        }
        for (ConsumedRecord record : response.getRecordsList()) {
            history.read(record.getValue().toStringUtf8(), PARTITION, record.getOffset());
        }
    }

    private void look() {
        if (stopped) {
            return;
        }
        if (fetch.isOver() || world.random().nextInt(LOOKS_FOR_A_STREAM) == 0) {
            fetch.cancel();
            open(fetch.failure().map(this::startAfter).orElse(fetch.next()));
        }
        world.scheduler().after(LOOK_EVERY, this::look);
    }

    /** Returns the position after a failure. Only deleted records may be missing. */
    private Position startAfter(LogFailure failure) {
        long start = Long.parseLong(failure.metadata().getOrDefault("log_start_offset", "0"));
        if (fetch.next().getOffset() < start && start <= history.mayBeginAt(PARTITION)) {
            return Position.newBuilder().setOffset(start).build();
        }
        if (failure.error() == LogError.OFFSET_OUT_OF_RANGE
                || failure.error() == LogError.LOG_TRUNCATED) {
            history.anomaly("P28: a slot was refused with " + failure);
        }
        return fetch.next();
    }
}
