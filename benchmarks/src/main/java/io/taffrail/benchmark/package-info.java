// SPDX-License-Identifier: Apache-2.0
/**
 * Benchmarks. Each one compares Taffrail with a known baseline: the time that kafka-clients needs
 * for the same records, or the rate of the bare file system for the same bytes. JMH measures small
 * operations ({@code …Benchmark}). {@link io.taffrail.benchmark.StoreBenchmark} measures whole logs
 * on a disk. {@code docs/internals/benchmarking.md} explains how to run and read them.
 *
 * <p>On a disk, each round runs the baseline and the store, and their order changes every round. So
 * a disk or neighbour that is slow for a while hardly changes the median ratio. If an fsync takes
 * no longer than waking a few threads, the processor limits the scenario {@code commit}: on two
 * cores, 64 threads then reach little more than ten times the rate of one. The scenario {@code
 * compaction} reads each record three times and hashes its key twice.
 */
package io.taffrail.benchmark;
