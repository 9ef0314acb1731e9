// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * HTTP client for the SDK. Thread-safe.
 *
 * <p>The SDK's own {@code UrlConnectionHttpClient} sends 4 KiB with each system call, and has no
 * limit for a write. The SDK's timeouts for whole calls interrupt the caller, which would close the
 * log files that an upload reads. This client closes the connection instead. It does not use the
 * JDK's {@code HttpURLConnection}, which drops the reason when a store refuses a large PUT or a
 * proxy refuses a tunnel.
 */
final class S3Transport implements SdkHttpClient {
    /** Time after which a body is sent without consent, because some proxies never give it. */
    private static final Duration CONSENT_TIMEOUT = Duration.ofSeconds(2);

    /** Rate below which a transfer uses up its patience. */
    private static final long MIN_BYTES_PER_SECOND = 32 << 10;

    private static final int WRITE_BYTES = 128 << 10;

    /** Size from which a body waits for the server's consent, so that a refusal is received. */
    private static final long EXPECT_CONTINUE_BYTES = 64 << 10;

    // The SDK parses listings in memory. A listing has up to 1,000 keys of 1 KiB.
    private static final long MAX_LISTING_BYTES = 8 << 20;

    private final TlsSockets sockets;
    private final Proxies proxies;
    private final IdleConnections idle = new IdleConnections();
    private final Duration patience;
    private final ScheduledThreadPoolExecutor watchdog;

    /**
     * Creates a client.
     *
     * @param patience time that a request may make no progress, or lose against the minimum rate
     */
    S3Transport(TlsSockets sockets, Proxies proxies, Duration patience) {
        this.proxies = proxies;
        this.sockets = sockets;
        this.patience = patience;
        watchdog =
                new ScheduledThreadPoolExecutor(
                        1,
                        task -> {
                            Thread thread = new Thread(task, "tier-s3-watchdog");
                            thread.setDaemon(true);
                            return thread;
                        });
        watchdog.setRemoveOnCancelPolicy(true);
        // The thread ends when it is idle. After a shutdown, it could not end running requests.
        watchdog.setKeepAliveTime(10, TimeUnit.SECONDS);
        watchdog.allowCoreThreadTimeOut(true);
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return new Exchange(request);
    }

    @Override
    public String clientName() {
        return "Taffrail";
    }

    @Override
    public void close() {
        idle.close();
    }

    /** One request and its response. The watchdog may disconnect it until the headers arrive. */
    private final class Exchange implements ExecutableHttpRequest {
        private final HttpExecuteRequest request;
        private final URI target;
        private volatile HttpConnection connection;
        private volatile long deadlineNanos = System.nanoTime() + patience.toNanos();
        private boolean hasHeaders;
        private boolean hasAnswer;
        private boolean isSent;

        Exchange(HttpExecuteRequest request) {
            this.request = request;
            this.target = request.httpRequest().getUri();
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            RequestThreads.noteProgress();
            long periodNanos = patience.toNanos() / 10;
            Future<?> watch =
                    watchdog.scheduleWithFixedDelay(
                            this::abortIfLate, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
            try {
                return response(exchange());
            } catch (IOException | RuntimeException e) {
                abort();
                requireInTime(); // or the failure would only say that the socket is closed
                throw e;
            } finally {
                watch.cancel(false);
            }
        }

        private HttpAnswer exchange() throws IOException {
            Optional<HttpConnection> used = idle.take(target);
            if (used.isPresent()) {
                connection = used.get();
                try {
                    return send();
                } catch (EOFException | SocketException | SSLException e) {
                    if (hasAnswer || isLate()) {
                        throw e;
                    }
                    connection.close(); // the server had closed it. All requests are idempotent
                }
            }
            connection = new HttpConnection();
            connection.open(target, proxies.of(target), sockets, patience);
            return send();
        }

        private HttpAnswer send() throws IOException {
            Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            headers.put("Host", target.getRawAuthority());
            request.httpRequest()
                    .forEachHeader((name, values) -> headers.put(name, String.join(",", values)));
            long bytes = Long.parseLong(headers.getOrDefault("Content-Length", "0"));
            boolean asksFirst = bytes >= EXPECT_CONTINUE_BYTES;
            if (asksFirst) {
                headers.put("Expect", "100-continue");
            }
            isSent = false;
            connection.writeHead(request.httpRequest().method().name(), target, headers);
            if (asksFirst && connection.answersWithin(CONSENT_TIMEOUT)) {
                HttpAnswer early = nextAnswer();
                if (early.status() >= 200) {
                    return requireRefusal(early);
                }
            }
            try {
                sendBody(bytes);
            } catch (SocketException | SSLException e) {
                return requireRefusal(
                        finalAnswer()); // a server may answer and close without reading on
            }
            isSent = true;
            return finalAnswer();
        }

        private void sendBody(long bytes) throws IOException {
            if (bytes == 0) {
                return;
            }
            byte[] step = new byte[(int) Math.min(WRITE_BYTES, bytes)];
            try (InputStream source = request.contentStreamProvider().orElseThrow().newStream()) {
                for (int read = source.read(step); read >= 0; read = source.read(step)) {
                    connection.write(step, read);
                    advance(read);
                }
            }
        }

        private HttpAnswer nextAnswer() throws IOException {
            HttpAnswer answer = connection.readAnswer();
            hasAnswer = true;
            return answer;
        }

        private HttpAnswer finalAnswer() throws IOException {
            HttpAnswer answer = nextAnswer();
            while (answer.status() < 200) {
                answer = nextAnswer();
            }
            return answer;
        }

        private static HttpAnswer requireRefusal(HttpAnswer early) throws ProtocolException {
            if (early.status() < 300) {
                throw new ProtocolException(
                        "the server reports a success before it has the object");
            }
            return early;
        }

        private HttpExecuteResponse response(HttpAnswer answer) throws IOException {
            keepConnection();
            SdkHttpResponse.Builder head = SdkHttpResponse.builder().statusCode(answer.status());
            answer.headers().forEach(head::putHeader);
            InputStream body = new Body(answer, maxBytes());
            if (answer.status() >= 300) {
                byte[] error = HttpAnswer.readError(body);
                body.close();
                head.statusText(
                        answer.reason(
                                error)); // the SDK keeps only the errors of S3, not those of a
                // proxy
                body = new ByteArrayInputStream(error);
            }
            return HttpExecuteResponse.builder()
                    .response(head.build())
                    .responseBody(AbortableInputStream.create(body))
                    .build();
        }

        private long maxBytes() {
            boolean isListing =
                    request.httpRequest().firstMatchingRawQueryParameter("list-type").isPresent();
            return isListing ? MAX_LISTING_BYTES : Long.MAX_VALUE;
        }

        private void advance(int bytes) throws IOException {
            requireInTime();
            RequestThreads.noteProgress();
            long earnedNanos = TimeUnit.SECONDS.toNanos(bytes) / MIN_BYTES_PER_SECOND;
            long now = System.nanoTime();
            deadlineNanos = now + Math.min(patience.toNanos(), deadlineNanos - now + earnedNanos);
        }

        private boolean isLate() {
            return System.nanoTime() - deadlineNanos >= 0;
        }

        private void requireInTime() throws SocketTimeoutException {
            if (isLate()) {
                throw new SocketTimeoutException(
                        "the request has stalled for " + patience.toMillis() + " ms");
            }
        }

        private void abortIfLate() {
            if (isLate()) {
                abort();
            }
        }

        /**
         * Ends the watchdog's part, because another request may get the connection after the body.
         */
        private synchronized void keepConnection() throws IOException {
            advance(0);
            hasHeaders = true;
        }

        @Override
        public synchronized void abort() {
            if (connection != null && !hasHeaders) {
                connection.close();
            }
        }

        /** Body of a response that ends after a limit, and fails if it trickles. */
        private final class Body extends InputStream {
            private final HttpAnswer source;
            private long allowedBytes;
            private boolean closed;

            Body(HttpAnswer source, long allowedBytes) {
                this.source = source;
                this.allowedBytes = allowedBytes;
            }

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                if (allowedBytes == 0) {
                    return -1;
                }
                int read = source.read(into, offset, (int) Math.min(length, allowedBytes));
                if (read > 0) {
                    allowedBytes -= read;
                    advance(read);
                }
                return read;
            }

            @Override
            public void close() {
                if (closed) {
                    return;
                }
                closed = true;
                if (isSent && source.allowsNextRequest()) {
                    idle.add(target, connection);
                } else {
                    connection.close();
                }
            }
        }
    }
}
