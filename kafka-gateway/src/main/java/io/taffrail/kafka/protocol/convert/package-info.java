// SPDX-License-Identifier: Apache-2.0
/**
 * This package converts record batches, errors ({@code KafkaErrors}) and the identities of
 * transactions between Kafka's forms and Taffrail's. It handles no request itself.
 */
package io.taffrail.kafka.protocol.convert;
