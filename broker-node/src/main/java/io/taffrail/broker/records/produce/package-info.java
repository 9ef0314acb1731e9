// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the writes of LogService: Produce, Append and InitProducer. It checks
 * requests, hands out producer ids, and passes batches to the leader, here or through {@code
 * records.forward}.
 *
 * <p>A Produce call is a {@code ProduceStreamHandler} with a {@code ProduceSlot} for each
 * partition. Append and InitProducer are unary calls. The state of a stream belongs to its {@link
 * io.taffrail.broker.transport.stream.StreamThread}, on which no task blocks. A worker appends
 * large and compressed requests, and passes the result back to the stream's thread.
 */
package io.taffrail.broker.records.produce;
