// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Handler of all requests: it adds the protective headers, checks the request, and passes it on.
 */
public final class Site extends Handler.Abstract {
    private static final Map<String, String> HEADERS =
            Map.of(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                            + " form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
                    "X-Content-Type-Options",
                    "nosniff",
                    "Referrer-Policy",
                    "same-origin",
                    "Cross-Origin-Opener-Policy",
                    "same-origin",
                    "Cross-Origin-Resource-Policy",
                    "same-origin",
                    "Cache-Control",
                    "no-store");

    /** Source of the answers. It may block. */
    public interface Pages {
        void serve(Exchange exchange) throws IOException;
    }

    private final Guard guard;
    private final Pages pages;
    private final Assets assets = new Assets();

    public Site(Guard guard, Pages pages) {
        this.guard = guard;
        this.pages = pages;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        HEADERS.forEach(response.getHeaders()::put);
        Exchange exchange = new Exchange(request, response);
        try {
            Optional<String> objection = guard.objection(request.getMethod(), exchange::header);
            if (exchange.path().equals("/healthz")) {
                exchange.text(200, "ok"); // probes name the pod's address as the host
            } else if (objection.isPresent()) {
                exchange.text(403, objection.get());
            } else if (!assets.serve(exchange)) {
                pages.serve(exchange);
            }
            callback.succeeded();
        } catch (IOException e) {
            // Breaks the connection, so that an incomplete download does not look complete.
            callback.failed(new EofException(e));
        }
        return true;
    }
}
