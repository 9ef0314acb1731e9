// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Workers that move money in transactions, while they and the brokers are killed and paused. For
 * one thread.
 */
public final class MoneyTransfers implements AutoCloseable {
    private static final int WORKERS = 2;
    private static final Duration POLL = Duration.ofMillis(50);

    public enum Harm {
        KILL_WORKER,
        KILL_COORDINATOR,
        KILL_LEADER,
        PAUSE_WORKER,
        PAUSE_COORDINATOR,
        PAUSE_LEADER
    }

    private final ClusterProcesses cluster;
    private final TaffrailClient client;
    private final Path folder;
    private final List<Process> workers = new ArrayList<>();
    private final ScheduledExecutorService feeder = Executors.newSingleThreadScheduledExecutor();
    private final List<CompletableFuture<RecordMetadata>> transfers = new CopyOnWriteArrayList<>();
    private final Ledger ledger = new Ledger();
    private int endedPartitions;
    private Consumer reader;

    public MoneyTransfers(ClusterProcesses cluster, TaffrailClient client, Path folder) {
        this.cluster = cluster;
        this.client = client;
        this.folder = folder;
    }

    private void start() throws IOException {
        reader = client.newConsumer();
        for (String topic : List.of(MoneyWorker.TRANSFERS, MoneyWorker.POSTINGS)) {
            TaffrailClient.await(
                    client.admin()
                            .createTopic(
                                    NewTopic.named(topic)
                                            .withPartitionCount(3)
                                            .withReplicationFactor(3)));
        }
        for (int partition = 0; partition < 3; partition++) {
            reader.assign(PartitionRef.of(MoneyWorker.POSTINGS, partition), StartFrom.earliest());
        }
        for (int i = 0; i < WORKERS; i++) {
            workers.add(startWorker());
        }
    }

    @Override
    public void close() {
        feeder.shutdownNow();
        workers.forEach(worker -> worker.destroyForcibly().onExit().join());
    }

    private Process startWorker() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        MoneyWorker.class.getName(),
                        cluster.bootstrap())
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(folder.resolve("workers.log").toFile()))
                .start();
    }

    /** Inflicts one harm after the other, and checks that every transfer is posted once. */
    public void run(List<Harm> harms) throws Exception {
        start();
        Producer producer = client.newProducer();
        var _ =
                feeder.scheduleWithFixedDelay(
                        () -> {
                            String id = String.valueOf(transfers.size());
                            transfers.add(
                                    producer.send(
                                            ProducerRecord.of(MoneyWorker.TRANSFERS, id, id)));
                        },
                        0,
                        20,
                        TimeUnit.MILLISECONDS);
        awaitAllSoFar();
        for (int i = 0; i < harms.size(); i++) {
            inflict(harms.get(i), i / Harm.values().length);
            awaitAllSoFar();
        }
        feeder.shutdown();
        requireInTime(feeder.awaitTermination(1, TimeUnit.MINUTES), "the threads end");
        transfers.forEach(TaffrailClient::await);
        awaitAllSoFar();
        awaitEndOfAllLogs();

        ledger.requireExactly(transfers.size());
        System.out.printf(
                "%d faults, %d transfers, %d failed rounds of workers%n",
                harms.size(),
                transfers.size(),
                Files.readAllLines(folder.resolve("workers.log")).stream()
                        .filter(line -> line.contains("aborted") || line.startsWith("cannot"))
                        .count());
    }

    private void inflict(Harm harm, int round) throws Exception {
        int worker = round % WORKERS;
        switch (harm) {
            case KILL_WORKER -> {
                workers.get(worker).destroyForcibly().waitFor();
                workers.set(worker, startWorker());
            }
            case PAUSE_WORKER -> {
                signal("STOP", workers.get(worker));
                awaitAllSoFar(); // from the other worker
                signal("CONT", workers.get(worker));
            }
            case KILL_COORDINATOR -> kill(coordinator());
            case PAUSE_COORDINATOR -> pause(coordinator());
            case KILL_LEADER -> kill(leader(MoneyWorker.POSTINGS, round % 3));
            case PAUSE_LEADER -> pause(leader(MoneyWorker.POSTINGS, round % 3));
        }
    }

    private static void signal(String name, Process process) throws Exception {
        assertThat(
                        new ProcessBuilder("kill", "-" + name, String.valueOf(process.pid()))
                                .start()
                                .waitFor())
                .isZero();
    }

    private void kill(ClusterNode node) throws Exception {
        node.kill();
        awaitAllSoFar();
        node.start();
    }

    private void pause(ClusterNode node) throws Exception {
        node.pause();
        awaitAllSoFar();
        node.resume();
    }

    private ClusterNode coordinator() throws Exception {
        return leader(TopicEntry.GROUPS, GroupTopic.partitionOf(MoneyWorker.GROUP));
    }

    /** Returns a leader once all replicas are in sync, so that the cluster can do without it. */
    private ClusterNode leader(String topic, int partition) throws Exception {
        Deadline.await(
                "all replicas are in sync",
                () ->
                        Stream.of(MoneyWorker.TRANSFERS, MoneyWorker.POSTINGS, TopicEntry.GROUPS)
                                .flatMap(name -> partitions(name).stream())
                                .allMatch(each -> each.isr().size() == 3));
        return cluster.node(partitions(topic).get(partition).leaderId().orElseThrow());
    }

    private List<PartitionDescription> partitions(String topic) {
        return TaffrailClient.await(client.admin().describeTopic(topic)).partitions();
    }

    /**
     * Reads until the transfers that were sent by now, and a few more, have both their postings.
     */
    private void awaitAllSoFar() throws Exception {
        int count = transfers.size() + (feeder.isShutdown() ? 0 : 20);
        Deadline.require(
                "the postings of " + count + " transfers",
                () -> {
                    read();
                    return ledger.hasAll(count);
                });
    }

    private void read() {
        for (List<ConsumerRecord> records = reader.poll(POLL);
                !records.isEmpty();
                records = reader.poll(Duration.ZERO)) {
            records.forEach(this::check);
        }
    }

    private void check(ConsumerRecord record) {
        String value = new String(record.value(), StandardCharsets.UTF_8);
        if (value.equals("end")) {
            endedPartitions++;
        } else {
            ledger.add(
                    value,
                    StandardCharsets.UTF_8.decode(record.headers().get(0).value()).toString());
        }
    }

    /** Reads a last record of each partition, which an open transaction would hold back. */
    private void awaitEndOfAllLogs() throws Exception {
        try (Producer producer = client.newProducer()) {
            for (int partition = 0; partition < 3; partition++) {
                TaffrailClient.await(
                        producer.send(
                                ProducerRecord.of(MoneyWorker.POSTINGS, "end")
                                        .withPartition(partition)));
            }
        }
        Deadline.require(
                "no transaction is open",
                () -> {
                    read();
                    return endedPartitions == 3;
                });
    }
}
