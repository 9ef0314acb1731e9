// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.transactions;

import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/**
 * InitProducerId: gives an idempotent producer a new producer id, even if it already has one,
 * because clients raise their epoch themselves. A request with a transactional id goes to {@code
 * TransactionHandlers}.
 */
public final class InitProducerIdHandler {
    private InitProducerIdHandler() {}

    public static CompletableFuture<InitProducerIdResponseData> answer(
            InitProducerIdRequestData request, KafkaCall call) {
        InitProducerIdResponseData response = new InitProducerIdResponseData();
        if (request.transactionalId() != null) {
            return TransactionHandlers.init(request, call);
        }
        return call.caller()
                .callPatiently(
                        LogServiceGrpc.getInitProducerMethod(),
                        InitProducerRequest.getDefaultInstance())
                .handle((issued, thrown) ->
                        thrown == null
                                ? response.setProducerId(issued.getProducerId())
                                : response.setErrorCode(
                                        KafkaRefusalLog.logged(
                                                        KafkaErrors.ofGroup(
                                                                GatewayCallFailures.of(thrown)),
                                                        "a new producer",
                                                        GatewayCallFailures.of(thrown))
                                                .code()));
    }
}
