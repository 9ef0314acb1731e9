// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.ListQueuesRequest;
import io.taffrail.api.v1.ListQueuesResponse;
import io.taffrail.api.v1.QueueServiceGrpc;

/** QueueService of a cluster that has no queues. Thread-safe. */
final class NoQueues extends QueueServiceGrpc.QueueServiceImplBase {
    @Override
    public void listQueues(ListQueuesRequest request, StreamObserver<ListQueuesResponse> response) {
        response.onNext(ListQueuesResponse.getDefaultInstance());
        response.onCompleted();
    }
}
