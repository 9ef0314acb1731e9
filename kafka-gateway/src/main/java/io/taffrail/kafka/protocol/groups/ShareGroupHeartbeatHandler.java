// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * ShareGroupHeartbeat: a final refusal of share groups (KIP-932). The request is advertised,
 * because librdkafka otherwise waits forever and reports nothing.
 */
public final class ShareGroupHeartbeatHandler {
    private ShareGroupHeartbeatHandler() {}

    public static CompletableFuture<ShareGroupHeartbeatResponseData> answer(
            ShareGroupHeartbeatRequestData request, KafkaCall call) {
        return CompletableFuture.completedFuture(
                new ShareGroupHeartbeatResponseData()
                        .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
                        .setErrorMessage(
                                "Taffrail's Kafka gateway does not support share groups; use a consumer group"));
    }
}
