// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Connection to a server, with or without TLS and a proxy. For one thread at a time, but any thread
 * may close it.
 */
final class HttpConnection implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    private final Socket plain = new Socket();
    private InputStream input;
    private OutputStream output;

    /** Proxy that gets the requests themselves. With TLS, a proxy only has a tunnel. */
    private Optional<Proxies.Server> forwarder = Optional.empty();

    static int portOf(URI url) {
        int standard = isSecure(url) ? 443 : 80;
        return url.getPort() < 0 ? standard : url.getPort();
    }

    private static boolean isSecure(URI url) {
        return url.getScheme().equals("https");
    }

    /**
     * Connects to the server of a URL.
     *
     * @param patience time that each read may take
     */
    void open(URI target, Optional<Proxies.Server> proxy, TlsSockets tls, Duration patience)
            throws IOException {
        plain.setTcpNoDelay(true);
        plain.setSoTimeout((int) patience.toMillis());
        if (proxy.isPresent()) {
            connectThrough(proxy.get(), target);
        } else {
            connect(target.getHost(), portOf(target));
        }
        if (isSecure(target)) {
            use(tls.handshake(plain, target.getHost(), portOf(target)));
        } else {
            forwarder = proxy;
        }
    }

    private void connect(String host, int port) throws IOException {
        plain.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
        use(plain);
    }

    private void use(Socket socket) throws IOException {
        input = new BufferedInputStream(socket.getInputStream());
        output = socket.getOutputStream();
    }

    private void connectThrough(Proxies.Server proxy, URI target) throws StoreException {
        String authority = target.getHost() + ":" + portOf(target);
        String what =
                "cannot reach %s through %s. Check the proxy, %s_PROXY and NO_PROXY"
                        .formatted(authority, proxy, target.getScheme().toUpperCase(Locale.ROOT));
        HttpAnswer answer;
        try {
            connect(proxy.host(), proxy.port());
            if (!isSecure(target)) {
                return;
            }
            writeLines("CONNECT " + authority, Map.of("Host", authority), proxy.authorization());
            answer = readAnswer();
        } catch (IOException e) {
            throw new StoreException(
                    StoreException.Kind.UNAVAILABLE, what + " (" + S3Failures.reasonOf(e) + ")", e);
        }
        if (answer.status() / 100 != 2) {
            boolean isRefused = answer.status() == 403 || answer.status() == 407;
            throw new StoreException(
                    isRefused ? StoreException.Kind.REFUSED : StoreException.Kind.UNAVAILABLE,
                    "%s (HTTP %d %s)"
                            .formatted(
                                    what,
                                    answer.status(),
                                    S3Failures.plain(answer.reason(HttpAnswer.readError(answer)))));
        }
    }

    void writeHead(String method, URI target, Map<String, String> headers) throws IOException {
        String server = forwarder.isPresent() ? "http://" + target.getRawAuthority() : "";
        String path = target.getRawPath().isEmpty() ? "/" : target.getRawPath();
        String query = target.getRawQuery() == null ? "" : "?" + target.getRawQuery();
        writeLines(
                method + " " + server + path + query,
                headers,
                forwarder.flatMap(Proxies.Server::authorization));
    }

    private void writeLines(
            String request, Map<String, String> headers, Optional<String> proxyAuthorization)
            throws IOException {
        StringBuilder head = new StringBuilder(request).append(" HTTP/1.1\r\n");
        for (Map.Entry<String, String> header : headers.entrySet()) {
            if (header.getValue().chars().anyMatch(Character::isISOControl)) {
                throw new ProtocolException(
                        "the header " + header.getKey() + " has a control character");
            }
            head.append(header.getKey()).append(": ").append(header.getValue()).append("\r\n");
        }
        proxyAuthorization.ifPresent(
                value -> head.append("Proxy-Authorization: ").append(value).append("\r\n"));
        output.write(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    void write(byte[] bytes, int length) throws IOException {
        output.write(bytes, 0, length);
    }

    /** Returns whether the server sends something within this time, or closes the connection. */
    boolean answersWithin(Duration time) throws IOException {
        int usualMs = plain.getSoTimeout();
        plain.setSoTimeout((int) time.toMillis());
        boolean answers = true;
        try {
            input.mark(1);
            var unused = input.read();
            input.reset();
        } catch (SocketTimeoutException e) {
            answers = false;
        }
        plain.setSoTimeout(usualMs);
        return answers;
    }

    HttpAnswer readAnswer() throws IOException {
        return HttpAnswer.readFrom(input);
    }

    /**
     * Closes the socket below TLS, because {@code SSLSocket.close} would wait for a write that
     * hangs.
     */
    @Override
    public void close() {
        try {
            plain.close();
        } catch (IOException e) {
            // Nothing waits for this connection any more.
        }
    }
}
