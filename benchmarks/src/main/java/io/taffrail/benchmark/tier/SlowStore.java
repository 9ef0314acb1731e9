// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.testsupport.Seaweed;
import io.taffrail.testsupport.StoreRelay;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * SeaweedFS and its relays. They run at the lowest priority, because they stand for another
 * machine. For one thread.
 */
record SlowStore(Seaweed server) implements AutoCloseable {
    static final Duration DELAY = Duration.ofMillis(30);

    static SlowStore start(Path folder) throws ExecutionException, InterruptedException {
        return new SlowStore(atLowestPriority(() -> Seaweed.start(folder)));
    }

    /** Starts a relay that delays each request. The caller closes it. */
    StoreRelay newRelay() throws ExecutionException, InterruptedException {
        return relayTo(server.endpoint());
    }

    static StoreRelay relayTo(URI endpoint) throws ExecutionException, InterruptedException {
        StoreRelay relay = atLowestPriority(() -> StoreRelay.start(endpoint));
        relay.delay(DELAY);
        return relay;
    }

    /** On Linux, a priority belongs to a thread, and the threads and processes it starts get it. */
    static <T> T atLowestPriority(Callable<T> start)
            throws ExecutionException, InterruptedException {
        FutureTask<T> task =
                new FutureTask<>(() -> {
                    lowerOwnPriority();
                    return start.call();
                });
        new Thread(task, "start-store").start();
        return task.get();
    }

    private static void lowerOwnPriority() throws IOException, InterruptedException {
        String thread =
                Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString();
        Process chrt =
                new ProcessBuilder("chrt", "--idle", "--pid", "0", thread)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
        if (chrt.waitFor() != 0) {
            throw new IOException("chrt cannot lower the priority of thread " + thread);
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
