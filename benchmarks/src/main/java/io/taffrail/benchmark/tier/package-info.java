// SPDX-License-Identifier: Apache-2.0
/** Benchmark of tiered storage, with real nodes and SeaweedFS. */
package io.taffrail.benchmark.tier;
