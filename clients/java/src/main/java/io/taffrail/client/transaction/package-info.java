// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the transactional producer, on top of the producer and the group
 * consumer. The package is internal.
 */
package io.taffrail.client.transaction;
