// SPDX-License-Identifier: Apache-2.0
/**
 * Coordinators of the consumer groups whose partitions this broker leads. The decisions are made by
 * {@link io.taffrail.broker.group}. This package keeps their records in the internal topic {@code
 * __groups}, and sends their messages to the members. Requests arrive through {@code
 * coordinator.calls}.
 */
package io.taffrail.broker.coordinator;
