// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.ReplicateRequest;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamResponse;

/**
 * Holds the objects of one {@link ReplicaFeed}, the leader's side of a replication stream, that all
 * its slots share. A slot is one partition on the stream.
 *
 * @param runHeader builder that each run clears and uses again
 */
record ReplicaFeedContext(
        FeedServices services,
        ServerStream<ReplicateRequest, StreamResponse> stream,
        SlotSender pump,
        FeedCredit credit,
        CatchUpOrder order,
        FeedOffsetUpdates marks,
        ReplicateResponse.Builder runHeader) {}
