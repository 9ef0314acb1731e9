// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static io.taffrail.benchmark.compare.PerfEvent.SYSTEM_CALLS;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Rounds of one workload on nodes that stay up. Each method that the other side waits for returns
 * only when this side has no work left. One thread calls this class.
 */
final class WarmRounds {
    /** Share of the used processor time below which the JIT compilers count as finished. */
    private static final double WARM_JIT_PERCENT = 7;

    /** Priority of the compilers during the warm-up. Otherwise the load leaves them little time. */
    static final int WARMING_NICE = -8;

    /**
     * Priority after that. They compile rarely used methods for minutes, and get only idle time.
     */
    static final int MEASURING_NICE = 19;

    /** Factor by which a round may need more page cache than the one before. */
    private static final double TOUCH_MARGIN = 1.5;

    /** Share of the machine's memory after which a side gets new topics. */
    private static final double PAGE_CACHE_SHARE = 0.25;

    private static final int QUIET_STEP_MS = 100;

    /**
     * Time that processors and disk may each work in a quiet step. Linux counts in ticks of 10 ms.
     */
    private static final int QUIET_WORK_MS = 25;

    /** Further processor time in a quiet step for each node after the first. */
    private static final int IDLE_NODE_MS = 10;

    private static final int COUNTED_LENGTHS = 5;

    /** Quiet steps after which a deletion, which runs in the background, counts as finished. */
    private static final int DELETION_STEPS = 7;

    /** Factor that limits the wait for quiet steps, because some nodes are never quiet. */
    private static final int MOST_TRIES = 25;

    private final Bench bench;
    private final Workload workload;
    private final Duration length;
    private final PageCache pageCache;
    private Threads brokerCompilers;
    private Threads clientCompilers;
    private Trial trial;
    private double lastRoundMb;
    private double storedMb;

    WarmRounds(Bench bench, Workload workload, Duration length) {
        this.bench = bench;
        this.workload = workload;
        this.length = length;
        this.pageCache = new PageCache(bench.folder().resolve("touched"));
    }

    void open() throws Exception {
        trial = workload.setup().open(bench);
        storedMb = 0;
        brokerCompilers = Threads.of(bench.servers()).compilers();
        clientCompilers = Threads.of(List.of(ProcessHandle.current())).compilers();
    }

    /** Runs rounds until the compilers were nearly idle in two in a row, or the time is over. */
    void warmUp(Duration limit) throws Exception {
        long endNanos = System.nanoTime() + limit.toNanos();
        boolean mayRenice = reniceCompilers(WARMING_NICE);
        int warmRounds = 0;
        while (warmRounds < 2 && System.nanoTime() - endNanos < 0) {
            renewIfFull();
            warmRounds = run().get(Figure.JIT_PERCENT) < WARM_JIT_PERCENT ? warmRounds + 1 : 0;
            TimeUnit.MILLISECONDS.sleep(
                    QUIET_STEP_MS); // the first rests make compiled code invalid
        }
        if (mayRenice) {
            reniceCompilers(MEASURING_NICE);
        }
        settle(1);
    }

    /** Runs a round. Its costs include the work that it leaves behind, but not the compilers. */
    Map<Figure, Double> measure() throws Exception {
        renewIfFull();
        pageCache.touch(lastRoundMb * TOUCH_MARGIN);
        DiskWrites writesBefore = DiskWrites.to(bench.folder());
        Usage before = withoutJit();
        Map<Figure, Double> figures;
        try (Background threads = new Background()) {
            threads.run(() -> pageCache.release(length));
            figures = run();
        }
        settle(1);
        Usage used = withoutJit().minus(before);
        DiskWrites writes = DiskWrites.to(bench.folder()).minus(writesBefore);
        if (figures.containsKey(Figure.MEGABYTES)) {
            double megabytes = figures.get(Figure.MEGABYTES);
            double writesPerMb = writes.operations() / megabytes / bench.nodeCount();
            figures.put(Figure.BROKER_CPU, 1_000 * used.brokers() / megabytes);
            figures.put(Figure.CLIENT_CPU, 1_000 * used.client() / megabytes);
            figures.put(Figure.DISK_WRITES_PER_MB, writesPerMb);
            figures.put(Figure.DISK_WRITES, writesPerMb * figures.get(Figure.MB_PER_S));
            figures.put(Figure.DISK_BYTES, writes.bytes() / 1e6 / megabytes / bench.nodeCount());
            figures.put(Figure.RSS_MB, bench.rssMb());
        }
        return figures;
    }

    /** Runs a round for the {@link Counts}, if the workload moves records. */
    Map<Figure, Double> count() throws Exception {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        if (storedMb == 0) {
            return figures;
        }
        double forwardedBefore = bench.forwardedBytes().orElse(0);
        Counts brokerCounts = new Counts(bench.servers());
        Counts clientCounts = new Counts(List.of(ProcessHandle.current()));
        brokerCounts.start();
        long startNanos = System.nanoTime();
        clientCounts.start();
        Map<Figure, Double> round = roundsToCount();
        Counts.Result client = clientCounts.stop();
        long nanos = System.nanoTime() - startNanos;
        Counts.Result brokers = brokerCounts.stop();
        brokers.of(SYSTEM_CALLS).ifPresent(calls -> figures.put(Figure.BROKER_CALLS, calls));
        client.of(SYSTEM_CALLS).ifPresent(calls -> figures.put(Figure.CLIENT_CALLS, calls));
        figures.put(Figure.BROKER_WAKE_UPS, (double) brokers.wakeUps());
        figures.put(Figure.CLIENT_WAKE_UPS, (double) client.wakeUps());
        figures.put(Figure.BROKER_ALLOCATED, brokers.allocatedBytes() / 1e6);
        figures.put(Figure.CLIENT_ALLOCATED, client.allocatedBytes() / 1e6);
        bench.forwardedBytes()
                .ifPresent(bytes -> figures.put(Figure.FORWARDED, (bytes - forwardedBefore) / 1e6));
        figures.replaceAll((figure, total) -> total / round.get(Figure.MEGABYTES));
        settle(1);
        if (round.containsKey(Figure.RECORDS)) {
            figures.putAll(perRecord(brokers.minus(countIdle(nanos)), round.get(Figure.RECORDS)));
        }
        return figures;
    }

    /**
     * Runs rounds until the start of the counters no longer matters. Returns what they have moved.
     */
    private Map<Figure, Double> roundsToCount() throws Exception {
        Map<Figure, Double> moved = new EnumMap<>(Figure.class);
        long endNanos = System.nanoTime() + COUNTED_LENGTHS * length.toNanos();
        do {
            Map<Figure, Double> round = new EnumMap<>(trial.round(length));
            round.keySet().retainAll(Set.of(Figure.MEGABYTES, Figure.RECORDS));
            round.forEach((figure, value) -> moved.merge(figure, value, Double::sum));
        } while (System.nanoTime() - endNanos < 0);
        return moved;
    }

    private Counts.Result countIdle(long nanos) throws Exception {
        Counts idle = new Counts(bench.servers());
        idle.start();
        TimeUnit.NANOSECONDS.sleep(nanos);
        return idle.stop();
    }

    private Map<Figure, Double> perRecord(Counts.Result brokers, double records) {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        brokers.events().forEach((event, sum) -> figures.put(event.perRecord, sum));
        figures.put(Figure.RECORD_WAKE_UPS, (double) brokers.wakeUps());
        figures.put(Figure.RECORD_ALLOCATED, brokers.allocatedBytes() / 1e3 / bench.nodeCount());
        figures.replaceAll((figure, total) -> total / records);
        return figures;
    }

    void close() throws Exception {
        trial.close();
        bench.deleteTopics();
        settle(DELETION_STEPS);
    }

    private void renewIfFull() throws Exception {
        if (storedMb > PAGE_CACHE_SHARE * PageCache.machineMb()) {
            close();
            open();
            run(); // new clients allocate their buffers
            settle(1);
        }
    }

    private Map<Figure, Double> run() throws Exception {
        Usage workBefore = withoutJit();
        Usage before = bench.usage();
        Map<Figure, Double> figures = new EnumMap<>(trial.round(length));
        Usage used = bench.usage().minus(before);
        Usage work = withoutJit().minus(workBefore);
        figures.put(
                Figure.JIT_PERCENT,
                used.cpu() == 0 ? 0 : 100 * (used.cpu() - work.cpu()) / used.cpu());
        lastRoundMb = figures.getOrDefault(Figure.MEGABYTES, 0.0) * bench.nodeCount();
        storedMb += lastRoundMb;
        return figures;
    }

    private Usage withoutJit() {
        return bench.usage()
                .minus(new Usage(0, brokerCompilers.cpuSeconds(), clientCompilers.cpuSeconds()));
    }

    private boolean reniceCompilers(int nice) throws IOException, InterruptedException {
        return brokerCompilers.renice(nice) && clientCompilers.renice(nice);
    }

    /** Writes dirty pages back, and waits until processes and disk are quiet for some steps. */
    private void settle(int steps) throws Exception {
        DiskWrites.sync(bench.folder());
        int quiet = 0;
        for (int i = 0; i < steps * MOST_TRIES && quiet < steps; i++) {
            Usage before = bench.usage();
            DiskWrites diskBefore = DiskWrites.to(bench.folder());
            TimeUnit.MILLISECONDS.sleep(QUIET_STEP_MS);
            Usage used = bench.usage().minus(before);
            long diskMs = DiskWrites.to(bench.folder()).minus(diskBefore).busyMs();
            double cpuMs = 1_000 * used.cpu() - IDLE_NODE_MS * (bench.nodeCount() - 1);
            quiet = cpuMs < QUIET_WORK_MS && diskMs < QUIET_WORK_MS ? quiet + 1 : 0;
        }
    }
}
