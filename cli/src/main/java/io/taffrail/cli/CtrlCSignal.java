// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Turns Ctrl-C into a flag that a long-running command checks. While an instance is open, Ctrl-C
 * lets the work finish cleanly, for at most {@code PATIENCE}. The process then exits with the code
 * of the signal, such as 130.
 */
public final class CtrlCSignal implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final Duration READER_INTERVAL = Duration.ofMillis(500);

    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread hook;
    private volatile boolean asked;
    private volatile boolean readerGone;

    private CtrlCSignal(Runnable wake) {
        hook = new Thread(() -> onSignal(wake), "interruption");
    }

    /**
     * Starts listening for Ctrl-C. On Ctrl-C another thread calls {@code wake}, which must
     * interrupt the work if it is waiting.
     */
    public static CtrlCSignal listen(Runnable wake) {
        CtrlCSignal interruption = new CtrlCSignal(wake);
        Runtime.getRuntime().addShutdownHook(interruption.hook);
        return interruption;
    }

    /**
     * Starts listening as {@link #listen(Runnable)} does, and also for the reader of stdout to
     * close it. Work that waits for more data to write must end then.
     */
    public static CtrlCSignal listen(Streams streams, Runnable wake) {
        CtrlCSignal interruption = listen(wake);
        Thread.ofPlatform()
                .daemon()
                .name("stdout")
                .start(() -> interruption.awaitReaderGone(streams, wake));
        return interruption;
    }

    private void awaitReaderGone(Streams streams, Runnable wake) {
        try {
            while (ended.getCount() > 0 && !readerGone) {
                readerGone = streams.out().awaitReaderGone(READER_INTERVAL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (readerGone && ended.getCount() > 0) {
            wake.run();
        }
    }

    private void onSignal(Runnable wake) {
        asked = true;
        wake.run();
        try {
            boolean inTime = ended.await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
            if (!inTime) {
                System.err.println(
                        "taffrail: the command did not stop within "
                                + PATIENCE.toSeconds()
                                + " s; ending it now");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether the work must end. */
    public boolean asked() {
        return asked || readerGone;
    }

    /** Reports that the work has ended and its output is written. */
    @Override
    public void close() {
        ended.countDown();
        if (asked) {
            return;
        }
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            asked = true; // the signal came just now; the hook finds the work finished
        }
    }
}
