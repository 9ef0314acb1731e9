// SPDX-License-Identifier: Apache-2.0
/**
 * This package has what all handlers share: the state of one connection ({@code KafkaSession}), one
 * request in progress ({@code KafkaCall}), and the parts of the gateway ({@code GatewayServices}).
 * It also handles the requests that begin a connection, which are ApiVersions and those of SASL.
 */
package io.taffrail.kafka.protocol.session;
