// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import com.sun.net.httpserver.HttpExchange;
import java.util.function.Function;

/**
 * Pairs a path on the node's HTTP port with the function that answers requests for it.
 *
 * @param content returns the page for a request
 */
record HttpPage(String path, Function<HttpExchange, HttpAnswer> content) {}
