// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.taffrail.model.PlainText;

/**
 * Encoder of log lines in JSON. The field {@code message} holds the complete message. Logback would
 * write its template there, such as {@code "joined cluster {}"}, and the complete message into
 * another field.
 */
public final class JsonLogEncoder extends JsonEncoder {
    /** Called by Logback, which finds the class by its name in {@code logging-json.xml}. */
    public JsonLogEncoder() {
        setWithMessage(false);
        setWithFormattedMessage(true);
    }

    /** Also escapes the control characters that JSON allows in strings. */
    @Override
    public byte[] encode(ILoggingEvent event) {
        String line = new String(super.encode(event), UTF_8).stripTrailing();
        return (PlainText.line(line) + "\n").getBytes(UTF_8);
    }

    @Override
    protected void appenderMember(StringBuilder line, String field, String value) {
        boolean text = field.equals(FORMATTED_MESSAGE_ATTR_NAME);
        super.appenderMember(line, text ? MESSAGE_ATTR_NAME : field, value);
    }
}
