// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles Kafka's requests that write and read records, and those that look up
 * offsets: Produce, Fetch, ListOffsets and OffsetForLeaderEpoch.
 */
package io.taffrail.kafka.protocol.records;
