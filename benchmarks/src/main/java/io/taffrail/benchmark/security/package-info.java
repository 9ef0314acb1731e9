// SPDX-License-Identifier: Apache-2.0
/** Benchmark of what security costs, and of a client beside others that flood its node. */
package io.taffrail.benchmark.security;
