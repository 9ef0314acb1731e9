// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.broker.replication.PartitionQuery;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Checked query of ListOffsets.
 *
 * @param asked query as the client sent it
 */
record OffsetLookup(OffsetQuery asked, PartitionQuery query, StartPoint point) {
    static OffsetLookup of(OffsetQuery asked) throws RefusedException {
        StartPoint point =
                switch (asked.getAtCase()) {
                    case ANCHOR -> StartPoint.of("anchor", asked.getAnchor());
                    case TIMESTAMP_MS -> new StartPoint.AtTime(asked.getTimestampMs());
                    case OFFSET ->
                            new StartPoint.AtOffset(
                                    RequestFields.requireNotNegative("offset", asked.getOffset()),
                                    OptionalInt.empty());
                    case AT_NOT_SET ->
                            throw RefusedException.invalidArgument(
                                    "at", "must be an anchor, a timestamp or an offset");
                };
        PartitionQuery query =
                Queries.of(
                        asked.getTopic(),
                        asked.getPartition(),
                        asked.getTopicId(),
                        asked.hasLeaderEpoch(),
                        asked.getLeaderEpoch(),
                        point);
        return new OffsetLookup(asked, query, point);
    }

    /** Returns the result of a query that failed. */
    static OffsetResult refused(OffsetQuery asked, Status why) {
        return named(asked).setError(why).build();
    }

    boolean readsDisk() {
        return point instanceof StartPoint.AtTime || point instanceof StartPoint.AtOffset;
    }

    /** Returns the answer of this broker if it leads the partition. May wait for the disk. */
    OffsetResult answer(ReadableLog log) {
        PartitionLeader leader = log.leader();
        OffsetResult.Builder result =
                named(asked).setTopicId(leader.partition().topicId().toString());
        Optional<LogFailure> failure = readsDisk() ? findRecord(log, result) : findEnd(log, result);
        failure.ifPresent(why -> result.setError(StatusTranslator.toStatus(why)));
        return result.build();
    }

    private Optional<LogFailure> findEnd(ReadableLog log, OffsetResult.Builder result) {
        PartitionLeader leader = log.leader();
        if (leader.ended().isPresent()) {
            return leader.ended();
        }
        Start found = Start.find(log, point);
        if (found instanceof Start.At at) {
            result.setPosition(Places.before(leader, at.offset()));
            return Optional.empty();
        }
        return Optional.of(
                found instanceof Start.Refused refused
                        ? refused.failure()
                        : Failures.highWatermarkUnknown(leader));
    }

    private Optional<LogFailure> findRecord(ReadableLog log, OffsetResult.Builder result) {
        PartitionLeader leader = log.leader();
        if (leader.ended().isPresent()) {
            return leader.ended();
        }
        Optional<Visibility> visible = log.visibility();
        if (visible.isEmpty()) {
            return Optional.of(Failures.highWatermarkUnknown(leader));
        }
        try {
            Optional<TimedOffset> found =
                    point instanceof StartPoint.AtTime time
                            ? leader.offsetOfTime(time.timestampMs(), visible.get())
                            : RecordTime.from(
                                    leader, visible.get(), ((StartPoint.AtOffset) point).offset());
            if (found.isPresent()) {
                result.setPosition(Places.before(leader, found.get().offset()))
                        .setTimestampMs(found.get().timestampMs());
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    leader.ended()
                            .orElseGet(
                                    () -> Failures.unreadable(leader, leader.logStartOffset(), e)));
        }
    }

    private static OffsetResult.Builder named(OffsetQuery asked) {
        return OffsetResult.newBuilder()
                .setTopic(asked.getTopic())
                .setPartition(asked.getPartition());
    }
}
