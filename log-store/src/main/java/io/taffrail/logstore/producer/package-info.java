// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps the state of the idempotent producers of a partition, so that a retried batch
 * is stored once (KIP-98, P23).
 */
package io.taffrail.logstore.producer;
