// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.protobuf.UnsafeByteOperations;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.group.ClassicJoinRequest;
import io.taffrail.kafka.group.JoinAnswer;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.protocol.Errors;

/**
 * JoinGroup: passes a member's request to join a classic group to the gateway's coordinator. This
 * is the first barrier of a rebalance, at which the answer waits for the other members to join.
 */
public final class JoinGroupHandler {
    private static final short FIRST_VERSION_WITH_OFFERED_IDS = 4;
    private static final short FIRST_VERSION_THAT_SKIPS = 9;

    /** Limit of LeaseGroupRequest.protocol. */
    private static final int MAX_TYPE_BYTES = 255;

    private JoinGroupHandler() {}

    public static CompletableFuture<JoinGroupResponseData> answer(
            JoinGroupRequestData request, KafkaCall call) {
        if (request.protocolType().getBytes(StandardCharsets.UTF_8).length > MAX_TYPE_BYTES) {
            return CompletableFuture.completedFuture(
                    new JoinGroupResponseData()
                            .setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code()));
        }
        ClassicJoinRequest terms =
                new ClassicJoinRequest(
                        call.clientId(),
                        call.session.clientAddress().toString(),
                        request.sessionTimeoutMs(),
                        request.rebalanceTimeoutMs() < 0
                                ? request.sessionTimeoutMs()
                                : request.rebalanceTimeoutMs(),
                        request.protocolType(),
                        request.protocols().stream()
                                .map(each ->
                                        new ClassicJoinRequest.Protocol(
                                                each.name(),
                                                UnsafeByteOperations.unsafeWrap(each.metadata())))
                                .toList(),
                        call.version() >= FIRST_VERSION_WITH_OFFERED_IDS,
                        call.version() >= FIRST_VERSION_THAT_SKIPS);
        return call.coordinator()
                .join(
                        call.caller(),
                        request.groupId(),
                        call.sender(request.memberId(), request.groupInstanceId()),
                        terms)
                .handle((answer, thrown) ->
                        thrown == null
                                ? response(answer)
                                : new JoinGroupResponseData()
                                        .setErrorCode(
                                                KafkaRefusalLog.ofGroup(
                                                                request.groupId(),
                                                                GatewayCallFailures.of(thrown))
                                                        .code())
                                        .setMemberId(request.memberId()));
    }

    private static JoinGroupResponseData response(JoinAnswer answer) {
        return new JoinGroupResponseData()
                .setErrorCode(KafkaErrors.code(answer.verdict()))
                .setMemberId(answer.memberId())
                .setGenerationId(answer.generation())
                .setProtocolType(
                        answer.verdict() == KafkaGroupError.NONE ? answer.protocolType() : null)
                .setProtocolName(answer.protocol())
                .setLeader(answer.leaderId())
                .setSkipAssignment(answer.skipAssignment())
                .setMembers(
                        answer.members().stream()
                                .map(member ->
                                        new JoinGroupResponseMember()
                                                .setMemberId(member.identity().memberId())
                                                .setGroupInstanceId(
                                                        member.identity().instanceId().orElse(null))
                                                .setMetadata(member.metadata().toByteArray()))
                                .toList());
    }
}
