// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles the requests of Kafka's idempotent and transactional producers, and those
 * that list their transactions. The brokers decide the outcomes.
 */
package io.taffrail.kafka.protocol.transactions;
