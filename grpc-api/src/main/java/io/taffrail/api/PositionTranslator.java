// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.v1.Position;
import io.taffrail.model.LogPosition;
import java.util.OptionalInt;

/**
 * Converts a position in a log, which is an offset with an optional leader epoch, between the model
 * and protobuf.
 */
public final class PositionTranslator {
    private PositionTranslator() {}

    public static LogPosition toModel(Position position) {
        return new LogPosition(
                position.getOffset(),
                position.hasLeaderEpoch()
                        ? OptionalInt.of(position.getLeaderEpoch())
                        : OptionalInt.empty());
    }

    public static Position toProto(LogPosition position) {
        Position.Builder proto = Position.newBuilder().setOffset(position.offset());
        position.leaderEpoch().ifPresent(proto::setLeaderEpoch);
        return proto.build();
    }
}
