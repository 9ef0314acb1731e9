// SPDX-License-Identifier: Apache-2.0
/**
 * Random histories of transactions, which check the invariants of docs/internals/testing.md. All
 * classes belong to the test's thread.
 *
 * <p>The decisions of the coordinator and the logs of all replicas are the product's. The classes
 * named {@code Model…} replace what connects them in a broker: replication, elections, the calls
 * between brokers, and clients. A history is therefore much cheaper than a simulated cluster, and
 * can have many more failovers.
 */
package io.taffrail.simulation.transactions;
