// SPDX-License-Identifier: Apache-2.0
/**
 * HTTP: requests, their checks, event streams, static files and TLS. Knows nothing of the cluster.
 */
package io.taffrail.console.web;
