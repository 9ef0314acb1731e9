// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.monitoring;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** OpenTelemetry collector on loopback that keeps the received spans. */
final class SpanReceiver implements AutoCloseable {
    private final HttpServer server;
    private final List<ReceivedSpan> spans = new CopyOnWriteArrayList<>();

    /** Span with the ids of its trace, itself and its parent, in hexadecimal digits. */
    record ReceivedSpan(String name, String traceId, String id, String parentId, String state) {
        /** Field numbers are those of {@code opentelemetry.proto.trace.v1.Span}. */
        private static ReceivedSpan parse(ByteString span) {
            return new ReceivedSpan(
                    fields(span, 5).findFirst().orElseThrow().toStringUtf8(),
                    hex(span, 1),
                    hex(span, 2),
                    hex(span, 4),
                    fields(span, 3).findFirst().orElse(ByteString.EMPTY).toStringUtf8());
        }

        private static String hex(ByteString span, int field) {
            return fields(span, field)
                    .findFirst()
                    .map(id -> HexFormat.of().formatHex(id.toByteArray()))
                    .orElse("");
        }
    }

    SpanReceiver(int port) throws IOException {
        server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/v1/traces", this::receive);
        server.start();
    }

    /** Receives an ExportTraceServiceRequest: spans in scopes in resources. */
    private void receive(HttpExchange exchange) throws IOException {
        ByteString request = ByteString.readFrom(exchange.getRequestBody());
        fields(request, 1)
                .flatMap(resource -> fields(resource, 2))
                .flatMap(scope -> fields(scope, 2))
                .map(ReceivedSpan::parse)
                .forEach(spans::add);
        exchange.sendResponseHeaders(200, -1);
        exchange.close();
    }

    private static Stream<ByteString> fields(ByteString message, int number) {
        try {
            return UnknownFieldSet.parseFrom(message)
                    .getField(number)
                    .getLengthDelimitedList()
                    .stream();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    List<ReceivedSpan> spans() {
        return spans;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
