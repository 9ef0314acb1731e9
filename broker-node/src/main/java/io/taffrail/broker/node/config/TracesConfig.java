// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.net.URI;
import java.util.Optional;

/**
 * Export of traces.
 *
 * @param endpoint base address of the OpenTelemetry collector; empty: no traces
 * @param ratio part of the requests without a trace context that are traced, 0 to 1
 */
public record TracesConfig(Optional<URI> endpoint, double ratio) {}
