// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.consume;

import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Search for the offsets between which a reader without a group reads. For any thread. */
final class ReaderStarts {
    /**
     * Result of the search.
     *
     * @param ends exclusive; empty for a reader that waits for new records
     */
    record Range(List<GrantedPosition> starts, Map<TopicPartition, Long> ends) {}

    private final ReaderTerms terms;
    private final TopicImage topic;
    private final Function<ListOffsetsRequest, CompletableFuture<ListOffsetsResponse>> listOffsets;
    private final List<Integer> partitions;
    private final List<Integer> unplaced;

    ReaderStarts(
            ReaderTerms terms,
            TopicImage topic,
            Function<ListOffsetsRequest, CompletableFuture<ListOffsetsResponse>> listOffsets) {
        this.terms = terms;
        this.topic = topic;
        this.listOffsets = listOffsets;
        this.partitions = terms.partitionsOf(topic);
        this.unplaced =
                partitions.stream().filter(each -> !terms.positions().containsKey(each)).toList();
    }

    /**
     * Asks the leaders. Fails with a {@link io.grpc.StatusRuntimeException} if one cannot answer.
     * The ends are found first: a search by time that finds nothing starts there, and must not skip
     * a record that arrives in between.
     */
    CompletableFuture<Range> find() {
        return ask(terms.untilEnd() ? partitions : unplaced, at(Anchor.ANCHOR_LATEST))
                .thenCompose(latest -> lookUpStarts().thenApply(found -> range(found, latest)));
    }

    private CompletableFuture<Map<Integer, LogPosition>> lookUpStarts() {
        StartPosition start = terms.start();
        if (start.hasTimestampMs()) {
            return ask(unplaced, OffsetQuery.newBuilder().setTimestampMs(start.getTimestampMs()));
        }
        boolean needsEarliest =
                start.hasLastRecords() || start.getAnchor() == Anchor.ANCHOR_EARLIEST;
        return ask(needsEarliest ? unplaced : List.of(), at(Anchor.ANCHOR_EARLIEST));
    }

    private Range range(Map<Integer, LogPosition> found, Map<Integer, LogPosition> latest) {
        List<GrantedPosition> starts = new ArrayList<>();
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (int number : partitions) {
            TopicPartition partition =
                    new TopicPartition(terms.topic(), topic.topic().topicId(), number);
            starts.add(new GrantedPosition(partition, 0, start(number, found, latest)));
            if (terms.untilEnd()) {
                ends.put(partition, latest.get(number).offset());
            }
        }
        return new Range(starts, ends);
    }

    private LogPosition start(
            int partition, Map<Integer, LogPosition> found, Map<Integer, LogPosition> latest) {
        StartPosition start = terms.start();
        if (terms.positions().containsKey(partition)) {
            return terms.positions().get(partition);
        }
        if (start.hasPosition()) {
            return GroupPositionTranslator.toModel(start.getPosition());
        }
        LogPosition first = found.getOrDefault(partition, latest.get(partition));
        long back = latest.get(partition).offset() - start.getLastRecords();
        return start.hasLastRecords() && back > first.offset()
                ? new LogPosition(back, OptionalInt.empty())
                : first;
    }

    private static OffsetQuery.Builder at(Anchor anchor) {
        return OffsetQuery.newBuilder().setAnchor(anchor);
    }

    private CompletableFuture<Map<Integer, LogPosition>> ask(
            List<Integer> asked, OffsetQuery.Builder query) {
        if (asked.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        query.setTopic(terms.topic()).setTopicId(topic.topic().topicId().toString());
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        asked.forEach(partition -> request.addQueries(query.setPartition(partition).build()));
        return listOffsets.apply(request.build()).thenApply(ReaderStarts::positions);
    }

    private static Map<Integer, LogPosition> positions(ListOffsetsResponse response) {
        Map<Integer, LogPosition> positions = new HashMap<>();
        for (OffsetResult result : response.getResultsList()) {
            if (result.hasError()) {
                throw StatusTranslator.toException(result.getError());
            }
            if (result.hasPosition()) {
                positions.put(
                        result.getPartition(),
                        GroupPositionTranslator.toModel(result.getPosition()));
            }
        }
        return positions;
    }
}
