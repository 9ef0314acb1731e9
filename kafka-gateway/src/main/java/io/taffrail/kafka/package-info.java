// SPDX-License-Identifier: Apache-2.0
/**
 * This package assembles the gateway ({@code KafkaGateway}), which serves Kafka's protocol and is
 * an ordinary client of a cluster. This package also has the gateway's settings and its TLS.
 */
package io.taffrail.kafka;
