// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.protobuf.Duration;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.model.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Lag of groups, as the leaders of their partitions know it. Thread-safe. */
final class GroupLag {
    private final LeaderQueries leaders;
    private final Clock clock;

    GroupLag(LeaderQueries leaders, Clock clock) {
        this.leaders = leaders;
        this.clock = clock;
    }

    /** Completes with the description and the lag of the partitions whose leaders answer. */
    CompletableFuture<DescribeGroupResponse> addTo(DescribeGroupResponse described) {
        List<Question> questions = new ArrayList<>();
        for (GroupPartition partition : described.getPartitionsList()) {
            if (partition.getPosition().hasPosition()) {
                Question next = nextRecord(partition.getPosition());
                questions.addAll(List.of(Question.latest(next.partition()), next));
            }
        }
        return leaders.ask(questions)
                .thenApply(
                        results -> {
                            DescribeGroupResponse.Builder response = described.toBuilder();
                            response.getPartitionsBuilderList()
                                    .forEach(partition -> add(partition, results));
                            return response.build();
                        });
    }

    private static Question nextRecord(GroupPosition position) {
        return Question.record(
                GroupTranslator.toModel(position).partition(), position.getPosition().getOffset());
    }

    /**
     * Returns the number of offsets from the first record that a group can still read to the end.
     *
     * @param latest end of the log
     * @param next place before which the group finds no record. Without a position, none is left
     */
    static long records(long committed, OffsetResult latest, OffsetResult next) {
        if (!next.hasError() && !next.hasPosition()) {
            return 0;
        }
        long from =
                next.hasError() ? committed : Math.max(committed, next.getPosition().getOffset());
        return Math.max(0, latest.getPosition().getOffset() - from);
    }

    private void add(GroupPartition.Builder partition, Map<Question, OffsetResult> results) {
        GroupPosition position = partition.getPosition();
        if (!position.hasPosition()) {
            return;
        }
        Question asked = nextRecord(position);
        OffsetResult latest = results.get(Question.latest(asked.partition()));
        OffsetResult next = results.get(asked);
        if (latest.hasError()) {
            return;
        }
        long records = records(position.getPosition().getOffset(), latest, next);
        partition.setLagRecords(records);
        if (records == 0) {
            partition.setLagTime(Duration.getDefaultInstance());
        } else if (next.hasTimestampMs()) {
            partition.setLagTime(toProto(Math.max(0, clock.wallMs() - next.getTimestampMs())));
        }
    }

    private static Duration toProto(long ms) {
        return Duration.newBuilder()
                .setSeconds(ms / 1000)
                .setNanos((int) (ms % 1000) * 1_000_000)
                .build();
    }
}
