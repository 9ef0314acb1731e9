// SPDX-License-Identifier: Apache-2.0
/** Metrics and health of a node over HTTP, for monitoring and for process managers. */
package io.taffrail.broker.transport.http;
