// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.broker.replication.PartitionQuery;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Checked query of ListOffsets.
 *
 * @param asked query as the client sent it
 */
record OffsetLookup(OffsetQuery asked, PartitionQuery query) {
    static OffsetLookup of(OffsetQuery asked) throws RefusedException {
        check(asked);
        return new OffsetLookup(
                asked,
                Queries.of(
                        asked.getTopic(),
                        asked.getPartition(),
                        asked.getTopicId(),
                        asked.hasLeaderEpoch(),
                        asked.getLeaderEpoch(),
                        asked.hasEndOfEpoch()
                                ? OptionalInt.of(asked.getEndOfEpoch())
                                : OptionalInt.empty()));
    }

    private static void check(OffsetQuery asked) throws RefusedException {
        switch (asked.getAtCase()) {
            case ANCHOR -> StartPoint.of("anchor", asked.getAnchor());
            case TIMESTAMP_MS -> {}
            case OFFSET -> RequestFields.requireNotNegative("offset", asked.getOffset());
            case END_OF_EPOCH ->
                    RequestFields.requireNotNegative("end_of_epoch", asked.getEndOfEpoch());
            case HIGHEST_TIMESTAMP -> {
                if (!asked.getHighestTimestamp()) {
                    throw RefusedException.invalidArgument("highest_timestamp", "must be true");
                }
            }
            case AT_NOT_SET ->
                    throw RefusedException.invalidArgument(
                            "at",
                            "must be an anchor, a timestamp, an offset, an epoch or highest_timestamp");
        }
    }

    /** Returns the result of a query that failed. */
    static OffsetResult refused(OffsetQuery asked, Status why) {
        return named(asked).setError(why).build();
    }

    boolean readsDisk() {
        return asked.hasTimestampMs() || asked.hasOffset() || asked.hasHighestTimestamp();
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
        if (asked.hasEndOfEpoch()) {
            return findEndOfEpoch(leader, result);
        }
        Start found =
                Start.find(
                        log,
                        asked.getAnchor() == Anchor.ANCHOR_EARLIEST
                                ? StartPoint.earliest()
                                : StartPoint.latest());
        if (found instanceof Start.At at) {
            result.setPosition(Places.before(leader, at.offset()));
            return Optional.empty();
        }
        return Optional.of(
                found instanceof Start.Refused refused
                        ? refused.failure()
                        : Failures.highWatermarkUnknown(leader));
    }

    private Optional<LogFailure> findEndOfEpoch(
            PartitionLeader leader, OffsetResult.Builder result) {
        int epoch = asked.getEndOfEpoch();
        if (leader.mayLackEntriesOf(epoch)) {
            // an end that is too low would make the client read committed records again (I6)
            return Optional.of(Failures.highWatermarkUnknown(leader));
        }
        OffsetAndEpoch end =
                leader.endOfEpoch(epoch)
                        .orElseGet(() -> new OffsetAndEpoch(leader.logStartOffset(), epoch));
        result.getPositionBuilder().setOffset(end.offset()).setLeaderEpoch(end.leaderEpoch());
        return Optional.empty();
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
            Optional<TimedOffset> found = search(leader, visible.get());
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

    private Optional<TimedOffset> search(PartitionLeader leader, Visibility visible)
            throws IOException {
        if (asked.hasHighestTimestamp()) {
            return leader.offsetOfHighestTime(visible);
        }
        return asked.hasTimestampMs()
                ? leader.offsetOfTime(asked.getTimestampMs(), visible)
                : RecordTime.from(leader, visible, asked.getOffset());
    }

    private static OffsetResult.Builder named(OffsetQuery asked) {
        return OffsetResult.newBuilder()
                .setTopic(asked.getTopic())
                .setPartition(asked.getPartition());
    }
}
