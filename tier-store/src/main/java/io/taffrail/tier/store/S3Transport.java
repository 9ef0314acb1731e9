// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpRetryException;
import java.net.HttpURLConnection;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * HTTP client for the SDK, on {@link HttpURLConnection}. Thread-safe.
 *
 * <p>The SDK's own {@code UrlConnectionHttpClient} sends 4 KiB with each system call, and has no
 * limit for a write. The SDK's timeouts for whole calls interrupt the caller, which would close the
 * log files that an upload reads. This client closes the connection instead.
 */
final class S3Transport implements SdkHttpClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /** Rate below which a transfer uses up its patience. */
    private static final long MIN_BYTES_PER_SECOND = 32 << 10;

    private static final int WRITE_BYTES = 128 << 10;

    /** Size from which a body waits for the server's consent, so that a refusal is received. */
    private static final long EXPECT_CONTINUE_BYTES = 64 << 10;

    // The SDK parses errors and listings in memory. A listing has up to 1,000 keys of 1 KiB.
    private static final long MAX_ERROR_BYTES = 64 << 10;
    private static final long MAX_LISTING_BYTES = 8 << 20;

    static {
        // The JDK keeps only 5 idle connections to a server. It reads this property once.
        System.getProperties().putIfAbsent("http.maxConnections", "64");
    }

    private final TlsSockets sockets;
    private final Duration patience;
    private final ScheduledThreadPoolExecutor watchdog;

    /**
     * Creates a client.
     *
     * @param patience time that a request may make no progress, or lose against the minimum rate
     */
    S3Transport(TlsSockets sockets, Duration patience) {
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
        return "UrlConnection";
    }

    @Override
    public void close() {}

    /** One request and its response. The watchdog may disconnect it until the headers arrive. */
    private final class Exchange implements ExecutableHttpRequest {
        private final HttpExecuteRequest request;
        private volatile HttpURLConnection connection;
        private volatile long deadlineNanos = System.nanoTime() + patience.toNanos();
        private boolean hasHeaders;

        Exchange(HttpExecuteRequest request) {
            this.request = request;
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            connection = configure(request.httpRequest());
            long periodNanos = patience.toNanos() / 10;
            Future<?> watch =
                    watchdog.scheduleWithFixedDelay(
                            this::abortIfLate, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
            try {
                return exchange();
            } catch (IOException | RuntimeException e) {
                abort();
                requireInTime(); // after a disconnect, the JDK throws all kinds of exceptions
                throw e;
            } finally {
                watch.cancel(false);
            }
        }

        private HttpURLConnection configure(SdkHttpRequest http) throws IOException {
            HttpURLConnection opened = (HttpURLConnection) http.getUri().toURL().openConnection();
            if (opened instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(sockets);
            }
            opened.setRequestMethod(http.method().name());
            opened.setRequestProperty("Accept", "*/*");
            http.forEachHeader(
                    (name, values) -> opened.setRequestProperty(name, String.join(",", values)));
            opened.setInstanceFollowRedirects(false);
            opened.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
            opened.setReadTimeout((int) patience.toMillis());
            return opened;
        }

        private HttpExecuteResponse exchange() throws IOException {
            if (request.contentStreamProvider().isPresent() && !sendBody()) {
                int status = connection.getResponseCode();
                abort();
                return withoutBody(status);
            }
            InputStream body;
            try {
                body = connection.getInputStream();
            } catch (HttpRetryException e) {
                return withoutBody(e.responseCode()); // 401 or 407 after a body
            } catch (IOException e) {
                if (connection.getResponseCode() < 400) {
                    throw e;
                }
                body = connection.getErrorStream();
            }
            keepConnection();
            return response(body == null ? InputStream.nullInputStream() : body);
        }

        /** Returns false if the server has answered instead of accepting the body. */
        private boolean sendBody() throws IOException {
            long bytes =
                    Long.parseLong(
                            request.httpRequest()
                                    .firstMatchingHeader("Content-Length")
                                    .orElseThrow());
            connection.setDoOutput(true);
            connection.setFixedLengthStreamingMode(bytes); // or the JDK keeps it all in the heap
            if (bytes >= EXPECT_CONTINUE_BYTES) {
                connection.setRequestProperty("Expect", "100-continue");
            }
            OutputStream target;
            try {
                target = connection.getOutputStream();
            } catch (ProtocolException e) {
                if (connection.getResponseCode() < 300) {
                    throw e; // a success without the body has stored nothing
                }
                return false;
            }
            byte[] step = new byte[(int) Math.min(WRITE_BYTES, bytes + 1)];
            try (InputStream source = request.contentStreamProvider().orElseThrow().newStream()) {
                for (int read = source.read(step); read >= 0; read = source.read(step)) {
                    target.write(step, 0, read);
                    advance(read);
                }
            }
            target.close();
            return true;
        }

        private HttpExecuteResponse withoutBody(int status) {
            return HttpExecuteResponse.builder()
                    .response(SdkHttpResponse.builder().statusCode(status).build())
                    .build();
        }

        private HttpExecuteResponse response(InputStream body) throws IOException {
            int status = connection.getResponseCode();
            if (status < 0) {
                throw new ProtocolException("the answer is not HTTP");
            }
            SdkHttpResponse.Builder head = SdkHttpResponse.builder().statusCode(status);
            connection
                    .getHeaderFields()
                    .forEach(
                            (name, values) -> {
                                if (name != null) {
                                    head.putHeader(name, values);
                                }
                            });
            return HttpExecuteResponse.builder()
                    .response(head.build())
                    .responseBody(AbortableInputStream.create(new Body(body, maxBytes(status))))
                    .build();
        }

        private long maxBytes(int status) {
            if (status >= 300) {
                return MAX_ERROR_BYTES;
            }
            boolean isListing =
                    request.httpRequest().firstMatchingRawQueryParameter("list-type").isPresent();
            return isListing ? MAX_LISTING_BYTES : Long.MAX_VALUE;
        }

        private void advance(int bytes) throws SocketTimeoutException {
            requireInTime();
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

        /** Ends the watchdog's part, because a disconnect would now wait for a running read. */
        private synchronized void keepConnection() throws SocketTimeoutException {
            requireInTime();
            hasHeaders = true;
        }

        @Override
        public synchronized void abort() {
            if (connection != null && !hasHeaders) {
                connection.disconnect();
            }
        }

        /** Body of a response that ends after a limit, and fails if it trickles. */
        private final class Body extends InputStream {
            private final InputStream source;
            private long allowedBytes;

            Body(InputStream source, long allowedBytes) {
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
            public void close() throws IOException {
                source.close();
            }
        }
    }
}
