// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.grpc.StatusRuntimeException;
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
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Coordinator of transactions that stores nothing. Thread-safe: the test sets it up, and gRPC's
 * threads call it.
 */
final class FakeTransactions extends TransactionServiceGrpc.TransactionServiceImplBase {
    /** Failures of the next calls of Transact. Further calls succeed. */
    final Queue<StatusRuntimeException> failures = new ConcurrentLinkedQueue<>();

    final Queue<CloseWriterRequest> closings = new ConcurrentLinkedQueue<>();

    /** Answer to CloseWriter. Empty if the writer is forgotten. */
    volatile OptionalInt committedCount = OptionalInt.of(0);

    private final Runnable onCommit;

    /** Creates a coordinator that runs {@code onCommit} before it confirms a transaction. */
    FakeTransactions(Runnable onCommit) {
        this.onCommit = onCommit;
    }

    static StatusRuntimeException refusal(LogError reason) {
        return StatusTranslator.toException(LogFailure.of(reason, "refused"));
    }

    @Override
    public void openWriter(OpenWriterRequest request, StreamObserver<OpenWriterResponse> answer) {
        answer.onNext(OpenWriterResponse.getDefaultInstance());
        answer.onCompleted();
    }

    @Override
    public void transact(TransactRequest request, StreamObserver<TransactResponse> answer) {
        StatusRuntimeException failure = failures.poll();
        if (failure != null) {
            answer.onError(failure);
            return;
        }
        onCommit.run();
        answer.onNext(TransactResponse.getDefaultInstance());
        answer.onCompleted();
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
