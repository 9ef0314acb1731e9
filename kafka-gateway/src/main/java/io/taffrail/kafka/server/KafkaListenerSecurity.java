// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import io.netty.handler.ssl.SslContext;
import io.taffrail.model.config.KafkaListener;
import io.taffrail.model.config.KafkaListener.Protocol;
import java.util.Optional;
import java.util.Set;

/**
 * Holds the security protocols that one Kafka listener accepts, and its TLS context.
 *
 * @param tls present if one of the protocols has TLS
 */
public record KafkaListenerSecurity(Set<Protocol> protocols, Optional<SslContext> tls) {
    /**
     * Returns whether clients may connect with and without TLS, while a cluster is being secured.
     */
    boolean isMixed() {
        return tls.isPresent() && !protocols.stream().allMatch(Protocol::hasTls);
    }

    /** Returns the setting that its clients need, for messages. */
    public String setting() {
        return KafkaListener.settingFor(protocols);
    }
}
