// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.CloseWriterRequest;
import io.taffrail.api.v1.CloseWriterResponse;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.OpenWriterResponse;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Outcomes that an application sees after Transact has failed. */
@Timeout(120)
class TransactionOutcomeTest {
    private final StatusRuntimeException lostAnswer = Status.UNAVAILABLE.asRuntimeException();

    private final Queue<StatusRuntimeException> attempts = new ConcurrentLinkedQueue<>();
    private final Queue<CloseWriterRequest> closings = new ConcurrentLinkedQueue<>();
    private volatile OptionalInt committedCount =
            OptionalInt.of(0); // empty if the writer is forgotten
    private Server server;
    private TaffrailClient client;

    @BeforeEach
    void start() throws IOException {
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new FakeTransactions())
                        .build()
                        .start();
        client = TaffrailClient.connect("127.0.0.1:" + server.getPort());
    }

    @AfterEach
    void stop() {
        client.close();
        server.shutdownNow();
    }

    private static StatusRuntimeException refusal(LogError reason) {
        return StatusTranslator.toException(LogFailure.of(reason, "refused"));
    }

    /** Returns the failure of a commit whose attempts end in these ways, or null. */
    private TaffrailException commit(StatusRuntimeException... ends) {
        attempts.addAll(List.of(ends));
        TransactionalProducer producer =
                client.newTransactionalProducer("g", TransactionSettings.defaults());
        producer.send(ProducerRecord.of("t", "v"));
        return catchThrowableOfType(TaffrailException.class, producer::commit);
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "ACCESS_DENIED",
                "BAD_CREDENTIALS",
                "BATCH_TOO_LARGE",
                "REQUEST_TOO_LARGE",
                "TRANSACTION_TOO_LARGE",
                "UNKNOWN_TOPIC",
                "TRANSACTION_ABORTED"
            })
    void aFinalReasonReachesTheApplication(LogError reason) {
        TaffrailException failure = commit(lostAnswer, refusal(reason));

        assertThat(failure.reason()).contains(reason);
        assertThat(failure.maybeStored()).isFalse();
    }

    @Test
    void aCommitThatTheCoordinatorHasCountedSucceeds() {
        committedCount = OptionalInt.of(1);

        assertThat(commit(lostAnswer, refusal(LogError.ACCESS_DENIED))).isNull();
    }

    @Test
    void aWriterThatWasForgottenBeforeTheCommitAborts() {
        committedCount = OptionalInt.empty();

        TaffrailException failure = commit(refusal(LogError.UNKNOWN_PRODUCER));

        assertThat(failure.reason()).contains(LogError.TRANSACTION_ABORTED);
        assertThat(failure.maybeStored()).isFalse();
    }

    @Test
    void aWriterThatWasForgottenAfterALostAnswerMayHaveCommitted() {
        committedCount = OptionalInt.empty();

        TaffrailException failure = commit(lostAnswer, refusal(LogError.UNKNOWN_PRODUCER));

        assertThat(failure.reason()).contains(LogError.UNKNOWN_PRODUCER);
        assertThat(failure.maybeStored()).isTrue();
    }

    @Test
    void aProducerKeepsItsNameUntilItIsClosed() {
        attempts.add(refusal(LogError.ACCESS_DENIED));
        try (TransactionalProducer producer =
                client.newTransactionalProducer(
                        "g", TransactionSettings.defaults().withName("only"))) {
            producer.send(ProducerRecord.of("t", "v"));
            assertThat(catchThrowableOfType(TaffrailException.class, producer::commit)).isNotNull();
            producer.abort();
        }

        assertThat(closings)
                .map(CloseWriterRequest::getKeepName)
                .containsExactly(true, true, false);
    }

    private final class FakeTransactions extends TransactionServiceGrpc.TransactionServiceImplBase {
        @Override
        public void openWriter(
                OpenWriterRequest request, StreamObserver<OpenWriterResponse> answer) {
            answer.onNext(OpenWriterResponse.getDefaultInstance());
            answer.onCompleted();
        }

        @Override
        public void transact(TransactRequest request, StreamObserver<TransactResponse> answer) {
            answer.onError(attempts.remove());
        }

        @Override
        public void closeWriter(
                CloseWriterRequest request, StreamObserver<CloseWriterResponse> answer) {
            closings.add(request);
            if (committedCount.isEmpty()) {
                answer.onError(refusal(LogError.UNKNOWN_PRODUCER));
                return;
            }
            answer.onNext(
                    CloseWriterResponse.newBuilder()
                            .setCommittedCount(committedCount.getAsInt())
                            .build());
            answer.onCompleted();
        }
    }
}
