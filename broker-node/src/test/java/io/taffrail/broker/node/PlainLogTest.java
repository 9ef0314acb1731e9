// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that text from a client cannot forge a log line or drive a terminal. */
class PlainLogTest {
    private static final String NAME = "a\033[31m\u009b\u202e\nforged";

    @ParameterizedTest
    @ValueSource(strings = {"logging-text.xml", "logging-json.xml"})
    void logEscapesMessagesAndExceptions(String configuration) throws JoranException {
        LoggerContext context = new LoggerContext();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(Logging.class.getResource(configuration));
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        LoggingEvent event =
                new LoggingEvent(
                        "test",
                        root,
                        Level.WARN,
                        "group {}",
                        new IllegalStateException(NAME, new IOException(NAME)),
                        new Object[] {NAME});
        event.setMDCPropertyMap(Map.of());

        byte[] logged =
                ((OutputStreamAppender<ILoggingEvent>) root.getAppender("STDERR"))
                        .getEncoder()
                        .encode(event);

        assertThat(new String(logged, UTF_8))
                .containsIgnoringCase("group a\\u001b[31m\\u009b\\u202e\\nforged")
                .containsOnlyOnce("java.io.IOException")
                .doesNotContain("\033", "\u009b", "\u202e", "\nforged")
                .endsWith("\n");
    }
}
