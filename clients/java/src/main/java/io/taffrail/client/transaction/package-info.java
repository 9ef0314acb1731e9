// SPDX-License-Identifier: Apache-2.0
/** Internal: the transactional producer, on the producer and the group consumer. */
package io.taffrail.client.transaction;
