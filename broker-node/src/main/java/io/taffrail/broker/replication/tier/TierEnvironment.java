// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import io.taffrail.model.config.TopicDefaults;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Bundles the settings, threads and services of the broker that tiered storage uses, and runs its
 * blocking work off the timer's thread.
 *
 * @param retentionInterval time between two looks at the age of a partition's records
 * @param sweepInterval time between two listings of a partition's objects (S6)
 * @param maxIndexBytes size of the largest index of a recovery point
 * @param uploaders threads for uploads and deletions in the store
 * @param downloaders threads for requests to the store that a client waits for
 * @param blocking threads that may wait for the disk
 * @param timer one thread, which makes all decisions; they never block
 */
public record TierEnvironment(
        int brokerId,
        ClusterView cluster,
        ControllerRequests controller,
        TopicDefaults defaults,
        TieredPartitionDecisions plan,
        Duration retentionInterval,
        Duration sweepInterval,
        long cacheBytes,
        int maxIndexBytes,
        Executor uploaders,
        Executor downloaders,
        Executor blocking,
        ScheduledExecutorService timer,
        Clock clock,
        RetentionClock retentionClock,
        RetentionHolds holds) {

    /** Runs a request on {@code threads}, and then one of the callbacks on the timer's thread. */
    public <T> void run(
            Executor threads, Work<T> work, Consumer<T> done, Consumer<IOException> failed) {
        threads.execute(() -> {
            Runnable callback;
            try {
                T result = work.run();
                callback = () -> done.accept(result);
            } catch (IOException e) {
                callback = () -> failed.accept(e);
            } catch (RuntimeException | OutOfMemoryError e) {
                LoggerFactory.getLogger(TierEnvironment.class)
                        .error("a task of tiered storage failed, and will be repeated", e);
                callback = () -> failed.accept(new IOException(e.toString(), e));
            }
            if (!timer.isShutdown()) {
                timer.execute(callback);
            }
        });
    }

    /** Work that waits for the store or the disk. */
    public interface Work<T> {
        T run() throws IOException;
    }
}
