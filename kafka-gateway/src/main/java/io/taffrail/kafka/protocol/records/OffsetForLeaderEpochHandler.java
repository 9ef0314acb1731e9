// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.records;

import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;

/**
 * OffsetForLeaderEpoch: the end of an epoch, by which a consumer detects that the log was truncated
 * (KIP-320).
 */
public final class OffsetForLeaderEpochHandler {

    private OffsetForLeaderEpochHandler() {}

    public static CompletableFuture<OffsetForLeaderEpochResponseData> answer(
            OffsetForLeaderEpochRequestData request, KafkaCall call) {
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        OffsetQueries queries = new OffsetQueries();
        for (OffsetForLeaderTopic topic : request.topics()) {
            OffsetForLeaderTopicResult answers =
                    new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(answers);
            for (OffsetForLeaderPartition each : topic.partitions()) {
                EpochEndOffset answer = new EpochEndOffset().setPartition(each.partition());
                answers.partitions().add(answer);
                if (each.leaderEpoch() >= 0) {
                    queries.add(
                            new KafkaPartition(topic.topic(), each.partition()),
                            each.currentLeaderEpoch(),
                            OffsetQuery.newBuilder().setEndOfEpoch(each.leaderEpoch()),
                            found ->
                                    answer.setEndOffset(found.getPosition().getOffset())
                                            .setLeaderEpoch(found.getPosition().getLeaderEpoch()),
                            error -> answer.setErrorCode(error.code()));
                }
            }
        }
        return queries.ask(call.caller()).thenApply(done -> response);
    }
}
