// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.netty.channel.Channel;
import io.taffrail.model.RefusedException;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/**
 * Gives the Kafka gateway inside a node that node's TLS certificate, and its check of client
 * certificates. Thread-safe.
 *
 * @param shown returns the certificate that the node shows to clients
 */
public record KafkaTls(Supplier<TlsIdentity> shown, ClientCertificateVerifier judge) {
    /**
     * Check of a client's certificate, which the handshake has left out. Does not block. The node
     * closes an accepted connection when it drops the certificate's CA.
     */
    public interface ClientCertificateVerifier {
        String principalOf(SSLSession session, Channel connection) throws RefusedException;
    }
}
