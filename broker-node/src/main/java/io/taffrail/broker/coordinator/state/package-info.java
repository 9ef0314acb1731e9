// SPDX-License-Identifier: Apache-2.0
/**
 * Decisions of the coordinator of consumer groups (docs/internals/groups.md). {@link
 * io.taffrail.broker.coordinator.decide.CoordinatorDecisions} is the entry. The classes use no
 * thread, clock, file or network. {@code broker.coordinator} calls them, writes the records and
 * sends the messages.
 */
package io.taffrail.broker.coordinator.state;
