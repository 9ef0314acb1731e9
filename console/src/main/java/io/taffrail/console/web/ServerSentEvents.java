// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;

/** Writes server-sent events to a browser, as the response to one request. */
public final class ServerSentEvents implements AutoCloseable {
    private final OutputStream out;

    public ServerSentEvents(ConsoleExchange exchange) {
        this.out = exchange.stream("text/event-stream");
    }

    /** Sets the id of the following events. It must be one line. */
    public void setId(String id) throws IOException {
        out.write(("id: " + id + "\n").getBytes(UTF_8));
    }

    public void send(String event, String data) throws IOException {
        out.write(
                ("event: " + event + "\ndata: " + data.replaceAll("\r\n?|\n", "\ndata: ") + "\n\n")
                        .getBytes(UTF_8));
        out.flush();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
