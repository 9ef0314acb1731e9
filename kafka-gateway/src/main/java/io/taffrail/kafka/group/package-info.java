// SPDX-License-Identifier: Apache-2.0
/**
 * This package decides the rebalances of Kafka's groups, in the classic protocol ({@code
 * ClassicGroup}) and in the newer one ({@code ConsumerGroup}). It is pure: time and ids are
 * parameters, and answers go to callbacks.
 */
package io.taffrail.kafka.group;
