// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves Consume, in which the broker reads partitions for a client, as a member of a
 * group or for a whole topic. All client packages but Java's use it. {@code ConsumeStream} joins
 * the group through {@code coordinator.routing}, and reads through the slots of {@code
 * records.fetch}. The rules are in {@code docs/internals/consume.md}.
 */
package io.taffrail.broker.groups.consume;
