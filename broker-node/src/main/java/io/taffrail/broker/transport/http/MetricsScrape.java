// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/** Builds the HTTP response with all metrics, in the Prometheus format that the scraper accepts. */
final class MetricsScrape {
    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";
    private static final String OPEN_METRICS =
            "application/openmetrics-text; version=1.0.0; charset=utf-8";

    private MetricsScrape() {}

    /**
     * Returns the metrics in the OpenMetrics format if {@code accept} names it, as Prometheus does,
     * and otherwise in the older text format.
     */
    static HttpAnswer of(PrometheusMeterRegistry registry, String accept) {
        String contentType = accept.contains("application/openmetrics-text") ? OPEN_METRICS : TEXT;
        return new HttpAnswer(200, contentType, registry.scrape(contentType));
    }
}
