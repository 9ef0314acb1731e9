// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the reads of LogService: Fetch, Read and ListOffsets. The handlers know a log
 * only as a {@code ReadableLog}, which {@code LocalLog} implements on a replica and its tier.
 *
 * <p>{@code RoutedFetchSlot} and {@code ReadCall} let the leader decide the start and all errors,
 * and then read the replica that {@code ReplicaChooser} names (P28, P29). {@code LeadershipCheck}
 * keeps a deposed leader from listing its old end (P30).
 *
 * <p>The state of a Fetch stream belongs to the event loop of its connection. Work that takes long
 * or may wait for the disk runs on the pool of readers.
 */
package io.taffrail.broker.records.fetch;
