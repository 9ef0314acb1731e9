// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.PartitionEnds;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadResponse;
import java.util.Optional;

/**
 * Remembers what a Fetch slot has told its client about the partition, such as the high watermark
 * and the log start. Another replica may know less, so this class corrects later responses, and the
 * client does not notice when the slot moves to that replica (P28). Pure, and for one thread.
 */
final class ReportedPartitionState {
    private Opened opened; // null until the leader has accepted the start
    private Position next = Position.getDefaultInstance();
    private long highWatermark;
    private long logStartOffset;
    private PartitionEnds ends = PartitionEnds.getDefaultInstance();

    Optional<Opened> opened() {
        return Optional.ofNullable(opened);
    }

    Position next() {
        return next;
    }

    /**
     * Returns the client's form of a response from the leader, or from a broker that has asked the
     * leader.
     */
    FetchResponse fromOtherBroker(FetchResponse response) {
        boolean repeats =
                response.hasOpened()
                        && opened != null
                        && opened.getLeaderEpoch() == response.getOpened().getLeaderEpoch()
                        && opened.getPartitionCount() == response.getOpened().getPartitionCount();
        return note(repeats ? response.toBuilder().clearOpened().build() : response);
    }

    /**
     * Returns the client's form of a response from this broker's follower, which may know less than
     * the leader has said.
     */
    FetchResponse fromOwnFollower(FetchResponse response) {
        FetchResponse.Builder raised =
                response.toBuilder()
                        .setHighWatermark(Math.max(highWatermark, response.getHighWatermark()))
                        .setLogStartOffset(Math.max(logStartOffset, response.getLogStartOffset()));
        if (response.getNext().getOffset() == next.getOffset()) {
            raised.setNext(next); // the follower may lack the record before it, and so its epoch
        }
        if (response.hasEnds()) {
            raised.setEnds(
                    PartitionEnds.newBuilder()
                            .setStableOffset(
                                    Math.max(
                                            ends.getStableOffset(),
                                            response.getEnds().getStableOffset()))
                            .setHighWatermark(
                                    Math.max(
                                            ends.getHighWatermark(),
                                            response.getEnds().getHighWatermark())));
        }
        if (response.hasOpened()) {
            raised.setOpened(
                    opened.toBuilder()
                            .setPartitionCount(response.getOpened().getPartitionCount())
                            .setNext(raised.getNext()));
        }
        return note(raised.build());
    }

    /** Does the same for the answer to a Read. */
    ReadResponse fromOwnFollower(ReadResponse response) {
        FetchResponse raised =
                fromOwnFollower(
                        FetchResponse.newBuilder()
                                .setNext(response.getNext())
                                .setHighWatermark(response.getHighWatermark())
                                .setLogStartOffset(response.getLogStartOffset())
                                .build());
        return response.toBuilder()
                .setNext(raised.getNext())
                .setHighWatermark(raised.getHighWatermark())
                .setLogStartOffset(raised.getLogStartOffset())
                .build();
    }

    private FetchResponse note(FetchResponse response) {
        if (response.hasOpened()) {
            opened = response.getOpened();
        }
        next = response.getNext();
        highWatermark = response.getHighWatermark();
        logStartOffset = response.getLogStartOffset();
        ends = response.getEnds();
        return response;
    }

    /** Returns a response without records that repeats the state. */
    FetchResponse.Builder toResponse() {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        return opened == null
                ? response
                : response.setNext(next)
                        .setHighWatermark(highWatermark)
                        .setLogStartOffset(logStartOffset);
    }
}
