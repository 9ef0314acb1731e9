// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Workloads of consumer groups. */
public final class Groups {
    private static final int SHARED_PARTITIONS = 100;
    private static final int GROUPS = 100;
    private static final int MEMBERS_PER_GROUP = 10;
    private static final Duration BETWEEN_COMMITS = Duration.ofMillis(200);
    private static final Duration BETWEEN_RECORDS = Duration.ofMillis(10);
    private static final Duration WARM_UP = Duration.ofSeconds(60);

    private final Bench bench;

    Groups(Bench bench) {
        this.bench = bench;
    }

    /** Runs a member until it is killed. The arguments are product, brokers, group and topic. */
    public static void main(String[] args) {
        Jvm.prepare();
        Client.Member member = Product.valueOf(args[0]).connect(args[1]).member(args[2], args[3]);
        while (true) {
            poll(member, System.out::println);
        }
    }

    private static void poll(Client.Member member, IntConsumer partitions) {
        if (member.poll((value, partition) -> partitions.accept(partition)) > 0) {
            member.commit(failure -> {});
        }
    }

    private static Map<Figure, Double> since(long startNanos) {
        return Map.of(Figure.TIME_MS, (System.nanoTime() - startNanos) / 1e6);
    }

    /** Starts a member. Returns the partitions of which it has got records so far. */
    private Set<Integer> startMember(Background threads, String group, String topic) {
        Set<Integer> read = ConcurrentHashMap.newKeySet();
        threads.run(() -> {
            try (Client.Member member = bench.client().member(group, topic)) {
                while (threads.goesOn()) {
                    poll(member, read::add);
                }
            }
        });
        return read;
    }

    /** Creates a topic in which each partition gets a record at an interval. */
    private String busyTopic(Background threads, int partitions, Duration interval)
            throws Exception {
        Load load = Load.SMALL_BATCHES.withPartitions(partitions);
        String topic = bench.topic(load);
        Client.Writer writer = bench.writer(topic, load);
        threads.run(() -> {
            try (writer) {
                while (threads.goesOn()) {
                    IntStream.range(0, partitions)
                            .forEach(each -> writer.send(each, new byte[1], null));
                    Background.sleepUntil(System.nanoTime() + interval.toNanos());
                }
            }
        });
        return topic;
    }

    Trial firstRecord() throws Exception {
        String topic = bench.topic(Load.PROMPT);
        bench.writer(topic, Load.PROMPT).close();
        return length -> timeToRead(bench.name(), topic, 1);
    }

    /** Measures the time from the creation of a member until it reads so many partitions. */
    private Map<Figure, Double> timeToRead(String group, String topic, int partitions)
            throws Exception {
        try (Background threads = new Background()) {
            long startNanos = System.nanoTime();
            Set<Integer> read = startMember(threads, group, topic);
            Bench.await("a new member reads", () -> read.size() >= partitions);
            return since(startNanos);
        }
    }

    Map<Figure, Double> memberJoins() throws Exception {
        try (Background threads = new Background()) {
            String topic = busyTopic(threads, SHARED_PARTITIONS, BETWEEN_RECORDS.multipliedBy(10));
            Set<Integer> read = startMember(threads, topic, topic);
            Bench.await("one member reads all", () -> read.size() == SHARED_PARTITIONS);
            TimeUnit.SECONDS.sleep(1); // so that the group is at rest
            return timeToRead(topic, topic, SHARED_PARTITIONS / 2);
        } finally {
            bench.deleteTopics();
        }
    }

    /**
     * Measures the longest time in which a member gets no record while another one joins, and the
     * time until that one reads its half.
     */
    Map<Figure, Double> othersPause() throws Exception {
        try (Background threads = new Background()) {
            String topic = busyTopic(threads, SHARED_PARTITIONS, BETWEEN_RECORDS.multipliedBy(2));
            Pauses reads = new Pauses();
            Set<Integer> ofFirst = startAssigned(threads, topic, reads);
            Bench.await("one member reads all", () -> ofFirst.size() == SHARED_PARTITIONS);
            TimeUnit.SECONDS.sleep(1);
            reads.forget();
            long startNanos = System.nanoTime();
            Set<Integer> ofSecond = startAssigned(threads, topic, new Pauses());
            Bench.await(
                    "the new member reads its half",
                    () -> ofSecond.size() >= SHARED_PARTITIONS / 2);
            return Map.of(
                    Figure.TIME_MS,
                    (System.nanoTime() - startNanos) / 1e6,
                    Figure.READ_PAUSE_MS,
                    reads.longestMs());
        } finally {
            bench.deleteTopics();
        }
    }

    private Set<Integer> startAssigned(Background threads, String topic, Pauses reads) {
        Set<Integer> read = ConcurrentHashMap.newKeySet();
        threads.run(() -> {
            try (Client.Member member = bench.client().assignedMember(topic, topic)) {
                while (threads.goesOn()) {
                    if (member.poll((value, partition) -> read.add(partition)) > 0) {
                        reads.ended(null);
                    }
                }
            }
        });
        return read;
    }

    Map<Figure, Double> memberKilled() throws Exception {
        try (Background threads = new Background()) {
            String topic = busyTopic(threads, 2, BETWEEN_RECORDS);
            Set<Integer> read = startMember(threads, topic, topic);
            Bench.await("one member reads all", () -> read.size() == 2);
            return killAMember(topic, read);
        }
    }

    private Map<Figure, Double> killAMember(String topic, Set<Integer> readByOther)
            throws Exception {
        Process victim =
                Jvm.start(Groups.class, List.of(bench.product(), bench.bootstrap(), topic, topic));
        int partition = Integer.parseInt(victim.inputReader().readLine());
        readByOther.clear();
        long startNanos = System.nanoTime();
        victim.destroyForcibly();
        Bench.await("the other member takes over", () -> readByOther.contains(partition));
        return since(startNanos);
    }

    /**
     * Kills the coordinator of a group whose partition another broker leads. The node stays down.
     */
    Map<Figure, Double> coordinatorKilled() throws Exception {
        try (Background threads = new Background()) {
            String topic = bench.topic(Load.BULK);
            try (Client.Writer writer = bench.writer(topic, Load.BULK)) {
                IntStream.range(0, 5_000 * Client.POLL_RECORDS)
                        .forEach(i -> writer.send(0, new byte[20], null));
            }
            String group = groupAwayFromFirstNode(topic);
            Pauses reads = new Pauses();
            Pauses commits = new Pauses();
            threads.run(() -> readSlowly(threads, group, topic, reads, commits));
            commits.awaitMore();
            reads.forget();
            commits.forget();
            bench.kill(bench.client().coordinator(group));
            commits.awaitMore();
            return Map.of(
                    Figure.TIME_MS, commits.longestMs(), Figure.READ_PAUSE_MS, reads.longestMs());
        }
    }

    private String groupAwayFromFirstNode(String topic) throws Exception {
        while (true) {
            String group = bench.name();
            timeToRead(group, topic, 1);
            if (bench.client().coordinator(group) != 0) {
                return group;
            }
        }
    }

    private void readSlowly(
            Background threads, String group, String topic, Pauses reads, Pauses commits) {
        try (Client.Member member = bench.client().member(group, topic)) {
            while (threads.goesOn()) {
                if (member.poll((value, partition) -> {}) > 0) {
                    reads.ended(null);
                    member.commit(commits::ended);
                }
                Background.sleepUntil(System.nanoTime() + BETWEEN_RECORDS.toNanos());
            }
        }
    }

    /** Times between operations that succeed. Thread-safe. */
    private static final class Pauses {
        private final AtomicLong count = new AtomicLong();
        private long lastNanos;
        private long longestNanos;

        synchronized void ended(Throwable failure) {
            if (failure == null) {
                longestNanos = Math.max(longestNanos, System.nanoTime() - lastNanos);
                lastNanos = System.nanoTime();
                count.incrementAndGet();
            }
        }

        void awaitMore() throws Exception {
            long enough = count.get() + 100;
            Bench.await("commits succeed", () -> count.get() >= enough);
        }

        synchronized void forget() {
            longestNanos = 0;
        }

        synchronized double longestMs() {
            return longestNanos / 1e6;
        }
    }

    /** Lets 1,000 members commit five times per second, each on its own thread. */
    Map<Figure, Double> commits() throws Exception {
        String topic = bench.topic(Load.PROMPT.withPartitions(MEMBERS_PER_GROUP));
        bench.writer(topic, Load.PROMPT).close();
        timeToRead(bench.name(), topic, 1); // creates the internal topic
        Latencies latencies = new Latencies();
        try (Background threads = new Background()) {
            for (int i = 0; i < GROUPS * MEMBERS_PER_GROUP; i++) {
                Client.Committer member =
                        bench.client().committer(topic + "-" + i / MEMBERS_PER_GROUP, topic);
                threads.run(() -> commitSteadily(threads, member, latencies));
            }
            TimeUnit.SECONDS.sleep(WARM_UP.toSeconds());
            return commitsOfARound(latencies);
        }
    }

    private static void commitSteadily(
            Background threads, Client.Committer member, Latencies latencies) {
        long intervalNanos = BETWEEN_COMMITS.toNanos();
        long phaseNanos = ThreadLocalRandom.current().nextLong(intervalNanos);
        try (member) {
            while (threads.goesOn()) {
                long nowNanos = System.nanoTime();
                long dueNanos = nowNanos + Math.floorMod(phaseNanos - nowNanos, intervalNanos);
                Background.sleepUntil(dueNanos);
                if (member.commit()) {
                    latencies.ended(dueNanos);
                }
            }
        }
    }

    private Map<Figure, Double> commitsOfARound(Latencies latencies) throws InterruptedException {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        Usage before = bench.usage();
        latencies.takeAcknowledgements(figures);
        TimeUnit.SECONDS.sleep(10);
        long commits = latencies.takeAcknowledgements(figures);
        Usage used = bench.usage().minus(before);
        figures.put(Figure.COMMITS_PER_S, commits / used.elapsed());
        figures.put(Figure.CORE_PERCENT, 100 * used.brokers() / used.elapsed());
        return figures;
    }
}
