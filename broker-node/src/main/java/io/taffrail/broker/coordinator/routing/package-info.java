// SPDX-License-Identifier: Apache-2.0
/**
 * This package finds the coordinator of a group or a transactional producer, on this broker or on
 * another one, and carries requests, streams and answers between it and the broker that serves the
 * client. {@code GroupRouter} is the entry, and {@code CoordinatorMethods} receives what other
 * brokers forward.
 */
package io.taffrail.broker.coordinator.routing;
