// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.OutputStream;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Logback appender that writes the node's diagnostic messages to stderr through a {@link
 * LogOutput}, so that an output that hangs cannot stop the node. Thread-safe.
 */
public final class LogAppender extends ConsoleAppender<ILoggingEvent> {
    private final ExecutorService writer =
            Executors.newSingleThreadExecutor(
                    new ThreadFactoryBuilder().setNameFormat("log-output").setDaemon(true).build());

    @Override
    public void setOutputStream(OutputStream console) {
        super.setOutputStream(new LogOutput(console, writer));
    }

    @Override
    public void stop() {
        super.stop();
        writer.shutdown();
    }
}
