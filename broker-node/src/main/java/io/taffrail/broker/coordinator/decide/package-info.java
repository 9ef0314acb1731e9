// SPDX-License-Identifier: Apache-2.0
/**
 * This package is the entry to the pure decisions about groups and transactions. {@code
 * CoordinatorDecisions} takes the state and a list of events, hands each event to {@code
 * groups.decide} or to the room {@code transactions}, and returns the records to write and the
 * messages to send. What concerns both features is decided here: the passing of time, and topics
 * that are created, grown, deleted or restored.
 */
package io.taffrail.broker.coordinator.decide;
