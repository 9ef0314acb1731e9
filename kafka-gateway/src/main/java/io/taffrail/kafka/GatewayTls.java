// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/**
 * TLS of both sides of a separate gateway.
 *
 * @param listener present if clients need TLS and a sign-in
 */
record GatewayTls(Optional<SslContext> listener, Optional<SslContext> cluster) {}
