// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.SettleResponse;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.testsupport.fake.FakeCluster;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what a worker tells a queue that may have forgotten its lost tasks. */
@Timeout(60)
class WorkerTest {
    private final CompletableFuture<StreamObserver<WorkResponse>> stream =
            new CompletableFuture<>();
    private final BlockingQueue<SettleRequest> reports = new LinkedBlockingQueue<>();

    private final class FakeQueue extends QueueServiceGrpc.QueueServiceImplBase {
        @Override
        public void work(WorkRequest request, StreamObserver<WorkResponse> responses) {
            stream.complete(responses);
        }

        @Override
        public void settle(SettleRequest request, StreamObserver<SettleResponse> response) {
            reports.add(request);
            response.onNext(SettleResponse.getDefaultInstance());
            response.onCompleted();
        }
    }

    @Test
    void aWorkerNamesALostTaskAtEachResponse() throws Exception {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        Task.Handler deaf =
                task -> {
                    begun.complete(null);
                    released.join();
                };
        try (FakeCluster cluster = new FakeCluster(1, new FakeQueue());
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap())) {
            new Thread(
                            new FutureTask<Void>(
                                    () -> {
                                        client.work("mail", deaf, 3);
                                        return null;
                                    }))
                    .start();
            try {
                WorkResponse.Builder first = WorkResponse.newBuilder().setResume("a");
                first.addTasksBuilder().setId("hung").setTopic("emails");
                stream.get().onNext(first.build());
                begun.get();
                expectReportAfter(WorkResponse.newBuilder().setResume("b").addLost("hung"));
                expectReportAfter(WorkResponse.newBuilder().setResume("c"));
            } finally {
                released.complete(null);
            }
        }
    }

    private void expectReportAfter(WorkResponse.Builder response) throws Exception {
        stream.get().onNext(response.build());
        assertThat(reports.poll(10, SECONDS))
                .isEqualTo(
                        SettleRequest.newBuilder()
                                .setQueue("mail")
                                .addRunning("hung")
                                .setResume(response.getResume())
                                .build());
    }
}
