// SPDX-License-Identifier: Apache-2.0
/**
 * Traces of the requests that clients send, for an OpenTelemetry collector. Only {@link
 * io.taffrail.broker.records.trace.OtlpTraces} uses the OpenTelemetry SDK, whose classes are not
 * loaded while tracing is off.
 */
package io.taffrail.broker.records.trace;
