// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.PlanReassignmentResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Declares the requests that a broker sends to the active controller. Implementations find that
 * controller, and send a request again if the node that they asked is not the active one. A future
 * fails with a {@link io.grpc.StatusRuntimeException}: the controller's own answer, which callers
 * pass on unchanged, or NOT_CONTROLLER if no active controller was found in time.
 */
public interface ControllerRequests {
    /** Sends a client's change. Completes when it is committed, and in effect on this broker. */
    CompletableFuture<AdministerResponse> administer(AdministerRequest request, Duration atMost);

    CompletableFuture<AllocateProducerIdsResponse> allocateProducerIds(Duration atMost);

    /** Returns the first producer id that no broker had when this was called. */
    CompletableFuture<Long> nextProducerId(Duration atMost);

    CompletableFuture<DescribeQuorumResponse> describeQuorum(Duration atMost);

    /** Changes the controllers' group. Completes when the change is done. */
    CompletableFuture<ChangeQuorumResponse> changeQuorum(
            ChangeQuorumRequest request, Duration atMost);

    /** Returns assignments that spread the replicas evenly. Changes nothing. */
    CompletableFuture<PlanReassignmentResponse> planReassignment(
            PlanAssignmentsRequest request, Duration atMost);
}
