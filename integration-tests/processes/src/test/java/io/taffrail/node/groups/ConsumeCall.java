// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.workload.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Consume stream on bare stubs that keeps all its responses, and sends only what a test says. */
final class ConsumeCall implements StreamObserver<ConsumeResponse>, AutoCloseable {
    private final List<ConsumeResponse> responses = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private final ClientCallStreamObserver<ConsumeRequest> requests;

    ConsumeCall(Channel channel, ConsumeOpen.Builder open) {
        requests =
                (ClientCallStreamObserver<ConsumeRequest>)
                        GroupServiceGrpc.newStub(channel).consume(this);
        send(ConsumeRequest.newBuilder().setOpen(open));
    }

    void send(ConsumeRequest.Builder request) {
        requests.onNext(request.build());
    }

    void halfClose() {
        requests.onCompleted();
    }

    List<ConsumeResponse> responses() {
        return responses;
    }

    /** Returns the offsets that were delivered from a partition. */
    List<Long> offsets(int partition) {
        return responses.stream()
                .filter(response -> response.getNext().getPartition() == partition)
                .flatMap(response -> response.getRecordsList().stream())
                .map(ConsumedRecord::getOffset)
                .toList();
    }

    List<GroupPosition> all(Function<ConsumeResponse, List<GroupPosition>> field) {
        return responses.stream().flatMap(response -> field.apply(response).stream()).toList();
    }

    /** Waits until a field has had so many positions, and returns all. */
    List<GroupPosition> await(int count, Function<ConsumeResponse, List<GroupPosition>> field)
            throws Exception {
        Deadline.await(count + " positions", () -> end.isDone() || all(field).size() >= count);
        assertThat(all(field))
                .as("positions; end: %s", end.getNow(null))
                .hasSizeGreaterThanOrEqualTo(count);
        return all(field);
    }

    Status awaitEnd() throws Exception {
        return end.get(60, TimeUnit.SECONDS);
    }

    @Override
    public void onNext(ConsumeResponse response) {
        responses.add(response);
    }

    @Override
    public void onError(Throwable thrown) {
        end.complete(Status.fromThrowable(thrown));
    }

    @Override
    public void onCompleted() {
        end.complete(Status.OK);
    }

    @Override
    public void close() {
        requests.cancel("the test is over", null);
    }
}
