// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpCookie;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.FormFields;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;

/**
 * Wraps one HTTP request to the web console and its response, for the one thread that handles them.
 * Nothing waits for the browser until the request has a session and is {@linkplain #admit
 * admitted}.
 */
public final class ConsoleExchange {
    private static final int FORM_FIELDS = 100;
    private static final int FORM_BYTES = 4 << 20;

    private final Request request;
    private final Response response;

    private final ConsoleAddressing front;
    private final AnonymousConnections anonymous;
    private boolean admitted;
    private Optional<ByteBuffer> unsent = Optional.empty();

    ConsoleExchange(
            Request request,
            Response response,
            ConsoleAddressing front,
            AnonymousConnections anonymous) {
        this.request = request;
        this.response = response;
        this.front = front;
        this.anonymous = anonymous;
    }

    /** Called when the request has a session. */
    public void admit() {
        admitted = true;
        anonymous.remove(request.getConnectionMetaData().getConnection());
    }

    private InetAddress peer() {
        return ((InetSocketAddress) request.getConnectionMetaData().getRemoteSocketAddress())
                .getAddress();
    }

    /** Returns the address of the browser, also behind trusted proxies. */
    public InetAddress client() {
        return front.proxies()
                .clientOf(peer(), request.getHeaders().getValuesList("X-Forwarded-For"))
                .orElse(peer());
    }

    /** Throws unless the browser uses TLS, to the console or to a trusted proxy. */
    public void requireTls() {
        if (request.getConnectionMetaData().isSecure()) {
            return;
        }
        if (!front.proxies().contains(peer())) {
            throw new ConsoleRequestException(
                    403,
                    "Signing in needs HTTPS. Use the address of the proxy, or name %s with --trusted-proxy if it is one."
                            .formatted(peer().getHostAddress()));
        }
        if (!header("X-Forwarded-Proto").equalsIgnoreCase("https")) {
            throw new ConsoleRequestException(
                    403,
                    "Signing in needs HTTPS. The proxy must end TLS, and send X-Forwarded-Proto: https.");
        }
    }

    /** Returns the address to which the links of the pages are relative. */
    public String base() {
        return front.prefix() + "/";
    }

    public boolean isPost() {
        return request.getMethod().equals("POST");
    }

    /** Returns whether a script of the page has asked, and not the browser's navigation. */
    public boolean isScripted() {
        return !header("HX-Request").isEmpty();
    }

    public String path() {
        return front.inConsole(Request.getPathInContext(request));
    }

    /** Returns whether the address has the console's key, if that needs one. */
    boolean hasKey() {
        return front.admits(Request.getPathInContext(request));
    }

    public String pathAndQuery() {
        String query = request.getHttpURI().getQuery();
        return query == null ? path() : path() + "?" + query;
    }

    public String header(String name) {
        return Objects.requireNonNullElse(request.getHeaders().get(name), "");
    }

    public HttpParameters query() {
        return parameters(
                () -> Request.extractQueryParameters(request, UTF_8),
                "The address has a broken query.");
    }

    public HttpParameters form() {
        return parameters(
                () -> FormFields.getFields(request, FORM_FIELDS, FORM_BYTES),
                admitted
                        ? "The form is broken, or larger than 4 MiB."
                        : "The form is broken, or too large.");
    }

    private static HttpParameters parameters(Supplier<Fields> reader, String otherwise) {
        Map<String, String> values = new LinkedHashMap<>();
        try {
            reader.get().forEach(field -> values.put(field.getName(), field.getValue()));
        } catch (RuntimeException e) {
            throw ConsoleRequestException.invalid(otherwise);
        }
        return new HttpParameters(values);
    }

    /** Returns the value of a cookie, or an empty text. */
    public String cookie(String name) {
        return Request.getCookies(request).stream()
                .filter(cookie -> cookie.getName().equals(cookieName(name)))
                .map(HttpCookie::getValue)
                .findFirst()
                .orElse("");
    }

    /** Sets a cookie that only TLS carries and no script reads. An empty value removes it. */
    public void setCookie(String name, String value) {
        Response.addCookie(
                response,
                HttpCookie.build(cookieName(name), value)
                        .path(front.path().isEmpty() ? "/" : front.path())
                        .secure(true)
                        .httpOnly(true)
                        .sameSite(HttpCookie.SameSite.LAX)
                        .maxAge(value.isEmpty() ? 0 : -1)
                        .build());
    }

    /**
     * Browsers allow the stronger prefix only for cookies that all other paths of the host get too.
     */
    private String cookieName(String name) {
        return (front.path().isEmpty() ? "__Host-" : "__Secure-") + name;
    }

    public void set(String header, String value) {
        response.getHeaders().put(header, value);
    }

    public void html(int status, String page) throws IOException {
        send(status, "text/html;charset=utf-8", page);
    }

    void text(int status, String line) throws IOException {
        send(status, "text/plain;charset=utf-8", line + "\n");
    }

    void send(int status, String type, String content) throws IOException {
        response.setStatus(status);
        response.getHeaders()
                .remove("Transfer-Encoding"); // of a stream that failed before its first byte

        set("Content-Type", type);
        ByteBuffer bytes = ByteBuffer.wrap(content.getBytes(UTF_8));
        if (admitted) {
            Content.Sink.write(
                    response, true, bytes); // so the threads limit the memory of large pages
        } else {
            unsent = Optional.of(bytes);
        }
    }

    void finish(Callback callback) {
        unsent.ifPresentOrElse(bytes -> response.write(true, bytes, callback), callback::succeeded);
    }

    /** Sends the browser to a link of {@link HttpParameters#at}. */
    public void redirect(String link) throws IOException {
        set(
                isScripted() ? "HX-Redirect" : "Location",
                front.prefix() + link.substring(".".length()));
        text(isScripted() ? 200 : 303, "");
    }

    /** Begins a response of unknown length. Closing the stream marks it as complete. */
    public OutputStream stream(String type) {
        set("Content-Type", type);
        set("Connection", "close"); // because requireListener() would drop a following request
        if (hasChunks()) {
            set("Transfer-Encoding", "chunked"); // or a broken connection would look like the end
        }
        set("X-Accel-Buffering", "no"); // for nginx
        return new BufferedOutputStream(Content.Sink.asOutputStream(response), 32 << 10);
    }

    private boolean hasChunks() {
        return request.getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1;
    }

    /**
     * Chooses whether the end of the connection counts as a failure, also if this process is
     * killed. HTTP/1.0, which nginx uses by default, can show that only by a reset.
     */
    public void setIncomplete(boolean incomplete) throws IOException {
        if (!hasChunks()
                && AnonymousConnections.socketOf(request.getConnectionMetaData().getConnection())
                                .getTransport()
                        instanceof SocketChannel socket) {
            socket.setOption(StandardSocketOptions.SO_LINGER, incomplete ? 0 : -1);
        }
    }

    /** Returns whether a part of the response has left, so that no other can follow. */
    public boolean isCommitted() {
        return response.isCommitted();
    }

    /**
     * Throws if the browser has closed the connection of a {@link #stream}. A search that finds
     * nothing writes nothing, and so would not notice.
     */
    public void requireListener() throws IOException {
        if (request.getConnectionMetaData()
                        .getConnection()
                        .getEndPoint()
                        .fill(BufferUtil.allocate(64))
                < 0) {
            throw new IOException("the browser has closed the connection");
        }
    }
}
