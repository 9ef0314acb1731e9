// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.FormFields;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;

/**
 * Receives all HTTP requests of the web console from Jetty. It adds the security headers, checks
 * the origin and the access key, and passes the request on to the pages.
 */
public final class ConsoleHttpHandler extends Handler.Abstract {
    private static final Map<String, String> HEADERS =
            Map.of(
                    "Content-Security-Policy",
                    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                            + " form-action 'self'; base-uri 'self'; frame-ancestors 'none'",
                    "X-Content-Type-Options",
                    "nosniff",
                    "Referrer-Policy",
                    "same-origin",
                    "Cross-Origin-Opener-Policy",
                    "same-origin",
                    "Cross-Origin-Resource-Policy",
                    "same-origin",
                    "Cache-Control",
                    "no-store",
                    // Tells the scripts that no proxy has answered in the console's place.
                    "Taffrail-Console",
                    "1");

    /** The only path whose form is read without a session. */
    public static final String SIGN_IN = "/sign-in";

    private static final int SIGN_IN_FIELDS = 10;
    private static final int SIGN_IN_BYTES = 32 << 10;

    /** Source of the answers. It may block. */
    public interface Pages {
        void serve(ConsoleExchange exchange) throws IOException;
    }

    private final ConsoleOriginCheck guard;
    private final ConsoleAddressing front;
    private final AnonymousConnections anonymous;
    private final Pages pages;
    private final ConsoleAssets assets = new ConsoleAssets();

    public ConsoleHttpHandler(
            ConsoleOriginCheck guard,
            ConsoleAddressing front,
            AnonymousConnections anonymous,
            Pages pages) {
        this.front = front;
        this.anonymous = anonymous;
        this.guard = guard;
        this.pages = pages;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        HEADERS.forEach(response.getHeaders()::put);
        ConsoleExchange exchange = new ConsoleExchange(request, response, front, anonymous);
        anonymous.add(request.getConnectionMetaData().getConnection(), exchange.client());
        Runnable answer = () -> answer(request.getMethod(), exchange, callback);
        if (exchange.isPost() && exchange.path().equals(SIGN_IN)) {
            // Holds no thread while the form arrives. Jetty keeps the result for Exchange.form.
            FormFields.onFields(
                    request,
                    UTF_8,
                    SIGN_IN_FIELDS,
                    SIGN_IN_BYTES,
                    Promise.Invocable.from(
                            InvocationType.BLOCKING, (fields, failure) -> answer.run()));
        } else {
            answer.run();
        }
        return true;
    }

    private void answer(String method, ConsoleExchange exchange, Callback callback) {
        try {
            if (exchange.path().equals("/healthz")) {
                exchange.text(200, "ok"); // probes name the pod's address as the host
            } else if (!assets.serve(
                    exchange)) { // unchecked, so that a page can show why its requests are refused
                Optional<String> objection = guard.objection(method, exchange::header);
                if (objection.isPresent()) {
                    exchange.text(403, objection.get());
                } else if (!exchange.hasKey()) {
                    exchange.text(
                            403,
                            "This address lacks the console's key, or has that of an earlier start. Open the address that the command has printed.");
                } else {
                    pages.serve(exchange);
                }
            }
            exchange.finish(callback);
        } catch (IOException e) {
            // Breaks the connection, so that an incomplete download does not look complete.
            callback.failed(new EofException(e));
        } catch (RuntimeException e) {
            callback.failed(e);
        }
    }
}
