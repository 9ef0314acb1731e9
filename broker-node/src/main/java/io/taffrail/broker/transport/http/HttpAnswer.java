// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Response to an HTTP request. */
record HttpAnswer(int status, String contentType, String body) {
    static HttpAnswer text(int status, String body) {
        return new HttpAnswer(status, "text/plain; charset=utf-8", body);
    }

    byte[] bytes() {
        return body.getBytes(UTF_8);
    }
}
