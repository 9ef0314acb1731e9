// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Position;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.coordinator.KafkaGroupCoordinator;
import io.taffrail.kafka.coordinator.KafkaOffsetCommit;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * OffsetCommit: stores a Kafka group's offsets in the Taffrail group with the same name. The last
 * commit counts, even if it moves an offset back.
 */
public final class OffsetCommitHandler {
    /** Limit of GroupPosition.metadata, and Kafka's default. */
    private static final int MAX_METADATA_BYTES = 4_096;

    private OffsetCommitHandler() {}

    public static CompletableFuture<OffsetCommitResponseData> answer(
            OffsetCommitRequestData request, KafkaCall call) {
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        List<GroupPosition> positions = new ArrayList<>();
        List<OffsetCommitResponsePartition> pending = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : request.topics()) {
            OffsetCommitResponseTopic answers =
                    new OffsetCommitResponseTopic().setName(topic.name());
            response.topics().add(answers);
            for (OffsetCommitRequestPartition each : topic.partitions()) {
                GroupPosition position =
                        position(
                                topic.name(),
                                each.partitionIndex(),
                                each.committedOffset(),
                                each.committedLeaderEpoch(),
                                each.committedMetadata());
                OffsetCommitResponsePartition answer =
                        new OffsetCommitResponsePartition()
                                .setPartitionIndex(each.partitionIndex())
                                .setErrorCode(check(position).code());
                answers.partitions().add(answer);
                if (answer.errorCode() == 0) {
                    positions.add(position);
                    pending.add(answer);
                }
            }
        }
        return call.coordinator()
                .commit(
                        call.caller(),
                        new KafkaOffsetCommit(
                                request.groupId(),
                                call.sender(request.memberId(), request.groupInstanceId()),
                                request.generationIdOrMemberEpoch(),
                                positions,
                                Optional.empty()))
                .handle((committed, thrown) -> {
                    for (int i = 0; i < pending.size(); i++) {
                        pending.get(i)
                                .setErrorCode(
                                        thrown == null
                                                ? code(committed, i, request.groupId(), call)
                                                : code(
                                                        GatewayCallFailures.of(thrown),
                                                        request.groupId(),
                                                        call));
                    }
                    return response;
                });
    }

    public static GroupPosition position(
            String topic, int partition, long offset, int leaderEpoch, String metadataOrNull) {
        Position.Builder position = Position.newBuilder().setOffset(offset);
        if (leaderEpoch >= 0) {
            position.setLeaderEpoch(leaderEpoch);
        }
        return GroupPosition.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setPosition(position)
                .setMetadata(Objects.requireNonNullElse(metadataOrNull, ""))
                .build();
    }

    /** Refuses a position for which the broker would refuse the whole request. */
    public static Errors check(GroupPosition position) {
        if (position.getPartition() < 0 || !Topic.isValid(position.getTopic())) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }

        return position.getMetadataBytes().size() > MAX_METADATA_BYTES
                ? Errors.OFFSET_METADATA_TOO_LARGE
                : Errors.NONE;
    }

    public static short code(
            KafkaGroupCoordinator.Committed committed, int index, String groupId, KafkaCall call) {
        if (committed.verdict() != KafkaGroupError.NONE) {
            return KafkaErrors.ofCommit(committed.verdict()).code();
        }
        return committed.results().get(index).getCode() == 0
                ? 0
                : code(GatewayCallFailures.of(committed.results().get(index)), groupId, call);
    }

    public static short code(LogFailure failure, String groupId, KafkaCall call) {
        if (failure.error() == LogError.BAD_CREDENTIALS) {
            return refuseToken(call).code();
        }
        return switch (failure.error()) {
            case GROUP_NOT_EMPTY -> Errors.UNKNOWN_MEMBER_ID.code();
            case STALE_EPOCH ->
                    Errors.OFFSET_OUT_OF_RANGE.code(); // an epoch that the partition never had
            default -> KafkaRefusalLog.ofGroup(groupId, failure).code();
        };
    }

    /**
     * Lets the client repeat its commit at the same coordinator, after it has signed in again. No
     * error code asks for that, so the connection ends, as Kafka's does when a session has expired
     * (KIP-368). A client without a valid token then fails with the broker's reason.
     */
    private static Errors refuseToken(KafkaCall call) {
        if (!call.session.isAnonymous()) { // otherwise the token is the gateway's own
            call.closeAfterResponse();
        }
        return Errors.COORDINATOR_LOAD_IN_PROGRESS;
    }
}
