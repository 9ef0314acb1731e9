// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * HTTP server for {@code /metrics}, {@code /healthz} and {@code /readyz} of a node. It is for
 * monitoring, not for clients. It has a few threads of its own, so that a slow scrape does not
 * delay clients.
 */
public final class HttpEndpoints implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int BACKLOG = 64;
    private static final AtomicInteger THREAD_NUMBER = new AtomicInteger();

    static {
        // In seconds. Without a limit, a few clients that never finish their requests would take
        // all threads, and the node would seem dead. The server reads these once, when it is
        // loaded.
        limit("sun.net.httpserver.maxReqTime", "5");
        limit("sun.net.httpserver.maxRspTime", "30");
    }

    private final HttpServer server;
    private final ExecutorService threads;
    private final HostPort address;

    private HttpEndpoints(HttpServer server, ExecutorService threads, HostPort address) {
        this.server = server;
        this.threads = threads;
        this.address = address;
    }

    /**
     * Starts the server.
     *
     * @param listen address to listen on; port 0 means any free port
     * @param notReadyReasons returns what the node waits for before it is ready, each as one
     *     sentence, or an empty list once it is ready; called by several threads
     * @param security empty serves all pages to everyone, without TLS
     * @throws IOException if the server cannot listen there; the message is for the operator
     */
    public static HttpEndpoints start(
            HostPort listen,
            PrometheusMeterRegistry registry,
            Supplier<List<String>> notReadyReasons,
            Optional<HttpSecurity> security)
            throws IOException {
        HttpServer server = bind(listen, security);
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, HttpEndpoints::thread);
        server.setExecutor(threads);
        server.createContext("/", new PageHandler(pages(registry, notReadyReasons, security)));
        server.start();
        return new HttpEndpoints(server, threads, listen.withPort(server.getAddress().getPort()));
    }

    private static void limit(String property, String seconds) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, seconds);
        }
    }

    private static List<HttpPage> pages(
            PrometheusMeterRegistry registry,
            Supplier<List<String>> notReadyReasons,
            Optional<HttpSecurity> security) {
        return List.of(
                new HttpPage(
                        "/metrics",
                        request ->
                                security.flatMap(guard -> guard.refuse(request))
                                        .orElseGet(() -> scrape(registry, request))),
                new HttpPage("/healthz", request -> HttpAnswer.text(200, "alive\n")),
                new HttpPage("/readyz", request -> readiness(notReadyReasons.get())));
    }

    private static HttpAnswer scrape(PrometheusMeterRegistry registry, HttpExchange request) {
        return MetricsScrape.of(
                registry, Objects.toString(request.getRequestHeaders().getFirst("Accept"), ""));
    }

    private static HttpAnswer readiness(List<String> reasons) {
        return reasons.isEmpty()
                ? HttpAnswer.text(200, "ready\n")
                : HttpAnswer.text(503, "not ready:\n" + String.join("\n", reasons) + "\n");
    }

    private static HttpServer bind(HostPort listen, Optional<HttpSecurity> security)
            throws IOException {
        InetSocketAddress address = new InetSocketAddress(listen.host(), listen.port());
        if (address.isUnresolved()) {
            throw new IOException(
                    "cannot serve HTTP on "
                            + listen
                            + ": the host has no address; check http.listen");
        }
        try {
            if (security.isEmpty()) {
                return HttpServer.create(address, BACKLOG);
            }
            HttpsServer server = HttpsServer.create(address, BACKLOG);
            server.setHttpsConfigurator(security.get().configurator());
            return server;
        } catch (BindException e) {
            throw new IOException(
                    "cannot serve HTTP on "
                            + listen
                            + ": "
                            + e.getMessage()
                            + "; stop the process that listens there, or set http.listen"
                            + " to another address",
                    e);
        }
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "taffrail-http-" + THREAD_NUMBER.incrementAndGet());
        thread.setDaemon(true);
        return thread;
    }

    /** Returns the address on which the server listens, with the port that was chosen. */
    public HostPort address() {
        return address;
    }

    /** Stops at once. */
    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
