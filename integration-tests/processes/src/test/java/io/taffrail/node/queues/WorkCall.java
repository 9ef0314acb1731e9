// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.queues;

import static io.taffrail.testsupport.EnvironmentFailure.receivedInTime;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.api.v1.WorkResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Work stream with generated stubs. Thread-safe. */
public final class WorkCall implements StreamObserver<WorkResponse>, AutoCloseable {
    private final Context.CancellableContext call = Context.ROOT.withCancellation();
    private final BlockingQueue<Task> tasks = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> lost = new LinkedBlockingQueue<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private volatile String resume = "";

    private WorkCall() {}

    public static WorkCall start(Channel channel, WorkRequest.Builder request) {
        WorkCall work = new WorkCall();
        work.call.run(() -> QueueServiceGrpc.newStub(channel).work(request.build(), work));
        return work;
    }

    @Override
    public void onNext(WorkResponse response) {
        resume = response.getResume();
        tasks.addAll(response.getTasksList());
        lost.addAll(response.getLostList());
    }

    @Override
    public void onError(Throwable thrown) {
        end.complete(
                StatusTranslator.fromException(thrown)
                        .map(why -> why.error().name())
                        .orElseGet(thrown::getMessage));
    }

    @Override
    public void onCompleted() {
        end.complete("OK");
    }

    public Task next() throws InterruptedException {
        Task task = tasks.poll(60, TimeUnit.SECONDS);
        return receivedInTime(task, "a task; the stream: " + end);
    }

    String nextLost() throws InterruptedException {
        return receivedInTime(lost.poll(60, TimeUnit.SECONDS), "a lost task");
    }

    String resume() {
        return resume;
    }

    /** Returns the reason with which the stream ends. */
    public String awaitEnd() throws Exception {
        return end.get(60, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        call.close();
    }
}
