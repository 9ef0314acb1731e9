// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.Acks;
import io.taffrail.kafka.cluster.Appends;
import io.taffrail.kafka.cluster.ConvertedBatch;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Partition;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Produce: one append for each partition, in the order of the connection's requests. */
final class ProduceHandler {
    /** Limit of the time for which a request holds its memory. */
    private static final int LONGEST_WAIT_MS = 30_000;

    private ProduceHandler() {}

    static CompletableFuture<ProduceResponseData> answer(ProduceRequestData request, Call call) {
        ProduceResponseData response = new ProduceResponseData();
        List<CompletableFuture<PartitionProduceResponse>> results = new ArrayList<>();
        for (TopicProduceData topic : request.topicData()) {
            TopicProduceResponse answers = new TopicProduceResponse().setName(topic.name());
            response.responses().add(answers);
            for (PartitionProduceData data : topic.partitionData()) {
                PartitionProduceResponse answer =
                        new PartitionProduceResponse().setIndex(data.index()).setBaseOffset(-1);
                answers.partitionResponses().add(answer);
                results.add(
                        request.acks() < -1 || request.acks() > 1
                                ? CompletableFuture.completedFuture(
                                        answer.setErrorCode(Errors.INVALID_REQUIRED_ACKS.code()))
                                : append(request, topic.name(), data, call)
                                        .handle(
                                                (stored, thrown) ->
                                                        thrown == null
                                                                ? stored(answer, stored)
                                                                : failed(
                                                                        answer,
                                                                        Failures.of(thrown))));
            }
        }
        boolean wantsResponse = request.acks() != 0;
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        done -> {
                            if (!wantsResponse) {
                                call.sendNoResponse();
                                // The only way in which such a client learns of a failure.
                                if (results.stream()
                                        .anyMatch(result -> result.join().errorCode() != 0)) {
                                    call.closeAfterResponse();
                                }
                            }
                            return response;
                        });
    }

    private static CompletableFuture<Appends.Stored> append(
            ProduceRequestData request, String topic, PartitionProduceData data, Call call) {
        try {
            if (data.index() < 0) {
                throw new RefusedException(
                        LogFailure.of(LogError.UNKNOWN_TOPIC, "the partition is negative"));
            }
            MemoryRecords records =
                    data.records() instanceof MemoryRecords sent ? sent : MemoryRecords.EMPTY;
            ConvertedBatch batch =
                    new ConvertedBatch(
                            IncomingRecords.convert(records, call.memory().maxBatchBytes()),
                            records.sizeInBytes());
            return call.session
                    .appends()
                    .append(
                            new Partition(topic, data.index()),
                            request.acks() == -1 ? Acks.ACKS_ALL : Acks.ACKS_LEADER,
                            Math.max(0, Math.min(request.timeoutMs(), LONGEST_WAIT_MS)),
                            batch);
        } catch (RefusedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static PartitionProduceResponse stored(
            PartitionProduceResponse answer, Appends.Stored stored) {
        if (!stored.ack().hasBaseOffset()) {
            return answer.setErrorCode(Errors.DUPLICATE_SEQUENCE_NUMBER.code());
        } // a success without offsets
        return answer.setBaseOffset(stored.ack().getBaseOffset())
                .setLogAppendTimeMs(stored.usesAppendTime() ? stored.ack().getAppendTimeMs() : -1);
    }

    private static PartitionProduceResponse failed(
            PartitionProduceResponse answer, LogFailure failure) {
        // Without a log start, the Java client repeats a batch of an unknown producer instead of
        // raising its epoch.
        return answer.setErrorCode(KafkaErrors.ofPartition(failure).code())
                .setErrorMessage(failure.message())
                .setLogStartOffset(failure.error() == LogError.UNKNOWN_PRODUCER ? 0 : -1);
    }
}
