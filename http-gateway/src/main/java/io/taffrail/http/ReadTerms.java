// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import static io.taffrail.http.Parameter.BASE64;
import static io.taffrail.http.Parameter.FROM;
import static io.taffrail.http.Parameter.PARTITION;
import static io.taffrail.http.Parameter.SKIP_DELETED;
import static io.taffrail.http.Parameter.TAIL;

import com.google.common.primitives.Longs;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.api.v1.TopicReader;
import io.taffrail.model.LogError;
import io.taffrail.model.config.Quantity;
import io.taffrail.model.config.TimeText;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * What a page or an event stream reads, according to its parameters.
 *
 * @param skipsDeleted whether it continues behind a gap, instead of failing
 * @param highestOffset highest offset that it names, if any. That means something in only one
 *     partition
 */
record ReadTerms(
        TopicReader reader, boolean skipsDeleted, boolean base64, OptionalLong highestOffset) {
    /**
     * Reads the parameters.
     *
     * @param resumed token that overrides the start (H7)
     */
    static ReadTerms of(Request request, Optional<String> resumed) {
        request.refuseTogether(FROM, TAIL);
        boolean skipsDeleted = request.flag(SKIP_DELETED);
        TopicReader.Builder reader =
                TopicReader.newBuilder()
                        .setTopic(request.variable(0))
                        .setNeedsTombstones(true)
                        .setReportEnds(true) // so that a wrong position fails before the status 200
                        .addAllPartitions(partitions(request));
        String from = resumed.or(() -> request.text(FROM)).orElse("earliest");
        OptionalLong offset = offset(from);
        if (resumed.isPresent() || from.startsWith(ReadToken.PREFIX)) {
            resume(reader, ReadToken.decode(reader.getTopic(), from), skipsDeleted);
        } else if (offset.isPresent()) {
            startAt(reader, offset.getAsLong(), skipsDeleted);
        } else {
            reader.setStart(start(request, from));
        }
        OptionalLong to =
                request.text(Parameter.TO).map(ReadTerms::offset).orElse(OptionalLong.empty());
        OptionalLong highest = LongStream.concat(offset.stream(), to.stream()).max();
        return new ReadTerms(reader.build(), skipsDeleted, request.flag(BASE64), highest);
    }

    String topic() {
        return reader.getTopic();
    }

    /** Returns a failure of the read, with what the client can do about it. */
    HttpFailure advised(HttpFailure failure) {
        boolean startsAtOffset = reader.getPositionsCount() > 0 && reader.getTopicId().isEmpty();
        if (failure.hasMetadata("tombstone_horizon") && !startsAtOffset) {
            return failure; // no parameter brings those back
        }
        if (failure.is(LogError.OFFSET_OUT_OF_RANGE) || failure.is(LogError.LOG_TRUNCATED)) {
            return failure.withAdvice("To go on with the records that exist, add skip_deleted");
        }
        if (!failure.is(LogError.UNKNOWN_TOPIC) || reader.getTopicId().isEmpty()) {
            return failure;
        }
        return failure.withAdvice(
                reader.getPositionsList().stream()
                        .map(at ->
                                "partition=%d&from=%d"
                                        .formatted(at.getPartition(), at.getPosition().getOffset()))
                        .collect(
                                Collectors.joining(
                                        ", ",
                                        "If this is a standby that has lost no record, and no restored topic, continue with ",
                                        "")));
    }

    private static List<Integer> partitions(Request request) {
        return request.list(PARTITION).stream()
                .map(each -> (int) Request.number(PARTITION, each, 0, Integer.MAX_VALUE))
                .distinct()
                .sorted()
                .toList();
    }

    /** The API refuses a position outside the log at once, unless it has the topic's id. */
    private static void resume(TopicReader.Builder reader, ReadToken token, boolean skipsDeleted) {
        List<Integer> covered = token.positions().keySet().asList();
        if (reader.getPartitionsCount() > 0 && !reader.getPartitionsList().equals(covered)) {
            throw Mistake.INVALID_TOKEN.because(
                    "the token is for other partitions than the parameter partition names: %s",
                    covered);
        }
        if (!token.readsAll()) {
            reader.clearPartitions().addAllPartitions(covered);
        }
        reader.setTopicId(token.topicId().toString());
        token.positions()
                .forEach((partition, position) ->
                        reader.addPositions(
                                GroupPosition.newBuilder()
                                        .setPartition(partition)
                                        .setPosition(position)
                                        .setTombstoneHorizon(
                                                token.tombstoneHorizons()
                                                        .getOrDefault(partition, 0L))
                                        .setTopicId(skipsDeleted ? reader.getTopicId() : "")));
    }

    private static void startAt(TopicReader.Builder reader, long offset, boolean skipsDeleted) {
        Position position = Position.newBuilder().setOffset(offset).build();
        if (skipsDeleted) {
            reader.setStart(StartPosition.newBuilder().setPosition(position));
        } else {
            int partition = reader.getPartitionsCount() == 0 ? 0 : reader.getPartitions(0);
            reader.addPositions(
                    GroupPosition.newBuilder().setPartition(partition).setPosition(position));
        }
    }

    private static StartPosition.Builder start(Request request, String from) {
        StartPosition.Builder start = StartPosition.newBuilder();
        Optional<Long> tail = request.number(TAIL, 0, Long.MAX_VALUE);
        if (tail.isPresent()) {
            return start.setLastRecords(tail.get());
        }
        return switch (from) {
            case "earliest" -> start.setAnchor(Anchor.ANCHOR_EARLIEST);
            case "latest" -> start.setAnchor(Anchor.ANCHOR_LATEST);
            default ->
                    start.setTimestampMs(
                            timeMs(request, FROM, from, "earliest, latest, a token, "));
        };
    }

    static OptionalLong offset(String text) {
        Long offset = Longs.tryParse(text);
        return offset == null || offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    /**
     * Reads an age or a time.
     *
     * @param others further forms that the parameter takes, for the error
     */
    static long timeMs(Request request, Parameter parameter, String text, String others) {
        // A query turns the + of a time zone into a space.
        String typed = text.startsWith("@") ? text.replace(' ', '+') : text;
        try {
            return TimeText.read(typed, Quantity.hasUnit(typed) ? request.nowMs() : 0)
                    .orElseThrow(() ->
                            Request.wrong(
                                    parameter, text, others + "an offset, " + TimeText.FORMS));
        } catch (IllegalArgumentException e) {
            throw Mistake.INVALID_PARAMETER.because("%s: %s", parameter, e.getMessage());
        }
    }
}
