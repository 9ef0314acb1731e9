// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Adds a thread to a pool for each of its threads that hangs, until that one continues. A thread
 * hangs if it is in a task and has used almost no processor time since the last look. So the pool
 * does not grow for tasks that compute, which need memory. Thread-safe, with one caller of {@link
 * #replaceIn} at a time.
 */
final class HungThreadReplacer {
    /** Maximum number of added threads. If more hang, the whole disk does. */
    private static final int MAX_ADDED = 64;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final long idleNanos;
    private final Set<Thread> working = ConcurrentHashMap.newKeySet();
    private Map<Thread, Long> cpuNanos = Map.of();
    private int added;

    /** Creates a watch that looks once in each {@code interval}. */
    HungThreadReplacer(Duration interval) {
        idleNanos = interval.toNanos() / 100; // a thread that polls a lock uses a little
    }

    /** Called on a thread of the pool before each task. */
    void taskBegins() {
        working.add(Thread.currentThread());
    }

    /** Called on a thread of the pool after each task. */
    void taskEnded() {
        working.remove(Thread.currentThread());
    }

    /** Looks at the threads, and resizes the pool. Must be called regularly. */
    void replaceIn(ThreadPoolExecutor pool) {
        Map<Thread, Long> now = new HashMap<>();
        working.forEach(thread -> now.put(thread, THREADS.getThreadCpuTime(thread.threadId())));
        int hung =
                (int)
                        now.entrySet().stream()
                                .filter(each -> isIdleSinceLastLook(each.getKey(), each.getValue()))
                                .limit(MAX_ADDED)
                                .count();
        cpuNanos = now;
        int size = pool.getCorePoolSize() - added + hung;
        added = hung;
        if (size != pool.getCorePoolSize()) {
            // Only a lower maximum ends threads while there is work. It must never be below the
            // core size.
            pool.setMaximumPoolSize(Math.max(size, pool.getCorePoolSize()));
            pool.setCorePoolSize(size);
            pool.setMaximumPoolSize(size);
        }
    }

    private boolean isIdleSinceLastLook(Thread thread, long nanos) {
        return cpuNanos.containsKey(thread) && nanos - cpuNanos.get(thread) < idleNanos;
    }
}
