// SPDX-License-Identifier: Apache-2.0
/**
 * This package starts the gateway for Kafka's clients, as a process of its own or inside a node
 * ({@code GatewayInNode}).
 */
package io.taffrail.cli.kafka;
