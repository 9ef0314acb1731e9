// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Position;

/**
 * Converts an offset in a log to the {@code Position} message that clients get, which also has the
 * leader epoch of the record before it.
 */
final class LogPositionTranslator {
    private LogPositionTranslator() {}

    /**
     * Returns the position of the next record, with the leader epoch of the record before it if the
     * log still has that record.
     */
    static Position before(ReadableLog log, long offset) {
        Position.Builder position = Position.newBuilder().setOffset(offset);
        if (offset > log.logStartOffset()) {
            log.epochOf(offset - 1).ifPresent(position::setLeaderEpoch);
        }
        return position.build();
    }
}
