// SPDX-License-Identifier: Apache-2.0
/** Nodes as processes, for tests and benchmarks. */
package io.taffrail.node;
