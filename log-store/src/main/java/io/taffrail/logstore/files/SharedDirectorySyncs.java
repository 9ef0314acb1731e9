// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Lets concurrent callers share the fsyncs of a directory, such as the one in which many logs are
 * created or deleted. As in a group commit, callers that arrive during an fsync share the next one,
 * and its result. Thread-safe.
 */
final class SharedDirectorySyncs {
    private static final class Round {
        final CompletableFuture<Void> done = new CompletableFuture<>();
        boolean begun;
    }

    private final Map<Path, Round> newest = new HashMap<>(); // guarded by this, with its rounds

    /** Returns after a sync of the directory that began after this call. */
    void sync(Path path, Directory directory) throws IOException {
        Round earlier;
        Round round;
        synchronized (this) {
            earlier = newest.get(path);
            round = earlier == null || earlier.begun ? new Round() : earlier;
            newest.put(path, round);
        }
        if (round == earlier) {
            await(round);
            return;
        }
        if (earlier != null) {
            earlier.done.exceptionally(failure -> null).join();
        }
        run(round, path, directory);
    }

    private void run(Round round, Path path, Directory directory) throws IOException {
        synchronized (this) {
            round.begun = true;
        }
        try {
            directory.sync();
            round.done.complete(null);
        } catch (IOException | RuntimeException | Error e) {
            round.done.completeExceptionally(e);
            throw e;
        } finally {
            synchronized (this) {
                newest.remove(path, round);
            }
        }
    }

    private static void await(Round round) throws IOException {
        try {
            round.done.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
