// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.connection.Waits;
import java.time.Duration;
import java.util.Collection;

/**
 * Shutdown hook that flushes the producers of a client. It closes nothing, because the
 * application's own hooks run at the same time and may still send. Thread-safe.
 */
public final class ExitFlush {
    private final Collection<StreamingProducer> producers;
    private final Duration timeout;
    private Thread hook; // null while none is registered
    private volatile boolean ending;

    /**
     * @param producers thread-safe view of the open producers
     */
    public ExitFlush(Collection<StreamingProducer> producers, Duration timeout) {
        this.producers = producers;
        this.timeout = timeout;
    }

    public synchronized void register() {
        if (hook == null && !timeout.isZero()) {
            hook = new Thread(this::flush, "taffrail-exit");
            try {
                Runtime.getRuntime().addShutdownHook(hook);
            } catch (IllegalStateException e) { // the JVM is ending already
                ending = true;
            }
        }
        if (ending) {
            producers.forEach(StreamingProducer::noteExit);
        }
    }

    public synchronized void unregister() {
        if (hook != null) {
            try {
                Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) { // it runs already, and ends with the producers
            }
            hook = null;
        }
    }

    private void flush() {
        ending = true;
        Waits.awaitDone(
                FailedRecords.sum(producers.stream().map(StreamingProducer::flushed).toList()),
                timeout);
        producers.forEach(StreamingProducer::reportExit);
    }
}
