// SPDX-License-Identifier: Apache-2.0
/** Secured nodes, and clients that misbehave, for tests and benchmarks. */
package io.taffrail.node.security;
