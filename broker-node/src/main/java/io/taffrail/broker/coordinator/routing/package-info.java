// SPDX-License-Identifier: Apache-2.0
/**
 * Methods of GroupService, and the figures of groups for metrics. This package finds the
 * coordinator of a group, on this broker or another one, and carries requests and answers between
 * it and the clients.
 */
package io.taffrail.broker.coordinator.routing;
