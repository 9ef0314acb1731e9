// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/**
 * Downloads a text from an HTTP or HTTPS address, with limits on the time and the size.
 *
 * @param trust context for HTTPS; empty means the CAs of the JDK
 * @param authorization value of that header
 */
public record HttpDocument(
        URI address, Optional<SSLContext> trust, Optional<String> authorization) {
    private static final int REASON_BYTES = 500;

    /**
     * Downloads the text. Blocks.
     *
     * @param patience longest silence of the server. The whole answer may take twice as long
     * @throws IOException with the reason that the server or the network gave
     */
    public String read(Duration patience, int maxBytes) throws IOException {
        HttpURLConnection http = open(patience);
        long limitMs = 2 * patience.toMillis();
        // The timeouts of a socket do not end an answer that arrives byte by byte.
        CompletableFuture<Boolean> late =
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, limitMs, TimeUnit.MILLISECONDS);
        var _ = late.thenRunAsync(http::disconnect);
        try {
            return answer(http, maxBytes, late);
        } catch (IOException e) {
            if (late.isDone()) {
                throw new IOException("no complete answer within " + limitMs + " ms", e);
            }
            throw e instanceof UnknownHostException
                    ? new IOException("unknown host " + address.getHost(), e)
                    : e;
        } finally {
            late.cancel(false);
            http.disconnect();
        }
    }

    private HttpURLConnection open(Duration patience) throws IOException {
        if (address.getHost() == null
                || !String.valueOf(address.getScheme()).matches("(?i)https?")) {
            throw new IOException("expected an address that begins with http:// or https://");
        }
        HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection();
        if (http instanceof HttpsURLConnection secure) {
            trust.ifPresent(context -> secure.setSSLSocketFactory(context.getSocketFactory()));
        }
        http.setConnectTimeout((int) patience.toMillis());
        http.setReadTimeout((int) patience.toMillis());
        http.setRequestProperty("Accept", "*/*");
        authorization.ifPresent(value -> http.setRequestProperty("Authorization", value));
        return http;
    }

    private String answer(HttpURLConnection http, int maxBytes, Future<?> late) throws IOException {
        int status = http.getResponseCode();
        if (status / 100 != 2) {
            throw new IOException(
                    ("the server answers with status " + status + ": " + reason(http, late))
                            .strip());
        }
        ByteArrayOutputStream body = receive(http.getInputStream(), maxBytes, late);
        if (body.size() > maxBytes) {
            throw new IOException("the answer has more than " + maxBytes + " bytes");
        }
        return body.toString(StandardCharsets.UTF_8);
    }

    /** Returns the start of an error page, without the token, which some servers repeat. */
    private String reason(HttpURLConnection http, Future<?> late) throws IOException {
        InputStream page = http.getErrorStream();
        if (page == null) {
            return Objects.requireNonNullElse(http.getResponseMessage(), "");
        }
        String token = authorization.orElse("").replaceFirst("^\\S+ ", "");
        String text =
                receive(page, REASON_BYTES + token.length(), late).toString(StandardCharsets.UTF_8);
        String shown = token.isEmpty() ? text : text.replace(token, "[token]");
        return shown.substring(0, Math.min(shown.length(), REASON_BYTES)).replaceAll("\\s+", " ");
    }

    /** Reads to the end, or until more than {@code enoughBytes} have arrived. */
    private static ByteArrayOutputStream receive(InputStream in, int enoughBytes, Future<?> late)
            throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        byte[] buffer = new byte[8192];
        int count = 0;
        while (count >= 0 && body.size() <= enoughBytes) {
            count = in.read(buffer);
            if (late.isDone()) {
                throw new SocketTimeoutException();
            }
            body.write(buffer, 0, Math.max(0, count));
        }
        return body;
    }

    /** Returns the address, but no token. */
    @Override
    public String toString() {
        return address.toString();
    }
}
