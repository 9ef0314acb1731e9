// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the group consumer. {@link io.taffrail.client.group.GroupMembership}
 * talks to the group's coordinator in the background. {@link
 * io.taffrail.client.group.MemberPositions} knows how far each partition is processed. {@link
 * io.taffrail.client.group.GroupConsumerPoller} reads the assigned partitions with the consumer of
 * {@code client.fetch}, in the thread that calls {@code poll}. The package is internal.
 */
package io.taffrail.client.group;
