// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import java.net.SocketAddress;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLContext;

/**
 * TLS between the controllers.
 *
 * @param context context that trusts only nodes
 * @param acceptsPlaintext whether the Raft port still accepts connections without TLS
 * @param connectsWithTls whether this controller uses TLS for its own connections
 * @param onRefusal receives the address and the reason of each refused connection; must not block
 */
public record RaftTls(
        SSLContext context,
        boolean acceptsPlaintext,
        boolean connectsWithTls,
        BiConsumer<SocketAddress, Throwable> onRefusal) {}
