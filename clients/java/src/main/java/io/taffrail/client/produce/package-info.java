// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the producer. The thread that calls {@code send} puts records into the
 * open batch of their partition ({@link io.taffrail.client.produce.BatchQueue}). One thread of the
 * producer does the rest: it compresses, numbers, sends and resends batches, and completes the
 * futures. It uses a {@link io.taffrail.client.produce.PartitionWriter} for each partition and a
 * {@link io.taffrail.client.produce.ProducerStream} for each broker. The package is internal.
 */
package io.taffrail.client.produce;
