// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;

/** Heartbeat: renews a session, and announces a rebalance. */
public final class HeartbeatHandler {

    private HeartbeatHandler() {}

    public static CompletableFuture<HeartbeatResponseData> answer(
            HeartbeatRequestData request, KafkaCall call) {
        return call.coordinator()
                .heartbeat(
                        call.caller(),
                        request.groupId(),
                        call.sender(request.memberId(), request.groupInstanceId()),
                        request.generationId())
                .thenApply(verdict ->
                        new HeartbeatResponseData().setErrorCode(KafkaErrors.code(verdict)));
    }
}
