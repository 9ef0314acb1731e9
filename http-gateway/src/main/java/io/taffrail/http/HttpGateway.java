// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import com.google.common.io.Resources;
import com.google.common.primitives.Longs;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.taffrail.model.DueTimeHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** Entry of the gateway: checks each request, and hands it to its route. Thread-safe. */
public final class HttpGateway {
    private static final Set<String> KNOWN_HEADERS =
            Set.of(DueTimeHeader.NAME, CallHeaders.CLUSTER_ID);

    private final BrowserGuard guard;
    private final Supplier<OptionalLong> nowMs;
    private final IntConsumer statuses;

    /**
     * Creates the gateway.
     *
     * @param nowMs the cluster's time, from which delays and ages count, or empty while it is not
     *     known
     * @param statuses gets the status of each response
     */
    public HttpGateway(BrowserGuard guard, Supplier<OptionalLong> nowMs, IntConsumer statuses) {
        this.nowMs = nowMs;
        this.guard = guard;
        this.statuses = statuses;
    }

    /**
     * Serves HTTP/1.1 at the end of a pipeline.
     *
     * @param maxAge age after which a response closes the connection
     */
    public void serveHttp1(ChannelPipeline pipeline, ClientConnection client, Duration maxAge) {
        new Http1Connection(client, maxAge, this::serve).addTo(pipeline);
    }

    /** Serves the streams of a gRPC connection that are no gRPC calls. */
    public void serveHttp2(Http2ConnectionHandler grpc, ClientConnection client) {
        new Http2Streams(grpc, client, this::serve).listen();
    }

    private void serve(Exchange exchange) {
        exchange.whenOver(() -> {
            if (exchange.status() != 0) {
                statuses.accept(exchange.status());
            }
        });
        if (exchange.method().equals("GET")) {
            forbidEmbedding(exchange);
        }
        exchange.attempt(() -> {
            Optional<String> origin = guard.admit(exchange::header, exchange.client().hasTls());
            origin.ifPresent(page -> shareWith(page, exchange));
            if (origin.isPresent() && exchange.method().equals("OPTIONS")) {
                answerPreflight(exchange);
            } else {
                route(exchange);
            }
        });
    }

    /**
     * Keeps the answer, and also its status, from a page that embeds the address (H4). Without TLS,
     * the guard cannot recognize such a request, because browsers then mark it only for loopback.
     */
    private static void forbidEmbedding(Exchange exchange) {
        exchange.setHeader("x-frame-options", "deny");
        exchange.setHeader("cross-origin-resource-policy", "same-origin");
    }

    private static void shareWith(String origin, Exchange exchange) {
        exchange.setHeader("access-control-allow-origin", origin);
        exchange.setHeader("access-control-allow-credentials", "true");
        exchange.setHeader("access-control-expose-headers", "retry-after");
    }

    private static void answerPreflight(Exchange exchange) {
        exchange.header("access-control-request-headers")
                .filter(names -> names.matches("[\\x20-\\x7e]*"))
                .ifPresent(
                        names -> exchange.setHeader("access-control-allow-headers", names.strip()));
        exchange.setHeader("access-control-allow-methods", "GET, POST");
        exchange.setHeader("access-control-max-age", "600");
        var _ = exchange.respond(200, Json.object(_ -> {}));
    }

    private void route(Exchange exchange) {
        Request request = Request.of(exchange, nowMs);
        if (request.route() == Route.APPEND) {
            exchange.onFailure(failure -> exchange.respond(failure, true));
        }
        request.readQuery();
        checkHeaders(request.route(), exchange);
        switch (request.route()) {
            case APPEND -> AppendRoute.serve(request);
            case PAGE -> new PageRoute(request).start();
            case EVENTS -> new EventsRoute(request).start();
            case TAKE -> TaskRoutes.take(request);
            case DONE, RETRY, REJECT, RELEASE, EXTEND -> TaskRoutes.settle(request);
            case RPC -> RpcRoute.serve(request);
            case OPENAPI -> {
                var _ = exchange.respond(200, OpenApi.JSON);
            }
        }
    }

    /** Refuses the headers that would otherwise be ignored, although they change the meaning. */
    private static void checkHeaders(Route route, Exchange exchange) {
        refuseOther(exchange, "content-encoding", "identity");
        refuseOther(exchange, "transfer-encoding", "chunked");
        exchange.header("content-length")
                .map(Longs::tryParse)
                .ifPresent(Exchange::requireAllowedSize);
        Optional<String> unknown =
                exchange.headerNames()
                        .filter(name ->
                                name.startsWith("taffrail-") && !KNOWN_HEADERS.contains(name))
                        .findFirst();
        if (unknown.isPresent()) {
            throw Mistake.INVALID_HEADER.because(
                    "there is no header %s. Options are parameters of the address, after a ?",
                    unknown.get());
        }
        if (route != Route.APPEND && exchange.method().equals("POST")) {
            for (String name : AppendRoute.OWN_HEADERS) {
                if (exchange.header(name).isPresent()) {
                    throw Mistake.INVALID_HEADER.because(
                            "the header %s works only with POST /v1/topics/TOPIC/records. LogService/Append has the fields idempotencyKey and headers",
                            name);
                }
            }
        }
    }

    private static void refuseOther(Exchange exchange, String name, String allowed) {
        Optional<String> value = exchange.header(name);
        if (value.isPresent() && !value.get().equalsIgnoreCase(allowed)) {
            throw Mistake.UNSUPPORTED_ENCODING.because(
                    "%s is '%s', but the body must not be compressed", name, value.get());
        }
    }

    /** Holds the description of the routes, which is read at its first use. */
    private static final class OpenApi {
        static final byte[] JSON = read();

        private static byte[] read() {
            try {
                return Resources.toByteArray(Resources.getResource(OpenApi.class, "openapi.json"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
