// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import com.sun.net.httpserver.HttpExchange;
import java.util.function.Function;

/**
 * Page that is served under a path.
 *
 * @param content returns the page for a request
 */
record HttpPage(String path, Function<HttpExchange, HttpAnswer> content) {}
