// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Server of S3's protocol that keeps only the end of each object, which an upload reads back. It
 * stands for a store on another machine where a real one would take the nodes' processors.
 */
final class SinkServer implements AutoCloseable {
    private static final int KEPT_BYTES = 1 << 20;

    private record Stored(long bytes, ByteString end) {}

    private final NavigableMap<String, Stored> objects = new ConcurrentSkipListMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    private SinkServer(HttpServer server) {
        this.server = server;
    }

    static SinkServer start() throws IOException {
        SinkServer sink =
                new SinkServer(
                        HttpServer.create(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0));
        sink.server.createContext("/", sink::serve);
        sink.server.setExecutor(sink.threads);
        sink.server.start();
        return sink;
    }

    URI endpoint() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String key = exchange.getRequestURI().getPath().replaceFirst("/[^/]*/?", "");
            exchange.getResponseHeaders().set("ETag", "\"0\"");
            if (exchange.getRequestMethod().equals("PUT")) {
                put(exchange, key);
            } else if (exchange.getRequestMethod().equals("DELETE")) {
                objects.remove(key);
                exchange.sendResponseHeaders(204, -1);
            } else if (key.isEmpty()) {
                list(exchange);
            } else {
                get(exchange, objects.get(key));
            }
        }
    }

    private void put(HttpExchange exchange, String key) throws IOException {
        long bytes = Long.parseLong(exchange.getRequestHeaders().getFirst("Content-Length"));
        InputStream body = exchange.getRequestBody();
        byte[] end = new byte[(int) Math.min(KEPT_BYTES, bytes)];
        for (long left = bytes - end.length; left > 0; left -= KEPT_BYTES) {
            var _ = body.readNBytes(end, 0, (int) Math.min(KEPT_BYTES, left));
        }
        if (body.readNBytes(end, 0, end.length) == end.length) {
            objects.put(key, new Stored(bytes, ByteString.copyFrom(end)));
            exchange.sendResponseHeaders(200, -1);
        }
    }

    private static void get(HttpExchange exchange, Stored object) throws IOException {
        String range = exchange.getRequestHeaders().getFirst("Range");
        if (object == null) {
            answer(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>".getBytes(UTF_8));
        } else if (range == null) {
            answer(exchange, 200, object.end.toByteArray());
        } else {
            String[] parts = range.split("[=-]", -1);
            long skipped = object.bytes - object.end.size();
            exchange.getResponseHeaders()
                    .set(
                            "Content-Range",
                            "bytes %s-%s/%d".formatted(parts[1], parts[2], object.bytes));
            answer(
                    exchange,
                    206,
                    object.end
                            .substring(
                                    (int) (Long.parseLong(parts[1]) - skipped),
                                    (int) (Long.parseLong(parts[2]) + 1 - skipped))
                            .toByteArray());
        }
    }

    private void list(HttpExchange exchange) throws IOException {
        String prefix = parameter(exchange, "prefix");
        String contents =
                objects.tailMap(parameter(exchange, "start-after"), false).entrySet().stream()
                        .filter(each -> each.getKey().startsWith(prefix))
                        .map(each ->
                                "<Contents><Key>%s</Key><Size>%d</Size></Contents>"
                                        .formatted(each.getKey(), each.getValue().bytes))
                        .collect(Collectors.joining());
        answer(
                exchange,
                200,
                "<ListBucketResult><IsTruncated>false</IsTruncated>%s</ListBucketResult>"
                        .formatted(contents)
                        .getBytes(UTF_8));
    }

    private static String parameter(HttpExchange exchange, String name) {
        return Stream.of(exchange.getRequestURI().getRawQuery().split("&", -1))
                .filter(pair -> pair.startsWith(name + "="))
                .map(pair -> URLDecoder.decode(pair.substring(name.length() + 1), UTF_8))
                .findFirst()
                .orElse("");
    }

    private static void answer(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
