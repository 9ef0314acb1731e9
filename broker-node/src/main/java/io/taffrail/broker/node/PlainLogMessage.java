// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.taffrail.model.PlainText;

/**
 * Message and stack trace of a log event, without control characters. All lines of the stack trace
 * are indented, so that the message of an exception cannot pass for an event. Logback finds this
 * class by its name.
 */
public final class PlainLogMessage extends ThrowableProxyConverter {
    @Override
    public String convert(ILoggingEvent event) {
        StringBuilder text =
                new StringBuilder(PlainText.line(String.valueOf(event.getFormattedMessage())));
        PlainText.stackTrace(super.convert(event))
                .forEach(line -> text.append("\n\t").append(line));
        return text.toString();
    }
}
