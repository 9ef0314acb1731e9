// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;

/**
 * Tells whether a configured host is a loopback or a wildcard address. The checks use only the text
 * of the host, and look up no name.
 */
final class HostAddressChecks {
    private HostAddressChecks() {}

    /**
     * Returns whether the host means all addresses of the machine. A server can listen on it, but
     * clients cannot connect to it.
     */
    static boolean isWildcard(String host) {
        return literal(host).filter(InetAddress::isAnyLocalAddress).isPresent();
    }

    /**
     * Returns whether only this machine can reach the host. False for a name other than localhost,
     * because it may have any address.
     */
    static boolean isLoopback(String host) {
        return host.toLowerCase(Locale.ROOT).equals("localhost")
                || literal(host).filter(InetAddress::isLoopbackAddress).isPresent();
    }

    private static Optional<InetAddress> literal(String host) {
        try {
            // ofLiteral also accepts short forms of IPv4 such as 127.1, which count as names here.
            return Optional.of(InetAddress.ofLiteral(host.split("%", 2)[0]))
                    .filter(address -> host.contains(":") || address.getHostAddress().equals(host));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
