// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.transport.stream.InjectingAllocator;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.ZeroCopy;
import java.util.Optional;

/**
 * Bundles what all Fetch and Read calls on a broker share, such as their limits, the memory budget
 * for responses, and the search for nearby replicas.
 *
 * @param injecting allocator whose direct buffers are sent without a copy; empty if this does not
 *     work here
 */
record FetchServices(
        FetchEnvironment environment,
        FetchLimits limits,
        FetchObserver observer,
        NearbyReplicas nearby,
        ReadEncodings reads,
        ZeroCopy zeroCopy,
        ResponseMemoryBudget budget,
        Optional<InjectingAllocator> injecting) {}
