// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/**
 * TLS of both sides of a gateway.
 *
 * @param listener present if clients need TLS and a token
 */
record GatewayTls(Optional<SslContext> listener, Optional<SslContext> cluster) {
    static final GatewayTls NONE = new GatewayTls(Optional.empty(), Optional.empty());
}
