// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the rules of consumer groups: who is a member, which member owns which
 * partition, where a group starts, and when offsets are committed, reset, deleted or expire. It
 * also decides about the leases under which Kafka gateways run their groups. It is pure: {@code
 * coordinator.decide} calls it with the values of {@code coordinator.state}.
 */
package io.taffrail.broker.groups.decide;
