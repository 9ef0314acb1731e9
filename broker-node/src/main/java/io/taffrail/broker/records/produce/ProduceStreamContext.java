// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.broker.records.forward.ProduceLinks;
import io.taffrail.broker.transport.stream.ServerStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Holds the objects of one Produce stream that all its slots share. A slot is one partition that
 * the client writes to on the stream.
 */
record ProduceStreamContext(
        ProduceServices services,
        ProduceOpenedTranslator openedTranslator,
        ServerStream<InboundMessage<ProduceRequest>, ProduceResponse> stream,
        ProduceAnswers answers,
        ProduceFlowControl flow,
        ProduceLinks links) {
    /**
     * Passes the value of a future to a task on the stream's thread. If the future fails, the
     * stream ends, because expected failures are values.
     */
    <T> void whenDone(CompletableFuture<T> future, Consumer<T> task) {
        var _ =
                future.whenComplete((value, thrown) ->
                        stream.later(() -> {
                            requireNoBug(thrown);
                            task.accept(value);
                        }));
    }

    private static void requireNoBug(Throwable thrown) {
        if (thrown != null) {
            throw new IllegalStateException("a future that must not fail has failed", thrown);
        }
    }
}
