// SPDX-License-Identifier: Apache-2.0
/**
 * Consume: the broker reads partitions for a client, as a member of a group or for a whole topic.
 * It joins the group through {@code broker.coordinator}, and reads the partitions through the slots
 * of {@code broker.fetch}. Rules C1 to C7 are in docs/internals/consume.md.
 */
package io.taffrail.broker.groups.consume;
