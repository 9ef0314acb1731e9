// SPDX-License-Identifier: Apache-2.0
/**
 * Comparison of Taffrail and Kafka on one machine. {@code docs/internals/benchmarking.md} describes
 * the method.
 */
package io.taffrail.benchmark.compare;
