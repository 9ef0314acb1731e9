// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the metrics and the health of a node over HTTP, for monitoring and for
 * process managers. {@code broker.node} defines the metrics themselves.
 */
package io.taffrail.broker.transport.http;
