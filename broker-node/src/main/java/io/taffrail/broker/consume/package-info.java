// SPDX-License-Identifier: Apache-2.0
/**
 * Consume: the broker is a member of a group for a client that has only generated stubs. It joins
 * the group through {@code broker.coordinator}, and reads the partitions through the slots of
 * {@code broker.fetch}. Rules C1 to C4 are in docs/consume.md.
 */
package io.taffrail.broker.consume;
