// SPDX-License-Identifier: Apache-2.0
/**
 * This package lists the Kafka requests that the gateway advertises, each with its versions and its
 * handler ({@code SupportedKafkaApis}). The handlers are in the subpackages, sorted by subject, and
 * a new one needs a line in that table.
 *
 * <p>Only this package and its subpackages import kafka-clients, whose generated messages are not a
 * stable API. A handler begins on its connection's thread. If it fails instead of answering, the
 * connection is closed, and clients try again.
 */
package io.taffrail.kafka.protocol;
