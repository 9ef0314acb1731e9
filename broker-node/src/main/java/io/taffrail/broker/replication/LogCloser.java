// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static java.util.concurrent.CompletableFuture.runAsync;

import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.PartitionLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes all logs of a broker in parallel, once nothing is appended to them, and collects their end
 * offsets. It can also release their files without writing to them.
 */
final class LogCloser {
    private static final Logger LOG = LoggerFactory.getLogger(LogCloser.class);

    private LogCloser() {}

    /**
     * Closes every log, in parallel. Returns the log ends by directory name, or empty if a log
     * could not be closed in order (P3).
     */
    static Optional<Map<String, Long>> close(Collection<PartitionLog> logs, Executor blocking) {
        Map<String, Long> ends = new ConcurrentHashMap<>();
        CompletableFuture<?>[] closings =
                logs.stream()
                        .map(log -> runAsync(() -> close(log, ends), blocking))
                        .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(closings).join();
            return Optional.of(new TreeMap<>(ends));
        } catch (CompletionException e) {
            LOG.warn("could not close all logs properly. The next start will verify them", e);
            return Optional.empty();
        }
    }

    private static void close(PartitionLog log, Map<String, Long> ends) {
        try {
            log.close();
            // The two differ if the log has failed. Records that it never acknowledged are not
            // lost.
            long end =
                    log.config().flush() == FlushPolicy.COMMIT
                            ? log.durableEndOffset()
                            : log.logEndOffset();
            ends.put(log.directory().getFileName().toString(), end);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Releases the files of every log without writing to them. */
    static void abandon(Collection<PartitionLog> logs) {
        for (PartitionLog log : logs) {
            try {
                log.abandon();
            } catch (IOException e) {
                LOG.debug("{}: could not close the files", log.partition(), e);
            }
        }
    }
}
