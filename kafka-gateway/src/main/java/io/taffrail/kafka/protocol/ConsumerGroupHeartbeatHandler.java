// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * ConsumerGroupHeartbeat: a final refusal of the newer group protocol (KIP-848). It is advertised,
 * because librdkafka otherwise waits forever and reports nothing. franz-go continues with a classic
 * group after this error.
 */
final class ConsumerGroupHeartbeatHandler {
    private ConsumerGroupHeartbeatHandler() {}

    static CompletableFuture<ConsumerGroupHeartbeatResponseData> answer(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        return CompletableFuture.completedFuture(
                new ConsumerGroupHeartbeatResponseData()
                        .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
                        .setErrorMessage(
                                "Taffrail's Kafka gateway does not support the newer group protocol; set group.protocol=classic"));
    }
}
