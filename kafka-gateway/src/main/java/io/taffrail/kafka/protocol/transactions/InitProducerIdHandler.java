// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.transactions;

import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.Call;
import io.taffrail.kafka.protocol.session.Refusals;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;

/**
 * InitProducerId: a new id for an idempotent producer, also if it has one. Clients raise their
 * epoch themselves.
 */
public final class InitProducerIdHandler {
    private InitProducerIdHandler() {}

    public static CompletableFuture<InitProducerIdResponseData> answer(
            InitProducerIdRequestData request, Call call) {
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
                                        Refusals.logged(
                                                        KafkaErrors.ofGroup(Failures.of(thrown)),
                                                        "a new producer",
                                                        Failures.of(thrown))
                                                .code()));
    }
}
