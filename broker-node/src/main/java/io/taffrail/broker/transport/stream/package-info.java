// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the engine that the streams of records, groups and replication share: their
 * thread, the turns of their slots, their memory limits, and responses that carry entries without
 * copying them. A slot is what a stream has open for one partition.
 *
 * <ul>
 *   <li>A {@code ServerStream} and its handler belong to a {@code StreamThread}, which is the event
 *       loop of the connection. Work on a log waits in {@code LogQueues}, and runs on a pool.
 *   <li>A turn wakes other threads only at its end ({@code DeferredWakeups}). So the appends of one
 *       message are one batch for a thread ({@code BatchingExecutor}), one round of the journal or
 *       one fsync of each log, and one message to each follower, consumer and producer. The end of
 *       a small write wakes no stream, because its fsync will.
 *   <li>Readers keep up with writers. A read states its limit ({@code AdaptiveReadSize}), so a
 *       stream runs many small reads at once ({@code ReadPermits}). Reads at the tail take turns
 *       with appends.
 *   <li>{@code ReceiveBuffers} lends the memory of received records. Its lock is never held during
 *       I/O. A loan ends after its write, even if the request has expired.
 *   <li>{@code ResponseMemoryBudget} counts the memory of responses with atomic counters. Slow
 *       receivers share the limit.
 * </ul>
 */
package io.taffrail.broker.transport.stream;
