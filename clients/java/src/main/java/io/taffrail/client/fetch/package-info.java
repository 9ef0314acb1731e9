// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the consumer. A {@link io.taffrail.client.fetch.ConsumerFetchStream} to
 * each broker receives batches within the granted credit. A {@link
 * io.taffrail.client.fetch.PartitionReader} stores them and knows the position. The thread that
 * calls {@code poll} decodes the records. The package is internal.
 */
package io.taffrail.client.fetch;
