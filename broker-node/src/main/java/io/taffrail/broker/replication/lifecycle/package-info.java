// SPDX-License-Identifier: Apache-2.0
/**
 * Registration of this broker, its heartbeats, its reports to the active controller, and its
 * leaving.
 */
package io.taffrail.broker.replication.lifecycle;
