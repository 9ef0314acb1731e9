// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/**
 * Holds the two TLS contexts of a Kafka gateway that runs in its own process: one for Kafka's
 * clients, and one for its connections to the cluster.
 *
 * @param listener present if clients need TLS and a sign-in
 */
record GatewayTls(Optional<SslContext> listener, Optional<SslContext> cluster) {}
