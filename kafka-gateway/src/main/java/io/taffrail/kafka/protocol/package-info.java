// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's requests, with one class for each. This is the only package that imports kafka-clients,
 * whose generated messages are not a stable API. A handler begins on its connection's thread. If it
 * fails instead of answering, the connection is closed, and clients try again.
 */
package io.taffrail.kafka.protocol;
