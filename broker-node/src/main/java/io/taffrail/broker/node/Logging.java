// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.core.joran.spi.JoranException;
import io.taffrail.broker.node.config.LogFormat;
import java.net.URL;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Logging of a node: one line for each event, on stderr. */
final class Logging {
    private Logging() {}

    static void hideBelowWarnings() {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.getLoggerList().stream()
                .filter(logger -> logger.isInfoEnabled())
                .forEach(logger -> logger.setLevel(Level.WARN));
    }

    /** Sets the format, and replaces the logging configuration from before. */
    static void configure(LogFormat format) {
        URL resource =
                Logging.class.getResource(
                        format == LogFormat.JSON ? "logging-json.xml" : "logging-text.xml");
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        try {
            configurator.doConfigure(resource);
            context.addTurboFilter(new FailedLookupFilter());
            SLF4JBridgeHandler.removeHandlersForRootLogger();
            SLF4JBridgeHandler.install(); // gRPC logs through java.util.logging
        } catch (JoranException e) {
            throw new IllegalStateException("the logging configuration is broken", e);
        }
    }
}
