// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves HTTP for the console: the checks of Host and Origin, proxies, limits for
 * visitors, event streams, static files and TLS. It knows nothing of the cluster.
 */
package io.taffrail.console.web;
