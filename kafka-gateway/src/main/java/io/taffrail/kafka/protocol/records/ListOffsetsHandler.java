// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.records;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * ListOffsets: finds a partition's earliest or latest offset, the first offset at a given time, or
 * the offset with the highest timestamp.
 */
public final class ListOffsetsHandler {
    private static final long LATEST = -1;
    private static final long HIGHEST_TIME = -3;
    private static final short FIRST_VERSION_WITH_EPOCH = 4;

    private ListOffsetsHandler() {}

    public static CompletableFuture<ListOffsetsResponseData> answer(
            ListOffsetsRequestData request, KafkaCall call) {
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        OffsetQueries queries = new OffsetQueries();
        queries.setIsolation(IsolationLevels.of(request.isolationLevel()));
        for (ListOffsetsTopic topic : request.topics()) {
            ListOffsetsTopicResponse answers = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(answers);
            for (ListOffsetsPartition each : topic.partitions()) {
                ListOffsetsPartitionResponse answer =
                        new ListOffsetsPartitionResponse().setPartitionIndex(each.partitionIndex());
                answers.partitions().add(answer);
                if (each.timestamp() < HIGHEST_TIME) {
                    answer.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                } else {
                    queries.add(
                            new KafkaPartition(topic.name(), each.partitionIndex()),
                            each.currentLeaderEpoch(),
                            target(each.timestamp()),
                            found -> fill(answer, found, call.version()),
                            error -> answer.setErrorCode(error.code()));
                }
            }
        }
        return queries.ask(call.caller()).thenApply(done -> response);
    }

    private static OffsetQuery.Builder target(long timestamp) {
        OffsetQuery.Builder query = OffsetQuery.newBuilder();
        if (timestamp >= 0) {
            return query.setTimestampMs(timestamp);
        }
        return timestamp == HIGHEST_TIME
                ? query.setHighestTimestamp(true)
                : query.setAnchor(
                        timestamp == LATEST ? Anchor.ANCHOR_LATEST : Anchor.ANCHOR_EARLIEST);
    }

    private static void fill(
            ListOffsetsPartitionResponse answer, OffsetResult found, short version) {
        if (found.hasPosition()) {
            answer.setOffset(found.getPosition().getOffset())
                    .setTimestamp(found.hasTimestampMs() ? found.getTimestampMs() : -1);
        }
        if (version >= FIRST_VERSION_WITH_EPOCH && found.getPosition().hasLeaderEpoch()) {
            answer.setLeaderEpoch(found.getPosition().getLeaderEpoch());
        }
    }
}
