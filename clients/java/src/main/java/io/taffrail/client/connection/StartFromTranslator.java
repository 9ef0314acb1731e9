// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.client.StartFrom;

/** Translates the start of a consumer, a group or a queue to its protobuf message. */
public final class StartFromTranslator {
    private StartFromTranslator() {}

    public static StartPosition toProto(StartFrom from) {
        StartPosition.Builder start = StartPosition.newBuilder();
        switch (from) {
            case StartFrom.Earliest _ -> start.setAnchor(Anchor.ANCHOR_EARLIEST);
            case StartFrom.Latest _ -> start.setAnchor(Anchor.ANCHOR_LATEST);
            case StartFrom.AtTimestamp time -> start.setTimestampMs(time.timestampMs());
            case StartFrom.LastRecords last -> start.setLastRecords(last.count());
            case StartFrom.AtOffset at -> {
                start.getPositionBuilder().setOffset(at.offset());
                at.leaderEpoch().ifPresent(start.getPositionBuilder()::setLeaderEpoch);
            }
        }
        return start.build();
    }
}
