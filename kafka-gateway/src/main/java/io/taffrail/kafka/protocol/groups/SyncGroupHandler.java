// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.group.ChosenProtocol;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.group.SyncAnswer;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/** SyncGroup: the second barrier of a rebalance, at which the leader hands out the assignments. */
public final class SyncGroupHandler {

    private SyncGroupHandler() {}

    public static CompletableFuture<SyncGroupResponseData> answer(
            SyncGroupRequestData request, KafkaCall call) {
        Map<String, ByteString> assignments = new HashMap<>();
        request.assignments()
                .forEach(each ->
                        assignments.put(
                                each.memberId(),
                                UnsafeByteOperations.unsafeWrap(each.assignment())));
        return call.coordinator()
                .sync(
                        call.caller(),
                        request.groupId(),
                        call.sender(request.memberId(), request.groupInstanceId()),
                        request.generationId(),
                        new ChosenProtocol(
                                Optional.ofNullable(request.protocolType()),
                                Optional.ofNullable(request.protocolName())),
                        assignments)
                .handle((answer, thrown) ->
                        thrown == null
                                ? response(answer)
                                : new SyncGroupResponseData()
                                        .setErrorCode(
                                                KafkaRefusalLog.logged(
                                                                Errors.COORDINATOR_NOT_AVAILABLE,
                                                                "a request of group "
                                                                        + request.groupId(),
                                                                GatewayCallFailures.of(thrown))
                                                        .code()));
    }

    private static SyncGroupResponseData response(SyncAnswer answer) {
        SyncGroupResponseData response =
                new SyncGroupResponseData().setErrorCode(KafkaErrors.code(answer.verdict()));
        return answer.verdict() == KafkaGroupError.NONE
                ? response.setProtocolType(answer.protocolType())
                        .setProtocolName(answer.protocol())
                        .setAssignment(answer.assignment().toByteArray())
                : response;
    }
}
