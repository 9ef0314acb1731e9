// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.transport.stream.InjectingAllocator;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.ZeroCopy;
import java.util.Optional;

/**
 * Objects that all calls of this package share.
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
