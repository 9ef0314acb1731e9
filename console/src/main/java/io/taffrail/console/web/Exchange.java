// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpCookie;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.FormFields;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Fields;

/** Request and its response, for the one thread that handles them. Writing blocks. */
public final class Exchange {
    private static final int FORM_FIELDS = 100;
    private static final int FORM_BYTES = 4 << 20;

    private final Request request;
    private final Response response;

    Exchange(Request request, Response response) {
        this.request = request;
        this.response = response;
    }

    public boolean isPost() {
        return request.getMethod().equals("POST");
    }

    /** Returns whether a script of the page has asked, and not the browser's navigation. */
    public boolean isScripted() {
        return !header("HX-Request").isEmpty();
    }

    public String path() {
        return Request.getPathInContext(request);
    }

    public String pathAndQuery() {
        return request.getHttpURI().getPathQuery();
    }

    String header(String name) {
        return Objects.requireNonNullElse(request.getHeaders().get(name), "");
    }

    public Parameters query() {
        return parameters(
                () -> Request.extractQueryParameters(request, UTF_8),
                "The address has a broken query.");
    }

    public Parameters form() {
        return parameters(
                () -> FormFields.getFields(request, FORM_FIELDS, FORM_BYTES),
                "The form is broken, or larger than 4 MiB.");
    }

    private static Parameters parameters(Supplier<Fields> reader, String otherwise) {
        Map<String, String> values = new LinkedHashMap<>();
        try {
            reader.get().forEach(field -> values.put(field.getName(), field.getValue()));
        } catch (RuntimeException e) {
            throw Refusal.invalid(otherwise);
        }
        return new Parameters(values);
    }

    /** Returns the value of a cookie, or an empty text. */
    public String cookie(String name) {
        return Request.getCookies(request).stream()
                .filter(cookie -> cookie.getName().equals(name))
                .map(HttpCookie::getValue)
                .findFirst()
                .orElse("");
    }

    /** Sets a cookie that only TLS carries and no script reads. An empty value removes it. */
    public void setCookie(String name, String value) {
        Response.addCookie(
                response,
                HttpCookie.build(name, value)
                        .path("/")
                        .secure(true)
                        .httpOnly(true)
                        .sameSite(HttpCookie.SameSite.LAX)
                        .maxAge(value.isEmpty() ? 0 : -1)
                        .build());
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
        set("Content-Type", type);
        Content.Sink.write(response, true, ByteBuffer.wrap(content.getBytes(UTF_8)));
    }

    /** Sends the browser to another page of the console. */
    public void redirect(String path) throws IOException {
        set(isScripted() ? "HX-Redirect" : "Location", path);
        text(isScripted() ? 200 : 303, "");
    }

    /** Begins a response of unknown length. Closing the stream marks it as complete. */
    public OutputStream stream(String type) {
        set("Content-Type", type);
        set("Connection", "close"); // because requireListener() would drop a following request
        set("X-Accel-Buffering", "no"); // for nginx
        return new BufferedOutputStream(Content.Sink.asOutputStream(response), 32 << 10);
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
