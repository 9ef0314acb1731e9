// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import java.security.Security;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Shortens the time for which this process caches DNS lookups to 2 s, unless the operator chose
 * another time. A node that is restarted in a container often has another address under the same
 * name. With Java's default of 30 s, the other nodes use the old address for that long, and the
 * controllers may lose their majority during a rolling restart.
 */
final class NameLookups {
    private static final String FOUND = "networkaddress.cache.ttl";
    private static final String NOT_FOUND = "networkaddress.cache.negative.ttl";
    private static final String JDKS_NOT_FOUND = "10"; // default in the JDK's file java.security
    private static final String SECONDS = "2";

    private NameLookups() {}

    /**
     * Sets short times unless the operator chose others. Must be called before the first name is
     * looked up, because the JDK reads the settings once.
     */
    static void forgetSoon() {
        // gRPC, and the copy of it in Ratis, read the system property. The JDK reads the security
        // property.
        String seconds =
                chosen(
                                System.getProperty(FOUND),
                                Security.getProperty(FOUND),
                                System.getProperty("sun.net.inetaddr.ttl"))
                        .orElse(SECONDS);
        System.setProperty(FOUND, seconds);
        Security.setProperty(FOUND, seconds);
        if (JDKS_NOT_FOUND.equals(Security.getProperty(NOT_FOUND))) {
            Security.setProperty(NOT_FOUND, SECONDS);
        }
    }

    private static Optional<String> chosen(String... values) {
        return Stream.of(values).filter(Objects::nonNull).findFirst();
    }
}
