// SPDX-License-Identifier: Apache-2.0
/**
 * Comparison of Taffrail and Kafka on one machine. {@code docs/internals/benchmarking.md} describes
 * the method.
 *
 * <p>The nodes and the client of a side stay up for all rows with the same nodes. After its round,
 * a side waits until it is quiet, but its idle nodes keep running. Each row shows their share of
 * the machine, and if that jumps, the other side repeats its round once.
 *
 * <p>Waits count from the time at which a record was due, except for the first records of a round.
 * The benchmark uses the arrays of its values again, so a client's allocation does not include
 * them. Counts of the kernel need {@code perf} and the permission to trace.
 */
package io.taffrail.benchmark.compare;
