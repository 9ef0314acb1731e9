// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks by the headers Host and Origin that a request comes from the web console's own pages. Any
 * other page can make a browser send requests here (CSRF), also under a name of its own that
 * resolves to this machine (DNS rebinding).
 */
public final class ConsoleOriginCheck {
    private final Set<String> hosts = new HashSet<>(Set.of("localhost", "127.0.0.1", "::1"));
    private final String scheme;

    /** Creates a guard that accepts these host names beside those of loopback, with any port. */
    public ConsoleOriginCheck(List<String> hosts, boolean tls) {
        hosts.forEach(host -> this.hosts.add(host.toLowerCase(Locale.ROOT)));
        this.scheme = tls ? "https://" : "http://";
    }

    /**
     * Returns why a request is refused, or empty.
     *
     * @param header returns the value of a header, or an empty text
     */
    Optional<String> objection(String method, Function<String, String> header) {
        String authority = header.apply("Host").toLowerCase(Locale.ROOT);
        String host = authority.replaceFirst(":[0-9]+$", "").replaceFirst("^\\[(.*)]$", "$1");
        if (!hosts.contains(host)) {
            return Optional.of(
                    "This console does not serve that host name. If the name is yours, start it with --host and the name.");
        }
        boolean reads = method.equals("GET") || method.equals("HEAD");
        String origin = header.apply("Origin");
        // With https also behind a proxy that ends TLS.
        boolean own = origin.equals(scheme + authority) || origin.equals("https://" + authority);
        // A proxy may drop the port from Host. Only the browser knows then whether it is the same.
        own |=
                header.apply("Sec-Fetch-Site").equals("same-origin")
                        && origin.replaceFirst("^https?://(.*):[0-9]+$", "$1").equals(authority);
        boolean foreign =
                Set.of("cross-site", "same-site").contains(header.apply("Sec-Fetch-Site"));
        boolean followsLink = reads && header.apply("Sec-Fetch-Dest").equals("document");
        return (!own && !(reads && origin.isEmpty())) || (foreign && !followsLink)
                ? Optional.of(
                        "This request does not come from a page of this console. A proxy must pass on the header Host with its port.")
                : Optional.empty();
    }
}
