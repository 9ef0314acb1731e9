// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.taffrail.api.transport.ReloadableFileValue.Loader;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads files with a time limit, so that a mount that hangs does not block the caller. Such a read
 * cannot be ended, so it keeps its thread, and no other read begins until it returns. Thread-safe.
 */
final class TimedFileReader {
    static final Duration PATIENCE = Duration.ofSeconds(5);

    private final String files;
    private final Duration patience;
    private Future<?> last = CompletableFuture.completedFuture(null); // guarded by this

    /** Creates a reader whose errors name {@code files}. */
    TimedFileReader(String files, Duration patience) {
        this.files = files;
        this.patience = patience;
    }

    synchronized <T> T read(Loader<T> loader) throws IOException {
        if (!last.isDone()) {
            throw late();
        }
        FutureTask<T> task = new FutureTask<>(loader::load);
        Thread.ofPlatform().daemon().name("security-files").start(task);
        last = task;
        try {
            return Uninterruptibles.getUninterruptibly(
                    task, patience.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw late();
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw (IOException) e.getCause();
        }
    }

    private IOException late() {
        return new IOException(
                "reading %s takes more than %d ms: check the mount"
                        .formatted(files, patience.toMillis()));
    }
}
