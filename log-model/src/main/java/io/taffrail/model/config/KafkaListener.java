// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.config;

import io.taffrail.model.HostPort;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Address on which Kafka's clients are served.
 *
 * @param name name that the same listener has on all brokers; empty for kafka.listen and in a
 *     separate gateway
 * @param protocols values of security.protocol that its clients may have
 */
public record KafkaListener(
        String name, HostPort listen, HostPort advertised, Set<Protocol> protocols) {
    /** Value of security.protocol. */
    public enum Protocol {
        /** No identity, and all permissions. */
        PLAINTEXT,
        /** TLS with a client certificate. */
        SSL,
        /** TLS, and then a password or a token. */
        SASL_SSL,
        /** A password or a token, for networks that are encrypted otherwise. */
        SASL_PLAINTEXT;

        public boolean hasTls() {
            return this == SSL || this == SASL_SSL;
        }
    }

    public KafkaListener {
        protocols = Collections.unmodifiableSet(EnumSet.copyOf(protocols));
    }

    /** Returns the setting that a client needs, for messages. */
    public static String settingFor(Set<Protocol> protocols) {
        return protocols.stream()
                .sorted(Comparator.reverseOrder())
                .map(each -> each == Protocol.SSL ? "SSL with a client certificate" : each.name())
                .collect(Collectors.joining(", or ", "security.protocol=", ""));
    }
}
