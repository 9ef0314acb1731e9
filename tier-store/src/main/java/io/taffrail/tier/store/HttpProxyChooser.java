// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the HTTP proxy for requests to the object store: first by Java's system properties, then
 * by the usual environment variables. It resolves no host names. Thread-safe.
 */
final class HttpProxyChooser {
    private static final Logger LOG = LoggerFactory.getLogger(HttpProxyChooser.class);
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])";
    private static final Pattern ADDRESS =
            Pattern.compile(OCTET + "(\\." + OCTET + "){3}|[0-9a-f]*:[0-9a-f:.]+");
    private static final Pattern NETWORK = Pattern.compile("(.+)/([0-9]{1,3})");

    /** Proxy, with the value of {@code Proxy-Authorization} if it has a user. */
    record Server(String host, int port, Optional<String> authorization) {
        @Override
        public String toString() {
            return "the proxy " + host + ":" + port;
        }
    }

    private final Map<String, String> variables;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    HttpProxyChooser(Map<String, String> variables) {
        this.variables = variables;
    }

    /** Returns the proxy for a URL, or empty for a direct connection. */
    Optional<Server> of(URI target) {
        for (Proxy proxy : ProxySelector.getDefault().select(target)) {
            if (proxy.type() == Proxy.Type.HTTP
                    && proxy.address() instanceof InetSocketAddress address) {
                return Optional.of(
                        new Server(address.getHostString(), address.getPort(), Optional.empty()));
            }
        }
        String name = target.getScheme().toUpperCase(Locale.ROOT) + "_PROXY";
        if (variable(name).isEmpty()
                || Stream.of(variable("NO_PROXY").split("[,\\s]+", -1))
                        .anyMatch(rule -> exempts(bare(rule), target))) {
            return Optional.empty();
        }
        // A proxy on another machine cannot reach a store on this one's loopback address.
        return parse(name).filter(proxy -> isLoopback(proxy.host) || !isLoopback(target.getHost()));
    }

    static int portOf(URI url) {
        int standard = url.getScheme().equals("https") ? 443 : 80;
        return url.getPort() < 0 ? standard : url.getPort();
    }

    private String variable(String name) {
        String small = variables.getOrDefault(name.toLowerCase(Locale.ROOT), "");
        return (small.isBlank() ? variables.getOrDefault(name, "") : small).strip();
    }

    private Optional<Server> parse(String name) {
        String text = variable(name);
        try {
            URI url = new URI(text.contains("://") ? text : "http://" + text);
            if ("http".equalsIgnoreCase(url.getScheme())
                    && url.getHost() != null
                    && url.getPort() <= 65_535) {
                return Optional.of(
                        new Server(
                                url.getHost(),
                                portOf(url),
                                Optional.ofNullable(url.getUserInfo())
                                        .map(HttpProxyChooser::basic)));
            }
        } catch (URISyntaxException e) {
            // Its message would show the password.
        }
        if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "{} is ignored for the object store, which is reached directly. Write it as http://[user:password@]host:port, or add the store's host to NO_PROXY. Percent-encode the user and password, such as %40 for @ and %23 for #. For a host name with _, give its IP address",
                    name);
        }
        return Optional.empty();
    }

    private static String basic(String user) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString((user.contains(":") ? user : user + ":").getBytes(UTF_8));
    }

    private static boolean exempts(String rule, URI target) {
        String host = bare(target.getHost());
        Matcher network = NETWORK.matcher(rule);
        if (network.matches()) {
            return isIn(host, network.group(1), Integer.parseInt(network.group(2)));
        }
        String suffix = "." + rule.replaceFirst("^\\*?\\.", "");
        return rule.equals("*")
                || (!rule.isEmpty()
                        && Stream.of("." + host, "." + host + ":" + portOf(target))
                                .anyMatch(name -> name.endsWith(suffix)));
    }

    private static boolean isLoopback(String host) {
        return bare(host).matches("(.*\\.)?localhost|127\\.[0-9.]+|::1");
    }

    private static boolean isIn(String host, String network, int prefixBits) {
        byte[] address = bytesOf(host);
        byte[] base = bytesOf(network);
        return address.length > 0
                && address.length == base.length
                && new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength()
                        <= address.length * 8 - prefixBits;
    }

    /** Returns no bytes unless the host is a full IP address. ofLiteral reads 10 as 0.0.0.10. */
    private static byte[] bytesOf(String host) {
        try {
            return ADDRESS.matcher(host).matches()
                    ? InetAddress.ofLiteral(host).getAddress()
                    : new byte[0];
        } catch (IllegalArgumentException e) {
            return new byte[0];
        }
    }

    private static String bare(String host) {
        return host.toLowerCase(Locale.ROOT).replace("[", "").replace("]", "");
    }
}
