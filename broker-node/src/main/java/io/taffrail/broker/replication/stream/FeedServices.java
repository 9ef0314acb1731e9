// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.ZeroCopy;

/**
 * Bundles the objects that all replication streams from this broker to its followers ({@code
 * ReplicaFeed}) use together.
 *
 * @param held counts the bytes that are not sent yet
 */
record FeedServices(
        FeedEnvironment environment,
        FeedReads reads,
        ZeroCopy zeroCopy,
        ResponseMemoryBudget held) {}
