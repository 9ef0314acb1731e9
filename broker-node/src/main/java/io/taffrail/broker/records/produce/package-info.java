// SPDX-License-Identifier: Apache-2.0
/**
 * Writing to logs: Produce, Append and InitProducer of LogService.
 *
 * <p>A Produce call is a {@code ProduceStreamHandler} with a {@code ProduceSlot} for each
 * partition. Append and InitProducer are unary calls. The state of a stream belongs to its {@link
 * io.taffrail.broker.transport.stream.StreamThread}, on which no task blocks. A worker appends
 * large and compressed requests, and passes the result back to the stream's thread.
 */
package io.taffrail.broker.records.produce;
