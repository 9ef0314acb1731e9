// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.MeasureDrainsRequest;
import io.taffrail.api.internal.v1.MeasureDrainsResponse;
import io.taffrail.api.internal.v1.SizeServiceGrpc;
import io.taffrail.controller.membership.PeerConnections;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.ratis.MeasuredSizesTranslator;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a broker for the sizes of partitions and the free space of disks, which the controller needs
 * to move replicas off a broker that is being decommissioned. Thread-safe.
 */
@FunctionalInterface
interface SizeSource {
    /**
     * Asks a broker for figures that include the moves of an image. The caller cancels the future
     * when it has waited long enough.
     */
    CompletableFuture<MeasuredSizes> measure(BrokerEntry broker, MetadataImage image);

    /** Returns a source that calls the brokers' SizeService. */
    static SizeSource over(PeerConnections connections) {
        return (broker, image) ->
                broker.apiAddress()
                        .map(address -> call(connections.open(address), image))
                        .orElseGet(() -> CompletableFuture.completedFuture(MeasuredSizes.NONE));
    }

    private static CompletableFuture<MeasuredSizes> call(
            ManagedChannel channel, MetadataImage image) {
        CompletableFuture<MeasuredSizes> answer = new CompletableFuture<>();
        var _ = answer.whenComplete((sizes, failure) -> channel.shutdownNow());
        MeasureDrainsRequest request =
                MeasureDrainsRequest.newBuilder()
                        .setVersion(MetadataTranslator.toProto(image.version()))
                        .build();
        SizeServiceGrpc.newStub(channel)
                .measureDrains(
                        request,
                        new StreamObserver<>() {
                            private MeasuredSizes sizes = MeasuredSizes.NONE;

                            @Override
                            public void onNext(MeasureDrainsResponse response) {
                                sizes =
                                        MeasuredSizesTranslator.toModel(
                                                response.getSizesList(), response.getDisksList());
                            }

                            @Override
                            public void onError(Throwable failure) {
                                answer.completeExceptionally(failure);
                            }

                            @Override
                            public void onCompleted() {
                                answer.complete(sizes);
                            }
                        });
        return answer;
    }
}
