// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import static io.taffrail.broker.records.fetch.RequestFields.requireNotNegative;

import io.taffrail.api.PositionTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.RefusedException;
import java.util.OptionalInt;

/** Place where a client wants to begin to read. */
sealed interface StartPoint {
    /**
     * An exact offset.
     *
     * @param leaderEpoch epoch of the record before it, if the client knows it
     */
    record AtOffset(long offset, OptionalInt leaderEpoch) implements StartPoint {}

    /** The first record with this timestamp or a later one. */
    record AtTime(long timestampMs) implements StartPoint {}

    /** The log start offset. */
    record Earliest() implements StartPoint {}

    /** The start of the last {@code records} that the client may read. */
    record BeforeLatest(long records) implements StartPoint {}

    static StartPoint earliest() {
        return new Earliest();
    }

    static StartPoint latest() {
        return new BeforeLatest(0);
    }

    /** Returns the newest leader epoch that the client has seen. */
    default OptionalInt knownEpoch() {
        return this instanceof AtOffset at ? at.leaderEpoch() : OptionalInt.empty();
    }

    /**
     * Converts the start position of a request, or returns {@code absent} if it is not set.
     *
     * @throws RefusedException with the name of the invalid field
     */
    static StartPoint of(StartPosition start, StartPoint absent) throws RefusedException {
        return switch (start.getAtCase()) {
            case POSITION ->
                    new AtOffset(
                            requireNotNegative(
                                    "start.position.offset", start.getPosition().getOffset()),
                            PositionTranslator.toModel(start.getPosition()).leaderEpoch());
            case TIMESTAMP_MS -> new AtTime(start.getTimestampMs());
            case ANCHOR -> of("start.anchor", start.getAnchor());
            case LAST_RECORDS ->
                    new BeforeLatest(
                            requireNotNegative("start.last_records", start.getLastRecords()));
            case AT_NOT_SET -> absent;
        };
    }

    /** Converts an anchor. */
    static StartPoint of(String field, Anchor anchor) throws RefusedException {
        return switch (anchor) {
            case ANCHOR_EARLIEST -> earliest();
            case ANCHOR_LATEST -> latest();
            case ANCHOR_UNSPECIFIED, UNRECOGNIZED ->
                    throw RefusedException.invalidArgument(
                            field, "must be ANCHOR_EARLIEST or ANCHOR_LATEST");
        };
    }
}
