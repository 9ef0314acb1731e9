// SPDX-License-Identifier: Apache-2.0
/**
 * This package reports the requests of clients as spans to an OpenTelemetry collector. Only {@code
 * OtlpTraces} uses the OpenTelemetry SDK, whose classes are not loaded while tracing is off.
 */
package io.taffrail.broker.records.trace;
