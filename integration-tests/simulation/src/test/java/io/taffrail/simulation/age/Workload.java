// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Writers and readers of all topics, and the days that pass between their busy moments. */
final class Workload {
    private static final int ALL_RECORDS = 10_000;
    private static final int FIRST_BATCHES = 15;

    private final AgeCluster cluster;
    private final Random random;
    private final Map<ModelLog, PartitionWriter> writers = new LinkedHashMap<>();
    private final List<TableReader> readers = new ArrayList<>();
    private Duration deleteRetention = AgeTopic.DELETE_RETENTION;

    Workload(AgeCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
        for (AgeTopic topic : AgeTopic.values()) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                ModelLog model = new ModelLog(topic, partition);
                writers.put(model, new PartitionWriter(cluster, model));
            }
        }
    }

    List<ModelLog> logs() {
        return List.copyOf(writers.keySet());
    }

    List<ModelLog> logsOf(AgeTopic... topics) {
        return logs().stream().filter(log -> List.of(topics).contains(log.topic())).toList();
    }

    ModelLog anyOf(AgeTopic... topics) {
        return cluster.oneOf(logsOf(topics));
    }

    /** Returns the partitions of which readers build tables. */
    List<ModelLog> tables() {
        return logsOf(AgeTopic.TABLE, AgeTopic.LONE);
    }

    PartitionWriter writer(ModelLog log) {
        return writers.get(log);
    }

    void fill() {
        writers.values().forEach(writer -> writer.write(FIRST_BATCHES));
        awaitWrites();
    }

    /** Writes batches, and runs until they are acknowledged. */
    void write(ModelLog log, int batches) {
        writer(log).write(batches);
        awaitWrites();
    }

    /** Starts writes to about half of the partitions. */
    void startWrites() {
        for (PartitionWriter writer : writers.values()) {
            if (random.nextBoolean()) {
                writer.write(1 + random.nextInt(3));
            }
        }
    }

    void awaitWrites() {
        cluster.await(
                "all writes are acknowledged",
                () -> writers.values().stream().allMatch(PartitionWriter::isIdle));
    }

    Duration deleteRetention() {
        return deleteRetention;
    }

    void deleteRetentionChanges(Duration next) {
        deleteRetention = next;
        readers.forEach(reader -> reader.limitTo(next));
    }

    void busyDays(int count) {
        for (int i = 0; i < count; i++) {
            startWrites();
            quietDays(1);
        }
    }

    /**
     * Lets days of unequal length pass. Readers begin in the evening and continue in the morning.
     */
    void quietDays(int count) {
        for (int i = 0; i < count; i++) {
            awaitWrites();
            startReaders();
            pass(Duration.ofHours(4L + random.nextInt(40)));
            continueReaders();
        }
    }

    /** Lets time pass, and the brokers do what has become due. */
    void pass(Duration time) {
        leap(time);
        cluster.runUpkeep();
    }

    /** Lets time pass, and returns before any broker has noticed. */
    void leap(Duration time) {
        awaitWrites();
        writers.values().forEach(PartitionWriter::restart);
        cluster.leap(time);
    }

    void startReaders() {
        for (ModelLog log : tables()) {
            TableReader reader = new TableReader(cluster, log, deleteRetention);
            reader.read(1 + random.nextInt(120));
            readers.add(reader);
        }
    }

    void continueReaders() {
        cluster.findings()
                .reachedIf(readers.removeIf(TableReader::isTooSlow), Situation.READER_TOO_SLOW);
        readers.forEach(reader -> reader.read(random.nextInt(4) == 0 ? 20 : ALL_RECORDS));
        readers.removeIf(reader -> reader.isAtEnd() && random.nextInt(3) > 0);
    }

    /** Lets all readers, and a new one for each table, read to the end. */
    void finishReaders() {
        startReaders();
        cluster.expect(
                Violation.UNREADABLE,
                "all readers reach the end",
                () -> {
                    readers.forEach(reader -> reader.read(ALL_RECORDS));
                    return readers.stream().allMatch(TableReader::isAtEnd);
                });
    }
}
