// SPDX-License-Identifier: Apache-2.0
/**
 * Benchmark of the time without successful writes after nodes fail or stop; see
 * docs/reference/benchmarks.md.
 */
package io.taffrail.benchmark.failover;
