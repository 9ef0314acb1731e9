// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.transactions;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.coordinator.KafkaOffsetCommit;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.protocol.convert.KafkaTransactionTranslator;
import io.taffrail.kafka.protocol.groups.OffsetCommitHandler;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** TxnOffsetCommit: stores positions that take effect with the producer's transaction (K8). */
public final class TxnOffsetCommitHandler {
    private TxnOffsetCommitHandler() {}

    public static CompletableFuture<TxnOffsetCommitResponseData> answer(
            TxnOffsetCommitRequestData request, KafkaCall call) {
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
        List<GroupPosition> positions = new ArrayList<>();
        List<TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition> pending =
                new ArrayList<>();
        for (var topic : request.topics()) {
            var answers =
                    new TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic()
                            .setName(topic.name());
            response.topics().add(answers);
            for (var each : topic.partitions()) {
                GroupPosition position =
                        OffsetCommitHandler.position(
                                topic.name(),
                                each.partitionIndex(),
                                each.committedOffset(),
                                each.committedLeaderEpoch(),
                                each.committedMetadata());
                var answer =
                        new TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition()
                                .setPartitionIndex(each.partitionIndex())
                                .setErrorCode(OffsetCommitHandler.check(position).code());
                answers.partitions().add(answer);
                if (answer.errorCode() == 0) {
                    positions.add(position);
                    pending.add(answer);
                }
            }
        }
        KafkaOffsetCommit commit =
                new KafkaOffsetCommit(
                        request.groupId(),
                        call.sender(request.memberId(), request.groupInstanceId()),
                        request.generationIdOrMemberEpoch(),
                        positions,
                        Optional.of(
                                KafkaTransactionTranslator.of(
                                        request.transactionalId(), request.producerId())));
        return call.coordinator()
                .commit(call.caller(), commit)
                .handle((committed, thrown) -> {
                    short whole = thrown == null ? 0 : code(thrown, request, call);
                    for (int i = 0; i < pending.size(); i++) {
                        pending.get(i)
                                .setErrorCode(
                                        thrown != null
                                                ? whole
                                                : committed.verdict()
                                                                == KafkaGroupError
                                                                        .STALE_MEMBER_EPOCH
                                                        ? Errors.ILLEGAL_GENERATION.code()
                                                        : OffsetCommitHandler.code(
                                                                committed,
                                                                i,
                                                                request.groupId(),
                                                                call));
                    }
                    return response;
                });
    }

    private static short code(
            Throwable thrown, TxnOffsetCommitRequestData request, KafkaCall call) {
        LogFailure failure = GatewayCallFailures.of(thrown);
        return switch (failure.error()) {
            case ACCESS_DENIED, TRANSACTION_TOO_LARGE, INVALID_ARGUMENT ->
                    TransactionHandlers.errorOf(
                                    thrown,
                                    request.transactionalId(),
                                    ApiKeys.TXN_OFFSET_COMMIT,
                                    call)
                            .code();
            // Another gateway has the lease, and can check that the sender needs to be no member.
            case GROUP_NOT_EMPTY -> Errors.NOT_COORDINATOR.code();
            default -> OffsetCommitHandler.code(failure, request.groupId(), call);
        };
    }
}
