// SPDX-License-Identifier: Apache-2.0
/**
 * This package assembles, starts and stops a node, and defines its thread pools ({@code
 * NodeExecutors}), its logging and its metrics. It is the only package that may import all other
 * packages of the broker and the controller, and the only one that the command line sees.
 *
 * <p>{@code Node} starts its parts in this order: data directory, controller, broker, API, HTTP.
 * Then the broker registers. It stops in the opposite order: it hands over its leaderships, ends
 * the streams, closes the logs, and notes that it stopped cleanly.
 */
package io.taffrail.broker.node;
