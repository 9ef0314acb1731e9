// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Measurement that both products undergo, in this order. */
enum Workload {
    START(Suite.ONE, "start to first acknowledgement"),
    FIRST_MINUTE(Suite.ONE, "produce, first minute"),
    PRODUCE(Suite.ONE, "produce"),
    PRODUCE_FSYNC(Suite.ONE, "produce, fsync"),
    PRODUCE_16K(Suite.ONE, "produce, 16 KB batches"),
    PRODUCE_16K_FSYNC(Suite.ONE, "produce, 16 KB batches, fsync"),
    PRODUCE_100B(Suite.ONE, "produce, 100-byte records"),
    PRODUCE_ZSTD(Suite.ONE, "produce, zstd"),
    CONSUME(Suite.ONE, "consume"),
    CONSUME_100B(Suite.ONE, "consume, 100-byte records"),
    CONSUME_16_READERS(Suite.ONE, "consume, 16 readers"),
    TAIL(Suite.ONE, "tail at 5 MB/s, fsync"),
    CATCH_UP(Suite.ONE, "the same beside a reader that catches up"),
    LATENCY(Suite.ONE, "tail at 1,000 records/s, fsync"),
    PRODUCE_1000_PARTITIONS(Suite.ONE, "produce, 1,000 partitions"),
    RF3_COLD(Suite.THREE, "RF 3, produce, first 30 s"),
    RF3_16K(Suite.THREE, "RF 3, produce, 16 KB batches"),
    RF3_16K_FSYNC(Suite.THREE, "RF 3, produce, 16 KB batches, fsync"),
    RF3(Suite.THREE, "RF 3, produce"),
    RF3_FSYNC(Suite.THREE, "RF 3, produce, fsync"),
    RF3_LATENCY(Suite.THREE, "RF 3, tail at 1,000 records/s, fsync"),
    KEYED_100(Suite.KEYED, "100 partitions, top rate"),
    KEYED_100_STEADY(Suite.KEYED, "100 partitions at 5 MB/s"),
    KEYED_1000(Suite.KEYED, "1,000 partitions, top rate"),
    RF3_KEYED_100(Suite.KEYED_THREE, "RF 3, 100 partitions, top rate"),
    RF3_KEYED_100_STEADY(Suite.KEYED_THREE, "RF 3, 100 partitions at 5 MB/s"),
    RF3_KEYED_1000(Suite.KEYED_THREE, "RF 3, 1,000 partitions, top rate"),
    SLOW_KEYED_100(Suite.SLOW, "slow fsync, 100 partitions, top rate"),
    SLOW_KEYED_100_STEADY(Suite.SLOW, "slow fsync, 100 partitions at 5 MB/s"),
    SLOW_KEYED_1000(Suite.SLOW, "slow fsync, 1,000 partitions, top rate"),
    RF3_SLOW_KEYED_100(Suite.SLOW_THREE, "RF 3, slow fsync, 100 partitions, top rate"),
    RF3_SLOW_KEYED_100_STEADY(Suite.SLOW_THREE, "RF 3, slow fsync, 100 partitions at 5 MB/s"),
    RF3_SLOW_KEYED_1000(Suite.SLOW_THREE, "RF 3, slow fsync, 1,000 partitions, top rate"),
    KEYED_100_SUSTAINED(Suite.SUSTAINED, "100 partitions, top rate beyond the page cache"),
    IDLE(Suite.REST, "idle"),
    IDLE_10000(Suite.REST, "idle, 10,000 partitions"),
    GROUP_COMMITS(Suite.GROUPS, "1,000 members in 100 groups commit"),
    GROUP_START(Suite.GROUPS, "first record of a new group"),
    MEMBER_JOINS(Suite.GROUPS, "a new member reads its half of 100 partitions"),
    MEMBER_KILLED(Suite.GROUPS, "member killed: another reads its partition"),
    COORDINATOR_KILLED(Suite.GROUPS, "coordinator killed: longest pause in commits"),
    SMALL_TRANSACTIONS(Suite.TRANSACTIONS, "RF 3, transactions of 3 partitions and a position"),
    LARGE_TRANSACTIONS(Suite.TRANSACTIONS, "RF 3, a commit every 100 ms"),
    WRITER_KILLED(Suite.TRANSACTIONS, "RF 3, writer killed: readers wait");

    /** Workloads that share one cluster and one client process. */
    enum Suite {
        ONE(1),
        THREE(3),
        KEYED(1),
        KEYED_THREE(3),
        SLOW(1, true),
        SLOW_THREE(3, true),
        SUSTAINED(1),
        REST(1),
        GROUPS(3),
        TRANSACTIONS(3);

        final int nodes;

        /** True if {@link SlowDiskNode} adds a delay to each fsync of Taffrail's logs. */
        final boolean slowDisk;

        Suite(int nodes) {
            this(nodes, false);
        }

        Suite(int nodes, boolean slowDisk) {
            this.slowDisk = slowDisk;
            this.nodes = nodes;
        }
    }

    final Suite suite;
    final String title;

    Workload(Suite suite, String title) {
        this.suite = suite;
        this.title = title;
    }

    /**
     * Returns the workload that a product runs for this one. Kafka never forces records to disk.
     */
    Workload runBy(Product product) {
        return product == Product.KAFKA ? valueOf(name().replace("_FSYNC", "")) : this;
    }

    Map<Figure, Double> run(Bench bench) throws Exception {
        return switch (this) {
            case START -> Map.of(Figure.TIME_MS, bench.startMs());
            case FIRST_MINUTE -> new Throughput(bench, Load.BULK).produceFor(Duration.ofMinutes(1));
            case RF3_COLD -> new Throughput(bench, Load.BULK).produceFor(Duration.ofSeconds(30));
            case PRODUCE, RF3 -> new Throughput(bench, Load.BULK).produce();
            case PRODUCE_FSYNC, RF3_FSYNC -> new Throughput(bench, Load.BULK.withFsync()).produce();
            case PRODUCE_16K, RF3_16K -> new Throughput(bench, Load.SMALL_BATCHES).produce();
            case PRODUCE_16K_FSYNC, RF3_16K_FSYNC ->
                    new Throughput(bench, Load.SMALL_BATCHES.withFsync()).produce();
            case PRODUCE_100B -> new Throughput(bench, Load.SMALL_RECORDS).produceWarm();
            case PRODUCE_ZSTD -> new Throughput(bench, Load.COMPRESSED).produce();
            case CONSUME -> new Throughput(bench, Load.BULK).consume(1);
            case CONSUME_100B -> new Throughput(bench, Load.SMALL_RECORDS).consume(1);
            case CONSUME_16_READERS -> new Throughput(bench, Load.BULK).consume(16);
            case TAIL -> new Tail(bench).measure(5_000);
            case CATCH_UP -> new Tail(bench).besideCatchingUp(5_000);
            case LATENCY, RF3_LATENCY -> new Tail(bench).measure(1_000);
            case PRODUCE_1000_PARTITIONS ->
                    new Throughput(bench, Load.SMALL_BATCHES.withPartitions(1_000)).produce();
            case KEYED_100_SUSTAINED -> new Keyed(bench, Load.KEYED).sustained();
            case KEYED_100, RF3_KEYED_100, SLOW_KEYED_100, RF3_SLOW_KEYED_100 ->
                    new Keyed(bench, Load.KEYED).topRate();
            case KEYED_100_STEADY,
                    RF3_KEYED_100_STEADY,
                    SLOW_KEYED_100_STEADY,
                    RF3_SLOW_KEYED_100_STEADY ->
                    new Keyed(bench, Load.KEYED).steady(5_000);
            case KEYED_1000, RF3_KEYED_1000, SLOW_KEYED_1000, RF3_SLOW_KEYED_1000 ->
                    new Keyed(bench, Load.KEYED.withPartitions(1_000)).topRate();
            case IDLE -> idle(bench, 1);
            case IDLE_10000 -> idle(bench, 1_000);
            case GROUP_COMMITS -> new Groups(bench).commits();
            case GROUP_START -> new Groups(bench).firstRecord();
            case MEMBER_JOINS -> new Groups(bench).memberJoins();
            case MEMBER_KILLED -> new Groups(bench).memberKilled();
            case COORDINATOR_KILLED -> new Groups(bench).coordinatorKilled();
            case SMALL_TRANSACTIONS -> new Transactions(bench).small();
            case LARGE_TRANSACTIONS -> new Transactions(bench).large();
            case WRITER_KILLED -> new Transactions(bench).writerKilled();
        };
    }

    /** Measures a node with ten more topics, each with a record in every partition. */
    private static Map<Figure, Double> idle(Bench bench, int partitions) throws Exception {
        Load load = Load.SMALL_BATCHES.withPartitions(partitions);
        for (int i = 0; i < 10; i++) {
            bench.writer(bench.topic(load), load).close();
        }
        return Rounds.steady(
                Figure.CORE_PERCENT,
                () -> {
                    Usage before = bench.usage();
                    TimeUnit.SECONDS.sleep(5);
                    Usage used = bench.usage().minus(before);
                    return Map.of(
                            Figure.CORE_PERCENT,
                            100 * used.brokers() / used.elapsed(),
                            Figure.RSS_MB,
                            bench.rssMb());
                });
    }
}
