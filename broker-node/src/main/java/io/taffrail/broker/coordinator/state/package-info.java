// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the values on which the decisions about groups and transactions work: the
 * state of a coordinator ({@code CoordinatorState}), its events ({@code CoordinatorEvent}), its
 * stored records ({@code GroupRecord}), its results, and its limits, timeouts and memory budget. It
 * is pure. A new field of a group or a transactional producer starts here, and {@code
 * broker.coordinator} encodes it.
 */
package io.taffrail.broker.coordinator.state;
