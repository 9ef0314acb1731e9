// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.taffrail.client.connection.HealthLog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Collector of the client's warnings about its health. */
public final class LoggedHealth extends AppenderBase<ILoggingEvent> {
    private final List<String> lines = new CopyOnWriteArrayList<>();

    /** Returns the messages that are logged while an action runs. */
    public static List<String> during(Runnable action) {
        LoggedHealth collector = new LoggedHealth();
        collector.start();
        Logger logger = (Logger) HealthLog.LOG;
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        logger.addAppender(collector);
        try {
            action.run();
        } finally {
            logger.detachAppender(collector);
            logger.setAdditive(true);
            logger.setLevel(null);
        }
        return collector.lines;
    }

    @Override
    protected void append(ILoggingEvent event) {
        lines.add(event.getFormattedMessage());
    }
}
