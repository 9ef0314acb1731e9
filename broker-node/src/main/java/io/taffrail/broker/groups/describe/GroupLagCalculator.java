// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.describe;

import com.google.protobuf.Duration;
import io.taffrail.api.PositionTranslator;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.Position;
import io.taffrail.broker.coordinator.GroupTranslator;
import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.Clock;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Computes the lag of consumer groups, by asking the leaders of their partitions what lies after
 * each committed position. Thread-safe.
 */
public final class GroupLagCalculator {
    private final LeaderQueries leaders;
    private final Clock clock;

    /**
     * Position whose lag is wanted.
     *
     * @param epoch leader epoch of the position, if it has one
     * @param next question for a place before which the group finds no record
     */
    public record Asked(long committed, OptionalInt epoch, Question next) {
        /** Returns the question for a lower position in the same partition. */
        Asked from(Position resumed) {
            return new Asked(
                    resumed.getOffset(),
                    epoch,
                    Question.record(next.partition(), resumed.getOffset()));
        }

        Question latest() {
            return Question.latest(next.partition());
        }
    }

    /**
     * Offsets that a group has still to pass.
     *
     * @param timeMs time of the first record, if it is known
     */
    public record Backlog(long fromOffset, long records, OptionalLong timeMs) {}

    public GroupLagCalculator(LeaderQueries leaders, Clock clock) {
        this.leaders = leaders;
        this.clock = clock;
    }

    /** Completes with the backlogs in the partitions whose leaders answer. Never fails. */
    public CompletableFuture<Map<Asked, Backlog>> measure(List<Asked> positions) {
        return resumePositions(positions)
                .thenCompose(resumed -> {
                    Map<Asked, Asked> starts = new LinkedHashMap<>();
                    positions.forEach(each -> starts.put(each, each));
                    resumed.forEach((each, start) -> starts.put(each, each.from(start)));
                    return measureFrom(List.copyOf(starts.values()))
                            .thenApply(backlogs -> byPosition(starts, backlogs));
                });
    }

    /**
     * Completes with the positions that an unclean election has left above the end of their epoch,
     * and with that end. Groups continue there, because other records have the later offsets (G9).
     */
    private CompletableFuture<Map<Asked, Position>> resumePositions(List<Asked> positions) {
        Map<Asked, Question> doubted = new LinkedHashMap<>();
        for (Asked each : positions) {
            if (isDoubted(each)) {
                doubted.put(
                        each,
                        Question.endOfEpoch(each.next().partition(), each.epoch().getAsInt()));
            }
        }
        return leaders.uncommitted()
                .ask(List.copyOf(doubted.values()))
                .thenApply(ends -> {
                    Map<Asked, Position> resumed = new LinkedHashMap<>();
                    doubted.forEach((each, question) -> {
                        OffsetResult end = ends.get(question);
                        if (end.hasPosition() && end.getPosition().getOffset() < each.committed()) {
                            resumed.put(each, end.getPosition());
                        }
                    });
                    return resumed;
                });
    }

    public boolean isDoubted(Asked position) {
        return position.epoch().isPresent()
                && leaders.mayHaveLost(position.next().partition(), position.epoch().getAsInt());
    }

    private static Map<Asked, Backlog> byPosition(
            Map<Asked, Asked> starts, Map<Asked, Backlog> byStart) {
        Map<Asked, Backlog> backlogs = new LinkedHashMap<>();
        starts.forEach((position, start) -> {
            if (byStart.containsKey(start)) {
                backlogs.put(position, byStart.get(start));
            }
        });
        return backlogs;
    }

    /**
     * Asks for the stable offsets before the records. Otherwise a transaction could commit after a
     * search that has found nothing, and its records would count as passed.
     */
    private CompletableFuture<Map<Asked, Backlog>> measureFrom(List<Asked> positions) {
        List<Question> latest = positions.stream().map(Asked::latest).toList();
        return leaders.uncommitted()
                .ask(latest)
                .thenCombine(
                        leaders.ask(latest).thenCompose(stable -> withRecords(positions, stable)),
                        (ends, results) -> backlogs(positions, ends, results));
    }

    /** Adds the next records to the stable offsets, except where the leader has not answered. */
    private CompletableFuture<Map<Question, OffsetResult>> withRecords(
            List<Asked> positions, Map<Question, OffsetResult> stable) {
        List<Question> searches =
                positions.stream()
                        .filter(each -> !stable.get(each.latest()).hasError())
                        .map(Asked::next)
                        .toList();
        return leaders.ask(searches)
                .thenApply(records -> {
                    Map<Question, OffsetResult> all = new HashMap<>(stable);
                    all.putAll(records);
                    return all;
                });
    }

    private static Map<Asked, Backlog> backlogs(
            List<Asked> positions,
            Map<Question, OffsetResult> ends,
            Map<Question, OffsetResult> readable) {
        Map<Asked, Backlog> backlogs = new LinkedHashMap<>();
        for (Asked each : positions) {
            OffsetResult end = ends.get(each.latest());
            OffsetResult stable = readable.get(each.latest());
            if (!end.hasError() && !stable.hasError()) {
                backlogs.put(
                        each, backlog(each.committed(), readable.get(each.next()), stable, end));
            }
        }
        return backlogs;
    }

    /**
     * Counts from the first record that the group can read. If none is left, it counts from the
     * stable offset, because records may wait behind an open transaction (T10).
     */
    private static Backlog backlog(
            long committed, OffsetResult next, OffsetResult stable, OffsetResult end) {
        OffsetResult first = next.hasPosition() ? next : stable;
        long from =
                next.hasError() ? committed : Math.max(committed, first.getPosition().getOffset());
        return new Backlog(from, Math.max(0, end.getPosition().getOffset() - from), timeOf(next));
    }

    private static OptionalLong timeOf(OffsetResult record) {
        return record.hasTimestampMs()
                ? OptionalLong.of(record.getTimestampMs())
                : OptionalLong.empty();
    }

    /** Completes with the log starts of the partitions whose leaders answer. Never fails. */
    public CompletableFuture<Map<PartitionId, Long>> logStarts(List<PartitionId> partitions) {
        return leaders.uncommitted().logStarts(partitions);
    }

    /** Completes with the high watermarks of the partitions whose leaders answer. Never fails. */
    public CompletableFuture<Map<PartitionId, Long>> ends(List<PartitionId> partitions) {
        return leaders.uncommitted()
                .ask(partitions.stream().map(Question::latest).toList())
                .thenApply(results -> {
                    Map<PartitionId, Long> ends = new HashMap<>();
                    results.forEach((question, end) -> {
                        if (!end.hasError()) {
                            ends.put(question.partition(), end.getPosition().getOffset());
                        }
                    });
                    return ends;
                });
    }

    /** Completes with the description and the lag of the partitions whose leaders answer. */
    public CompletableFuture<DescribeGroupResponse> addTo(DescribeGroupResponse described) {
        return measure(positionsIn(described))
                .thenCompose(this::withTimes)
                .thenApply(backlogs -> withLag(described, backlogs));
    }

    /** Returns whether {@link #addResumePositions} has to ask a leader. */
    public boolean hasDoubts(DescribeGroupResponse described) {
        return positionsIn(described).stream().anyMatch(this::isDoubted);
    }

    /** Completes with the description and the places at which its group continues. Never fails. */
    public CompletableFuture<DescribeGroupResponse> addResumePositions(
            DescribeGroupResponse described) {
        return resumePositions(positionsIn(described))
                .thenApply(resumed -> {
                    DescribeGroupResponse.Builder response = described.toBuilder();
                    for (GroupPartition.Builder partition : response.getPartitionsBuilderList()) {
                        Optional.ofNullable(resumed.get(asked(partition.getPosition())))
                                .ifPresent(partition::setResumePosition);
                    }
                    return response.build();
                });
    }

    private static List<Asked> positionsIn(DescribeGroupResponse described) {
        return described.getPartitionsList().stream()
                .map(each -> asked(each.getPosition()))
                .toList();
    }

    /** Counts from offset 0 if the group has no position, so from the start of the log (G9). */
    private static Asked asked(GroupPosition position) {
        long offset = position.getPosition().getOffset();
        return new Asked(
                offset,
                PositionTranslator.toModel(position.getPosition()).leaderEpoch(),
                Question.record(GroupTranslator.toModel(position).partition(), offset));
    }

    /** Adds the times of the records that are not readable yet. */
    private CompletableFuture<Map<Asked, Backlog>> withTimes(Map<Asked, Backlog> backlogs) {
        Map<Asked, Question> waiting = new LinkedHashMap<>();
        backlogs.forEach((asked, backlog) -> {
            if (backlog.records() > 0 && backlog.timeMs().isEmpty()) {
                waiting.put(asked, Question.record(asked.next().partition(), backlog.fromOffset()));
            }
        });
        return leaders.uncommitted()
                .ask(List.copyOf(waiting.values()))
                .thenApply(results -> {
                    for (var each : waiting.entrySet()) {
                        Backlog known = backlogs.get(each.getKey());
                        OptionalLong timeMs = timeOf(results.get(each.getValue()));
                        backlogs.put(
                                each.getKey(),
                                new Backlog(known.fromOffset(), known.records(), timeMs));
                    }
                    return backlogs;
                });
    }

    private DescribeGroupResponse withLag(
            DescribeGroupResponse described, Map<Asked, Backlog> backlogs) {
        DescribeGroupResponse.Builder response = described.toBuilder();
        for (GroupPartition.Builder partition : response.getPartitionsBuilderList()) {
            Optional.ofNullable(backlogs.get(asked(partition.getPosition())))
                    .ifPresent(backlog -> add(partition, backlog));
        }
        return response.build();
    }

    private void add(GroupPartition.Builder partition, Backlog backlog) {
        partition.setLagRecords(backlog.records());
        if (backlog.records() == 0) {
            partition.setLagTime(Duration.getDefaultInstance());
        } else if (backlog.timeMs().isPresent()) {
            partition.setLagTime(
                    toProto(Math.max(0, clock.wallMs() - backlog.timeMs().getAsLong())));
        }
    }

    private static Duration toProto(long ms) {
        return Duration.newBuilder()
                .setSeconds(ms / 1000)
                .setNanos((int) (ms % 1000) * 1_000_000)
                .build();
    }
}
