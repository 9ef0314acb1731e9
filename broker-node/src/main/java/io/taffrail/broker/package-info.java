// SPDX-License-Identifier: Apache-2.0
/**
 * The broker is the server process. This package has only what all rooms of the broker share: the
 * system clock as the other brokers correct it ({@code ClusterClock}), the limits that follow from
 * the size of the heap and of the direct memory ({@code MemoryPlan}), and two small types for
 * deadlines and listeners. {@code ARCHITECTURE.md} describes the rooms, and each room's package
 * comment says which thread or lock owns its state.
 *
 * <p>These rules hold in all rooms:
 *
 * <ul>
 *   <li><b>Event loops, the timer, the followers' streams and the coordinators' thread use neither
 *       a disk nor the lock of a log,</b> because even the page cache can hang. Every write and
 *       read waits in a queue of its log ({@code LogQueues}), and runs on a pool. Another thread
 *       writes log lines ({@code LogOutput}). The exception is {@code sendfile} of pages that a
 *       worker has just touched (P26).
 *   <li><b>A log that hangs takes only a few threads,</b> and the pools replace them ({@code
 *       HungThreadReplacer}). Its slot loses its turn to read ({@code ReadPermits}), and its
 *       follower returns the stream's credit ({@code FetcherSlot}). Two things do wait: a Produce
 *       stream with 8 MiB of unwritten requests is not read (256 KiB while memory is scarce), and
 *       compactions run one at a time.
 *   <li><b>Cost follows work.</b> An idle partition costs next to nothing. A log reports its use
 *       and its changes ({@code LogListener}) and names its next deadline, and a quiet log rests
 *       ({@code LogCheckpoints}). The scrubber and the replication streams visit a fixed number of
 *       idle logs each second.
 *   <li><b>Expected errors are values</b> ({@code LogFailure}). A broken invariant throws.
 * </ul>
 */
package io.taffrail.broker;
