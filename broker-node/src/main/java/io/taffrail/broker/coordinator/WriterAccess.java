// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lets any broker send requests to the coordinators of transactional producers (writers), on this
 * broker or on another one. Thread-safe; never blocks.
 */
public interface WriterAccess {

    /**
     * Passes a request to the coordinator of a partition of {@code __groups}. Completes once the
     * answer is committed, or fails with a {@link io.grpc.StatusRuntimeException}.
     *
     * @param principal proven name of the client, if it has one (G17)
     */
    CompletableFuture<WriterResponse> ask(
            int partition, WriterRequest request, Optional<String> principal);
}
