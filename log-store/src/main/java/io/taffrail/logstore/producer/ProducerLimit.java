// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Bounds the memory that all logs of a node use to remember idempotent producers and their
 * transactions (P23). A producer counts once in each log. Leaders forget idle producers to make
 * room, and otherwise refuse new ones. Followers and crash recovery cannot refuse, so they forget
 * the least recent ones too.
 *
 * <p>Thread-safe. Its lock comes before that of a {@code ProducerStates}. Neither is held during
 * I/O, and batches of known producers do not take this one.
 */
public final class ProducerLimit {
    /** Time without a batch after which a producer is assumed to have no retry left. */
    public static final Duration IDLE = Duration.ofMinutes(10);

    /** Average number of batches before its last one that are remembered for a producer. */
    private static final int EARLIER_BATCHES = 5;

    /** Heap of one producer: about 210 bytes, and 60 for each earlier batch. */
    private static final int PRODUCER_BYTES = 512;

    /** Keeps a snapshot below 256 MiB, so that it fits into one message to a new replica. */
    private static final int MAX_IN_SNAPSHOT = 150_000;

    /**
     * The logs of a topic may have this multiple of the free room, so that they leave some to
     * others.
     */
    private static final long SHARE_OF_FREE = 4;

    /** Open and aborted transactions that a node remembers for each producer that it may have. */
    private static final long TRANSACTIONS = 4;

    /** Writers that a log remembers after their aborts. */
    private static final int ABORTED_WRITERS = 1_024;

    private final int max;
    private final boolean abortsOnDisk;
    private final Set<ProducerStates> logs = new LinkedHashSet<>();
    private final Map<TopicId, Set<ProducerStates>> logsByTopic = new HashMap<>();
    private final AtomicInteger producers = new AtomicInteger(); // including reservations
    private final AtomicLong earlierBatches = new AtomicLong();
    private final AtomicLong openTransactions = new AtomicLong();
    private final AtomicLong abortedTransactions = new AtomicLong(); // in memory
    private final AtomicLong evictions = new AtomicLong();
    private volatile int logCount;

    /**
     * Creates a limit for logs that are opened without their node. Stored data: they keep all
     * aborted ranges in memory, because their directory may have format 3, which has none on disk.
     */
    public ProducerLimit(int max) {
        this(max, false);
    }

    /**
     * @param abortsOnDisk whether the logs may move aborted ranges to disk (T14). They then refuse
     *     no transaction because of aborts
     */
    public ProducerLimit(int max, boolean abortsOnDisk) {
        if (max < 1) {
            throw new IllegalArgumentException("max is " + max + ", but must be at least 1");
        }
        this.max = max;
        this.abortsOnDisk = abortsOnDisk;
    }

    /**
     * Returns the limit for a log outside a node, which gets a sixteenth of this process's heap.
     */
    public static int auto() {
        return fitting(Runtime.getRuntime().maxMemory() / 16);
    }

    /** Returns the number of producers that fit into so much heap. */
    public static int fitting(long bytes) {
        return (int) Math.min(Integer.MAX_VALUE, bytes / PRODUCER_BYTES);
    }

    public int max() {
        return max;
    }

    public int producers() {
        return producers.get();
    }

    /** Returns how many producers were forgotten before their expiry. */
    public long evictions() {
        return evictions.get();
    }

    int maxOfOneLog() {
        return (int) Math.min(MAX_IN_SNAPSHOT, max - max / (SHARE_OF_FREE + 1));
    }

    int maxAbortedWriters() {
        return Math.min(ABORTED_WRITERS, maxOfOneLog() / 4);
    }

    long maxEarlierBatches() {
        return (long) EARLIER_BATCHES * max;
    }

    long freeEarlierBatches() {
        return maxEarlierBatches() - earlierBatches.get();
    }

    boolean lacksRoomForBatches() {
        return freeEarlierBatches() < maxEarlierBatches() / 2;
    }

    /**
     * Returns whether logs without changes should release earlier batches and aborted ranges too.
     */
    public boolean isScarce() {
        return lacksRoomForBatches()
                || openTransactions.get() + abortedTransactions.get() >= maxTransactions() / 2;
    }

    void count(int moreProducers, int moreEarlierBatches) {
        // Most appends change neither, and must not contend for the counters.
        if (moreProducers != 0) {
            producers.addAndGet(moreProducers);
        }
        if (moreEarlierBatches != 0) {
            earlierBatches.addAndGet(moreEarlierBatches);
        }
    }

    synchronized void add(ProducerStates log) {
        logs.add(log);
        logsByTopic.computeIfAbsent(log.topicId(), _ -> new HashSet<>()).add(log);
        logCount = logs.size();
    }

    synchronized void remove(ProducerStates log) {
        logs.remove(log);
        logsByTopic.computeIfPresent(
                log.topicId(), (_, all) -> all.remove(log) && all.isEmpty() ? null : all);
        logCount = logs.size();
    }

    /**
     * Counts a new producer of a log, if there is room or idle producers can make some.
     *
     * @param reserved number of producers that were counted for the log and are not in it yet
     */
    synchronized boolean reserve(ProducerStates log, int reserved, long nowMs) {
        BooleanSupplier logIsFull = () -> log.size() + reserved >= maxOfOneLog();
        BooleanSupplier nodeIsFull = () -> hasItsShare(log, reserved);
        evictIdle(log, nowMs, () -> logIsFull.getAsBoolean() || nodeIsFull.getAsBoolean());
        if (logIsFull.getAsBoolean()) {
            return false;
        }
        evictIdleOfLargeLogs(nowMs, nodeIsFull);
        if (nodeIsFull.getAsBoolean()) {
            return false;
        }
        count(1, 0);
        return true;
    }

    private boolean hasItsShare(ProducerStates log, int reserved) {
        long share = SHARE_OF_FREE * (max - producers());
        return producers() >= share // saves the sum while there is much room
                && logsByTopic.getOrDefault(log.topicId(), Set.of()).stream()
                                        .mapToLong(ProducerStates::size)
                                        .sum()
                                + reserved
                        >= share;
    }

    /**
     * Forgets producers until the limit holds again, after a log got some without a reservation.
     */
    synchronized void enforce(ProducerStates grown, long nowMs) {
        evictions.addAndGet(grown.forgetOldest(grown.size() - maxOfOneLog()));
        evictIdleOfLargeLogs(nowMs, () -> producers() > max);
        for (int forgotten = 1; forgotten > 0 && producers() > max; ) {
            ProducerStates largest =
                    Collections.max(logs, Comparator.comparingInt(ProducerStates::size));
            forgotten = largest.forgetOldest(Math.min(producers() - max, 1 + largest.size() / 8));
            evictions.addAndGet(forgotten);
        }
    }

    /**
     * Spares each log an equal share of half the limit, so that a flood does not empty quiet logs.
     */
    private void evictIdleOfLargeLogs(long nowMs, BooleanSupplier needed) {
        int spared = spared();
        for (ProducerStates log : logs) {
            if (!needed.getAsBoolean()) {
                return;
            }
            evictIdle(log, nowMs, () -> log.size() > spared && needed.getAsBoolean());
        }
    }

    private int spared() {
        return max / 2 / Math.max(1, logCount);
    }

    private void evictIdle(ProducerStates log, long nowMs, BooleanSupplier needed) {
        while (needed.getAsBoolean() && log.forgetOneIfIdle(nowMs)) {
            evictions.incrementAndGet();
        }
    }

    // Use

    /**
     * Returns how near the fullest log or topic is to refusing a producer, which it does at 1.
     * Producers that would give way do not count.
     */
    public double producerUse(long nowMs) {
        long held = 0;
        int largest = 0;
        Map<TopicId, Integer> byTopic = new HashMap<>();
        for (ProducerStates log : logs()) {
            int busy = log.busyProducers(nowMs);
            largest = Math.max(largest, busy);
            int kept = Math.max(busy, Math.min(log.size(), spared()));
            byTopic.merge(log.topicId(), busy, Integer::sum);
            held += kept;
        }
        double ofTopic = byTopic.values().stream().max(Integer::compare).orElse(0);
        return Math.max((double) largest / maxOfOneLog(), (held + ofTopic / SHARE_OF_FREE) / max);
    }

    /** Returns a value that {@link #producerUse} does not exceed, without a look at any log. */
    public double producerUseAtMost() {
        double all = producers();
        return Math.max(all / maxOfOneLog(), (all + all / SHARE_OF_FREE) / max);
    }

    /** Returns how near the fullest log is to refusing a transaction, which it does at 1. */
    public double transactionUse() {
        double use =
                (double) charged(openTransactions.get(), abortedTransactions.get())
                        / maxTransactions();
        if (use == 0) {
            return 0;
        }
        for (ProducerStates log : logs()) {
            int open = log.transactions().openCount();
            long charged = charged(open, log.transactions().aborted().size());
            use = Math.max(use, (double) open / TransactionStates.MAX_OPEN);
            use = Math.max(use, (double) charged / maxOfOneLog());
        }
        return use;
    }

    private synchronized List<ProducerStates> logs() {
        return List.copyOf(logs);
    }

    // Transactions

    public boolean keepsAbortsOnDisk() {
        return abortsOnDisk;
    }

    void countTransactions(int moreOpen, int moreAborted) {
        openTransactions.addAndGet(moreOpen);
        abortedTransactions.addAndGet(moreAborted);
    }

    /** Returns how many of these transactions count towards a refusal. */
    long charged(long open, long aborted) {
        return keepsAbortsOnDisk() ? open : open + aborted;
    }

    /**
     * Returns whether a leader may open a transaction. Followers take theirs above the limit too.
     */
    boolean hasRoomForTransaction() {
        return charged(openTransactions.get(), abortedTransactions.get()) < maxTransactions();
    }

    /** Returns the number of aborted ranges above which a log moves some to disk. */
    int abortedAllowance() {
        return shareOf(
                maxTransactions() / 2,
                Math.min(2 * TransactionStates.BLOCK_RANGES, maxOfOneLog() / 2));
    }

    /** Returns the number of aborted ranges that may wait in memory behind an open transaction. */
    int maxAborted() {
        return shareOf(maxTransactions(), maxOfOneLog());
    }

    /** Returns {@code wanted}, or at most an equal share of half the budget once that is spent. */
    private int shareOf(long budget, int wanted) {
        return openTransactions.get() + abortedTransactions.get() < budget
                ? wanted
                : (int) Math.min(wanted, budget / 2 / Math.max(1, logCount));
    }

    private long maxTransactions() {
        return TRANSACTIONS * max;
    }
}
