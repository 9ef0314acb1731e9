// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Gives the HTTP port its TLS configuration, and refuses callers that may not read the metrics.
 *
 * @param metricsRefusal returns why a request may not read the metrics, or empty if it may; may
 *     block
 */
public record HttpSecurity(
        SSLContext tls, Function<HttpsExchange, Optional<LogFailure>> metricsRefusal) {
    HttpsConfigurator configurator() {
        return new HttpsConfigurator(tls) {
            @Override
            public void configure(HttpsParameters connection) {
                SSLParameters parameters = tls.getDefaultSSLParameters();
                parameters.setProtocols(TlsContexts.PROTOCOLS.toArray(String[]::new));
                parameters.setWantClientAuth(true);
                connection.setSSLParameters(parameters);
            }
        };
    }

    /** Returns the answer to a request that may not read the metrics. */
    Optional<HttpAnswer> refuse(HttpExchange exchange) {
        return metricsRefusal
                .apply((HttpsExchange) exchange)
                .map(why -> {
                    exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
                    int status =
                            switch (why.error()) {
                                case BAD_CREDENTIALS -> 401;
                                case ACCESS_DENIED -> 403;
                                default -> 503;
                            };
                    return HttpAnswer.text(status, why.message() + "\n");
                });
    }
}
