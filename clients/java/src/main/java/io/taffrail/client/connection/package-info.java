// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps the connections to brokers and the cluster's metadata, classifies failures,
 * and retries calls, for all producers, consumers and admin calls of a client. {@code
 * OutputBarrier} lets a commit wait for the records that the client's producers still buffer. The
 * package is internal.
 */
package io.taffrail.client.connection;
