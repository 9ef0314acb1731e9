// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Holds the status, content type and body of a response on the node's HTTP port. */
record HttpAnswer(int status, String contentType, String body) {
    static HttpAnswer text(int status, String body) {
        return new HttpAnswer(status, "text/plain; charset=utf-8", body);
    }

    byte[] bytes() {
        return body.getBytes(UTF_8);
    }
}
