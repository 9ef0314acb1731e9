// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handler that answers GET and HEAD with pages, and other requests with an error that says what is
 * allowed.
 */
record PageHandler(List<HttpPage> pages) implements HttpHandler {
    private static final Logger LOG = LoggerFactory.getLogger(PageHandler.class);

    private static final long NO_BODY = -1;

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            send(exchange, answer(exchange));
        }
    }

    private HttpAnswer answer(HttpExchange exchange) {
        String path = exchange.getRequestURI().getPath();
        Optional<HttpPage> page =
                pages.stream().filter(each -> each.path().equals(path)).findFirst();
        if (page.isEmpty()) {
            return HttpAnswer.text(404, "page not found; the pages are " + paths() + "\n");
        }
        if (!isRead(exchange)) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            return HttpAnswer.text(405, "only GET and HEAD are allowed\n");
        }
        try {
            return page.get().content().apply(exchange);
        } catch (RuntimeException e) {
            LOG.error("cannot create the page {}", path, e);
            return HttpAnswer.text(500, "internal error; the log of this node has the cause\n");
        }
    }

    private String paths() {
        return pages.stream().map(HttpPage::path).collect(Collectors.joining(", "));
    }

    private static boolean isRead(HttpExchange exchange) {
        return exchange.getRequestMethod().equals("GET")
                || exchange.getRequestMethod().equals("HEAD");
    }

    private static void send(HttpExchange exchange, HttpAnswer answer) throws IOException {
        byte[] body = answer.bytes();
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", answer.contentType());
        headers.set("Cache-Control", "no-store");
        if (exchange.getRequestMethod().equals("HEAD")) {
            headers.set("Content-Length", Integer.toString(body.length));
            exchange.sendResponseHeaders(answer.status(), NO_BODY);
        } else {
            exchange.sendResponseHeaders(answer.status(), body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
