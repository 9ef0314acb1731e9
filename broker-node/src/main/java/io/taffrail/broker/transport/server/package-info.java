// SPDX-License-Identifier: Apache-2.0
/**
 * The gRPC server of a node: listening, limits, health, reflection, and the answers to malformed
 * requests and to bugs. It gets its services from {@code broker.node} and knows none of them.
 */
package io.taffrail.broker.transport.server;
