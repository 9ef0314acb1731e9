// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.taffrail.broker.transport.http.HttpEndpoints;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Serves Prometheus metrics over HTTP for a process that is neither a broker nor a controller, and
 * so lacks a node's HTTP server.
 */
public final class MetricsPort implements AutoCloseable {
    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private Optional<HttpEndpoints> http = Optional.empty();

    public MeterRegistry registry() {
        return registry;
    }

    public void listen(HostPort address) throws IOException {
        http = Optional.of(HttpEndpoints.start(address, registry, List::of, Optional.empty()));
    }

    @Override
    public void close() {
        http.ifPresent(HttpEndpoints::close);
        registry.close();
    }
}
