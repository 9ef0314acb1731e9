// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Tells whether a configured host is a loopback or a wildcard address. The checks use only the text
 * of the host, and look up no name.
 */
final class HostAddressChecks {
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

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
        String withoutScope = host.split("%", 2)[0];
        if (!IPV4.matcher(host).matches() && host.indexOf(':') < 0) {
            return Optional.empty(); // a name, which getByName would look up
        }
        try {
            return Optional.of(InetAddress.getByName(withoutScope));
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }
}
