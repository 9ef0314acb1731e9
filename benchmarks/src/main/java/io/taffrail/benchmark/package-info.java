// SPDX-License-Identifier: Apache-2.0
/**
 * Benchmarks. Each one compares Taffrail with a known baseline: the time that kafka-clients needs
 * for the same records, or the rate of the bare file system for the same bytes. JMH measures small
 * operations ({@code …Benchmark}). {@link io.taffrail.benchmark.StoreBenchmark} measures whole logs
 * on a disk. {@code docs/internals/benchmarking.md} explains how to run and read them.
 */
package io.taffrail.benchmark;
