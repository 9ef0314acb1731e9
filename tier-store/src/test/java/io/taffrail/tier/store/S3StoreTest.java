// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.taffrail.tier.store.ObjectStore.Listed;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkServiceException;

/** Tests of answers that a sound server does not give. Endpoint, region and keys are explicit. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class S3StoreTest {
    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final AwsCredentialsProvider KEYS =
            () -> AwsBasicCredentials.create("id", "secret");
    private static final Duration PATIENT = Duration.ofSeconds(30);
    private static final Duration IMPATIENT = Duration.ofMillis(500);

    private interface Script {
        void answer(HttpExchange exchange) throws Exception;
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Headers> requests = new CopyOnWriteArrayList<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicInteger opened = new AtomicInteger();
    private volatile Script script;
    private HttpServer server;
    private ObjectStore store;
    @TempDir private Path folder;

    @BeforeEach
    void start() throws IOException {
        serve(HttpServer.create(ANY_PORT, 100));
        store = store(Optional.empty(), KEYS, PATIENT);
    }

    @AfterEach
    void stop() {
        ended.countDown();
        store.close();
        server.stop(0);
        threads.shutdownNow();
    }

    private void serve(HttpServer created) {
        server = created;
        server.setExecutor(threads);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        requests.add(exchange.getRequestHeaders());
                        script.answer(exchange);
                    } catch (Exception e) {
                        throw new IOException(e);
                    }
                });
        server.start();
    }

    private ObjectStore store(
            Optional<Path> caFile, AwsCredentialsProvider keys, Duration patience) {
        String scheme = server instanceof HttpsServer ? "https" : "http";
        URI endpoint = URI.create(scheme + "://127.0.0.1:" + server.getAddress().getPort());
        return new S3Store(
                new StoreSettings(
                        "s3://logs/prod", Optional.of(endpoint), Optional.of("north"), caFile),
                () -> keys,
                new HttpProxyChooser(Map.of()),
                patience);
    }

    /** Replaces the server by one with TLS, and returns its certificate. */
    private Path serveTls() throws Exception {
        Path file = folder.resolve("server.p12");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        Collections.addAll(
                command,
                "-genkeypair -alias s -keyalg EC -dname CN=s -ext san=ip:127.0.0.1 -storepass password"
                        .split(" "));
        Collections.addAll(command, "-keystore", file.toString());
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        char[] password = "password".toCharArray();
        KeyStore keys = KeyStore.getInstance(file.toFile(), password);
        KeyManagerFactory managers = KeyManagerFactory.getInstance("PKIX");
        managers.init(keys, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        HttpsServer secure = HttpsServer.create(ANY_PORT, 100);
        secure.setHttpsConfigurator(new HttpsConfigurator(context));
        server.stop(0);
        serve(secure);
        String encoded =
                Base64.getMimeEncoder().encodeToString(keys.getCertificate("s").getEncoded());
        return Files.writeString(
                folder.resolve("ca.pem"),
                "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
    }

    private static void send(HttpExchange exchange, int status, String body) throws IOException {
        exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
        byte[] bytes = body.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    private static HttpExchange ofObject(HttpExchange exchange) {
        exchange.getResponseHeaders().set("ETag", "\"1\"");
        return exchange;
    }

    private static HttpExchange ofRange(HttpExchange exchange, String range) {
        exchange.getResponseHeaders().set("Content-Range", "bytes " + range);
        return ofObject(exchange);
    }

    private static String error(String code, String message) {
        return "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
    }

    private static String page(String token, String... keys) {
        StringBuilder xml = new StringBuilder("<ListBucketResult>");
        xml.append("<IsTruncated>" + !token.isEmpty() + "</IsTruncated>");
        xml.append("<NextContinuationToken>" + token + "</NextContinuationToken>");
        for (String key : keys) {
            xml.append("<Contents><Key>" + key + "</Key><Size>7</Size></Contents>");
        }
        return xml + "</ListBucketResult>";
    }

    private static AbstractThrowableAssert<?, StoreException> assertFails(
            Kind kind, ThrowingCallable call) {
        StoreException failure = catchThrowableOfType(StoreException.class, call);
        assertThat(failure).isNotNull();
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        return assertThat(failure);
    }

    /** Returns content that is not in memory. Its MD5 is wrong. */
    private ObjectContent large(long bytes) {
        return new ObjectContent() {
            @Override
            public long bytes() {
                return bytes;
            }

            @Override
            public byte[] md5() {
                return new byte[16];
            }

            @Override
            public InputStream open() {
                opened.incrementAndGet();
                return new InputStream() {
                    private long remaining = bytes;

                    @Override
                    public int read() {
                        return remaining-- > 0 ? 0 : -1;
                    }

                    @Override
                    public int read(byte[] into, int offset, int length) {
                        int count = (int) Math.min(length, remaining);
                        remaining -= count;
                        return count > 0 ? count : -1;
                    }
                };
            }
        };
    }

    @ParameterizedTest
    @CsvSource({
        "404, NoSuchKey, MISSING, does not exist",
        "404, NoSuchBucket, REFUSED, the bucket logs does not exist",
        "403, InvalidAccessKeyId, REFUSED, AWS_ACCESS_KEY_ID",
        "403, SignatureDoesNotMatch, REFUSED, AWS_SECRET_ACCESS_KEY",
        "403, AccessDenied, REFUSED, s3:GetObject and s3:ListBucket",
        "403, RequestTimeTooSkewed, REFUSED, clock",
        "403, InvalidObjectState, REFUSED, archived",
        "400, ExpiredToken, REFUSED, session token",
        "400, AuthorizationHeaderMalformed, REFUSED, tier.s3.region to south",
        "301, PermanentRedirect, REFUSED, tier.s3.region to south",
        "400, InvalidArgument, REFUSED, InvalidArgument",
        "413, Other, REFUSED, segment.bytes",
        "416, InvalidRange, DAMAGED, too short",
        "400, RequestTimeout, UNAVAILABLE, network",
        "307, TemporaryRedirect, UNAVAILABLE, HTTP 307",
        "500, InternalError, UNAVAILABLE, HTTP 500",
        "503, SlowDown, UNAVAILABLE, throttles"
    })
    void translatesAnErrorWithoutARetry(int status, String code, Kind kind, String advice) {
        script =
                exchange -> {
                    exchange.getResponseHeaders().set("x-amz-bucket-region", "south");
                    send(exchange, status, error(code, "words"));
                };
        assertFails(kind, () -> store.get("a/b", 0, 1))
                .hasMessageContaining("s3://logs/prod/a/b")
                .hasMessageContaining(advice);
        assertThat(requests).hasSize(1);
    }

    @Test
    void namesTheMissingPermission() {
        script = exchange -> send(exchange, 403, error("AccessDenied", ""));
        assertFails(Kind.REFUSED, () -> store.put("a", large(1)))
                .hasMessageContaining("s3:PutObject");
        assertFails(Kind.REFUSED, () -> store.list("", "")).hasMessageContaining("s3:ListBucket");
        assertFails(Kind.REFUSED, () -> store.delete("a")).hasMessageContaining("s3:DeleteObject");
    }

    @ParameterizedTest
    @CsvSource({
        "404, <html><body>no route</body></html>",
        "404, no route",
        "404, ''",
        "200, <html><body>maintenance</body></html>"
    })
    void takesNoPageOfAProxyForAnAnswer(int status, String page) {
        script = exchange -> send(exchange, status, page);
        assertFails(Kind.UNAVAILABLE, () -> store.get("a", 0, 1));
        assertFails(Kind.UNAVAILABLE, () -> store.getWhole("a", 100));
        assertFails(Kind.UNAVAILABLE, () -> store.put("a", large(1)));
        assertFails(Kind.UNAVAILABLE, () -> store.list("", ""));
        assertFails(Kind.UNAVAILABLE, () -> store.folders(""));
    }

    @Test
    void reportsAnUnauthorizedPutAsRefused() {
        script = exchange -> send(exchange, 401, "who are you?");
        assertFails(Kind.REFUSED, () -> store.put("a", large(1)));
    }

    @Test
    void shortensAndEscapesTheTextOfTheServer() {
        script = exchange -> send(exchange, 500, error("Odd", "a\nb\u202e" + "c".repeat(9_000)));
        assertFails(Kind.UNAVAILABLE, () -> store.delete("a"))
                .message()
                .contains("a\\nb\\u202e")
                .hasSizeLessThan(600);
    }

    @Test
    void deletesAnObjectThatTheServerDoesNotKnow() throws StoreException {
        script = exchange -> send(exchange, 404, error("NoSuchKey", ""));
        store.delete("a");
    }

    @Test
    void returnsNoBytesOfAnotherRange() throws StoreException {
        script = exchange -> send(ofObject(exchange), 200, "0123456789");
        assertThat(store.get("a", 0, 2).array()).asString(UTF_8).isEqualTo("01");
        assertFails(Kind.REFUSED, () -> store.get("a", 2, 2)).hasMessageContaining("Range");
        script = exchange -> send(ofRange(exchange, "0-1/10"), 206, "01");
        assertFails(Kind.UNAVAILABLE, () -> store.get("a", 2, 2));
    }

    @Test
    void reportsABrokenTransferAsUnavailable() {
        script =
                exchange -> {
                    ofRange(exchange, "0-9/10").sendResponseHeaders(206, 10);
                    exchange.getResponseBody().write(new byte[5]);
                    exchange.getResponseBody().flush();
                    throw new IOException("closes the connection");
                };
        assertFails(Kind.UNAVAILABLE, () -> store.get("a", 0, 10));
        assertFails(Kind.UNAVAILABLE, () -> store.getWhole("a", 10));
    }

    @Test
    void limitsAnAnswerInChunks() throws StoreException {
        script =
                exchange -> {
                    ofObject(exchange).sendResponseHeaders(200, 0);
                    exchange.getResponseBody().write(new byte[5]);
                };
        assertThat(store.getWhole("a", 5).remaining()).isEqualTo(5);
        assertFails(Kind.DAMAGED, () -> store.getWhole("a", 4));
    }

    @Test
    void listsPastPagesWithoutValidKeys() throws StoreException {
        List<String> pages = List.of(page("1"), page("2", "prod/a/"), page("3", "prod/a/b"));
        script = exchange -> send(exchange, 200, pages.get(requests.size() - 1));
        assertThat(store.list("a/", "")).containsExactly(new Listed("a/b", 7));
    }

    @Test
    void endsAListingThatRepeatsItself() {
        script = exchange -> send(exchange, 200, page("same"));
        assertFails(Kind.UNAVAILABLE, () -> store.list("", ""));
    }

    @Test
    void streamsAPutInOnePass() throws StoreException {
        script = exchange -> send(ofObject(exchange), 200, "");
        store.put("warm-up", ObjectContent.of(new byte[1]));
        var meter = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = meter.getCurrentThreadAllocatedBytes();

        store.put("a", large(128 << 20));

        assertThat(meter.getCurrentThreadAllocatedBytes() - before).isLessThan(8 << 20);
        assertThat(opened).hasValue(1);
        Headers headers = requests.get(1);
        assertThat(headers.getFirst("Content-Length")).isEqualTo("134217728");
        assertThat(headers.getFirst("x-amz-content-sha256")).isEqualTo("UNSIGNED-PAYLOAD");
        assertThat(headers.getFirst("Authorization")).contains("content-md5", "/north/s3/");
        assertThat(headers.keySet())
                .noneMatch(name -> name.matches("(?i).*(checksum|encoding|trailer).*"));
    }

    @Test
    void endsAPutThatTheServerDoesNotRead() {
        script = exchange -> ended.await();
        try (ObjectStore impatient = store(Optional.empty(), KEYS, IMPATIENT)) {
            assertFails(Kind.UNAVAILABLE, () -> impatient.put("a", large(128 << 20)))
                    .hasMessageContaining("stalled");
        }
    }

    @Test
    void endsAGetThatTrickles() {
        script =
                exchange -> {
                    ofObject(exchange).sendResponseHeaders(200, 100_000);
                    while (!ended.await(20, TimeUnit.MILLISECONDS)) {
                        exchange.getResponseBody().write(0);
                        exchange.getResponseBody().flush();
                    }
                };
        try (ObjectStore impatient = store(Optional.empty(), KEYS, IMPATIENT)) {
            assertFails(Kind.UNAVAILABLE, () -> impatient.getWhole("a", 100_000))
                    .hasMessageContaining("stalled");
        }
    }

    @Test
    void trustsOnlyItsCaAndEndsAStalledPutWithTls() throws Exception {
        Optional<Path> ca = Optional.of(serveTls());
        script = exchange -> send(ofObject(exchange), 200, "x");
        try (ObjectStore without = store(Optional.empty(), KEYS, PATIENT);
                ObjectStore with = store(ca, KEYS, PATIENT);
                ObjectStore impatient = store(ca, KEYS, IMPATIENT.multipliedBy(2))) {
            assertFails(Kind.REFUSED, () -> without.getWhole("a", 1))
                    .hasMessageContaining("tier.s3.ca.file");
            assertFails(Kind.REFUSED, () -> without.put("a", large(1 << 20)));
            assertThat(with.getWhole("a", 1).remaining()).isEqualTo(1);
            checkTunnelAndHostName(ca);

            script = exchange -> ended.await();
            assertFails(Kind.UNAVAILABLE, () -> impatient.put("a", large(128 << 20)))
                    .hasMessageContaining("stalled");
        }
    }

    private void checkTunnelAndHostName(Optional<Path> ca) throws Exception {
        int port = server.getAddress().getPort();
        try (WireServer proxy = WireServer.tunnelTo(port);
                ObjectStore right = through(proxy, "https://127.0.0.1:" + port, ca);
                ObjectStore otherName = through(proxy, "https://localhost:" + port, ca)) {
            right.put("a", large(1 << 20));
            assertThat(proxy.heads())
                    .singleElement()
                    .asString()
                    .startsWith("CONNECT 127.0.0.1:" + port)
                    .contains("Proxy-Authorization: Basic dTpw");
            assertThat(requests).noneMatch(headers -> headers.containsKey("Proxy-Authorization"));
            assertFails(Kind.REFUSED, () -> otherName.delete("a"))
                    .hasMessageContaining("No name matching localhost");
        }
    }

    private static ObjectStore through(WireServer proxy, String endpoint, Optional<Path> ca) {
        return new S3Store(
                new StoreSettings(
                        "s3://logs", Optional.of(URI.create(endpoint)), Optional.of("north"), ca),
                () -> KEYS,
                new HttpProxyChooser(Map.of("HTTPS_PROXY", "http://u:p@" + proxy.address())),
                PATIENT);
    }

    @Test
    void keepsTheConnectionsOfParallelGets() throws Exception {
        int parallel = 32;
        CyclicBarrier together = new CyclicBarrier(parallel);
        Set<InetSocketAddress> connections = ConcurrentHashMap.newKeySet();
        script =
                exchange -> {
                    connections.add(exchange.getRemoteAddress());
                    together.await();
                    send(ofRange(exchange, "1-2/10"), 206, "12");
                };
        Callable<Integer> get = () -> store.get("a", 1, 2).remaining();
        for (int round = 0; round < 3; round++) {
            for (Future<Integer> bytes : threads.invokeAll(Collections.nCopies(parallel, get))) {
                assertThat(bytes.get()).isEqualTo(2);
            }
        }
        assertThat(connections).hasSize(parallel);
    }

    @Test
    void reportsATransientFailureOfTheKeysAsUnavailable() throws StoreException {
        script = exchange -> send(exchange, 204, "");
        AtomicReference<RuntimeException> failure =
                new AtomicReference<>(SdkServiceException.builder().statusCode(503).build());
        AwsCredentialsProvider keys =
                () -> {
                    if (failure.get() != null) {
                        throw failure.get();
                    }
                    return KEYS.resolveCredentials();
                };

        try (ObjectStore renewing = store(Optional.empty(), keys, PATIENT)) {
            assertFails(Kind.UNAVAILABLE, () -> renewing.delete("a"));
            failure.set(null);
            renewing.delete("a");
            failure.set(new IllegalStateException("timed out"));
            assertFails(Kind.UNAVAILABLE, () -> renewing.delete("a"))
                    .hasMessageContaining("timed out");
        }
    }

    @Test
    void reportsMissingKeysAndFilesAtTheFirstRequest() {
        AwsCredentialsProvider none =
                () -> {
                    throw new IllegalStateException("no source has keys");
                };
        try (ObjectStore noKeys = store(Optional.empty(), none, PATIENT);
                ObjectStore noFile = store(Optional.of(folder.resolve("no.pem")), KEYS, PATIENT)) {
            assertFails(Kind.REFUSED, () -> noKeys.delete("a"))
                    .hasMessageContaining("AWS_ACCESS_KEY_ID");
            assertFails(Kind.REFUSED, () -> noFile.delete("a")).hasMessageContaining("no.pem");
        }
        assertThat(requests).isEmpty();
    }
}
