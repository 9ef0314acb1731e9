// SPDX-License-Identifier: Apache-2.0
/**
 * This package carries entries from leaders to followers (P12). The leader's {@code ReplicaFeeds}
 * push new entries within the credit that the follower's {@code ReplicaFetchers} grant. A broker
 * has two streams to each leader: one for replicas in sync, and one for replicas that catch up,
 * which is throttled. This package has the slots, the credit and the reconnects. Its callers decide
 * which entries to send and what the follower does with them.
 *
 * <p>A {@code ReplicaFetcher} belongs to a {@code StreamThread} on the event loop of its socket,
 * which serves no clients. Appends, truncations and restarts run on other pools, one at a time for
 * each replica.
 */
package io.taffrail.broker.replication.stream;
