// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.ZeroCopy;

/**
 * Objects that all feeds share.
 *
 * @param held counts the bytes that are not sent yet
 */
record FeedServices(
        FeedEnvironment environment,
        FeedReads reads,
        ZeroCopy zeroCopy,
        ResponseMemoryBudget held) {}
