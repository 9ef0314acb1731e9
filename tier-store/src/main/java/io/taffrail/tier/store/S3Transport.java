// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.util.Timeout;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * Adapter from the SDK to Apache HttpClient, which ends requests that stall. Thread-safe.
 *
 * <p>The SDK's own adapters have no limit for a write. Its timeouts for whole calls interrupt the
 * caller, which would close the log files that an upload reads. This one closes the connection.
 */
final class S3Transport implements SdkHttpClient {
    /** Rate below which a transfer uses up its patience. */
    private static final long MIN_BYTES_PER_SECOND = 32 << 10;

    private static final int WRITE_BYTES = 128 << 10;

    /** Size from which a body waits for the server's consent, so that a refusal is received. */
    private static final long EXPECT_CONTINUE_BYTES = 64 << 10;

    // The SDK parses listings in memory. A listing has up to 1,000 keys of 1 KiB.
    private static final long MAX_LISTING_BYTES = 8 << 20;

    private final S3Http http;
    private final Duration patience;
    private final ScheduledThreadPoolExecutor watchdog;

    /**
     * Creates a client.
     *
     * @param patience time that a request may make no progress, or lose against the minimum rate
     */
    S3Transport(SSLContext tls, HttpProxyChooser proxies, Duration patience) {
        http = new S3Http(tls, proxies, Timeout.of(patience));
        this.patience = patience;
        watchdog =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("tier-s3-watchdog").factory());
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
        http.close();
    }

    /** One request and its response. The watchdog may disconnect it until the headers arrive. */
    private final class Exchange implements ExecutableHttpRequest {
        private final HttpExecuteRequest request;
        private final URI target;
        private final HttpUriRequestBase message;
        private volatile long deadlineNanos = System.nanoTime() + patience.toNanos();

        Exchange(HttpExecuteRequest request) {
            this.request = request;
            this.target = request.httpRequest().getUri();
            this.message = new HttpUriRequestBase(request.httpRequest().method().name(), target);
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            StoreRequestThreads.noteProgress();
            long periodNanos = patience.toNanos() / 10;
            Future<?> watch =
                    watchdog.scheduleWithFixedDelay(
                            this::abortIfLate, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
            try {
                prepare();
                return response(http.send(target, message));
            } catch (IOException | RuntimeException e) {
                abort();
                requireInTime(); // or the failure would only say that the socket is closed
                throw e;
            } finally {
                watch.cancel(false);
            }
        }

        private void prepare() throws ProtocolException {
            message.setHeader("Host", target.getRawAuthority());
            request.httpRequest()
                    .forEachHeader(
                            (name, values) -> message.setHeader(name, String.join(",", values)));
            for (Header header : message.getHeaders()) {
                if (header.getValue().chars().anyMatch(Character::isISOControl)) {
                    throw new ProtocolException(
                            "the header " + header.getName() + " has a control character");
                }
            }
            long bytes =
                    Long.parseLong(
                            request.httpRequest()
                                    .firstMatchingHeader("Content-Length")
                                    .orElse("0"));
            message.removeHeaders("Content-Length"); // HttpClient takes it from the entity
            if (bytes > 0) {
                message.setEntity(
                        new EntityTemplate(bytes, null, null, output -> sendBody(output, bytes)));
            }
            if (bytes >= EXPECT_CONTINUE_BYTES) {
                message.setHeader("Expect", "100-continue");
            }
        }

        private void sendBody(OutputStream output, long bytes) throws IOException {
            byte[] step = new byte[(int) Math.min(WRITE_BYTES, bytes)];
            try (InputStream source = request.contentStreamProvider().orElseThrow().newStream()) {
                for (int read = source.read(step); read >= 0; read = source.read(step)) {
                    output.write(step, 0, read);
                    advance(read);
                }
            }
        }

        private HttpExecuteResponse response(ClassicHttpResponse answer) throws IOException {
            advance(0);
            if (answer.containsHeader("Transfer-Encoding")) {
                answer.removeHeaders("Content-Length");
            }
            SdkHttpResponse.Builder head = SdkHttpResponse.builder().statusCode(answer.getCode());
            for (Header header : answer.getHeaders()) {
                head.appendHeader(header.getName(), header.getValue());
            }
            InputStream body =
                    answer.getEntity() == null
                            ? InputStream.nullInputStream()
                            : new Body(answer.getEntity(), maxBytes());
            if (answer.getCode() >= 300) {
                byte[] error = HttpErrorBody.read(body);
                body.close();
                // The SDK keeps only the errors of S3, not those of a proxy.
                head.statusText(HttpErrorBody.reason(answer, error));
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
            StoreRequestThreads.noteProgress();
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

        /** Closes the connection, unless it is back in the pool. */
        @Override
        public void abort() {
            message.cancel();
        }

        /** Body of a response that ends after a limit, and fails if it trickles. */
        private final class Body extends InputStream {
            private final InputStream source;
            private long allowedBytes;
            private long unreadBytes; // negative if the length is unknown

            Body(HttpEntity entity, long allowedBytes) throws IOException {
                this.source = entity.getContent();
                this.unreadBytes = entity.getContentLength();
                this.allowedBytes = allowedBytes;
            }

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                if (length == 0) {
                    return 0;
                }
                if (allowedBytes == 0) {
                    return -1;
                }
                int read = source.read(into, offset, (int) Math.min(length, allowedBytes));
                if (read > 0) {
                    allowedBytes -= read;
                    unreadBytes -= read;
                    advance(read);
                }
                return read;
            }

            @Override
            public void close() throws IOException {
                if (unreadBytes == 0) {
                    source.close();
                } else {
                    abort(); // closing the stream would read the rest, however long it is
                }
            }
        }
    }
}
