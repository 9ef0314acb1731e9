// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.CreateTopicResponse;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Writers of a cluster, the two topics of their transactions, and their readers. One topic is
 * compacted. The positions of the writers' group are in the topic of the other clients.
 */
public final class SimTransactions implements SimWorkload {
    public static final String LEDGER = "ledger";
    static final String BALANCES = "balances"; // compacted; the key is the writer
    static final List<Output> OUTPUTS =
            List.of(new Output(LEDGER, 0), new Output(LEDGER, 1), new Output(BALANCES, 0));
    private static final Duration AGAIN = Duration.ofMillis(500);

    private final SimCluster cluster;
    private final TransactionOutcomes outcomes;
    private final List<SimWriter> writers = new ArrayList<>();
    private final List<SimCommittedReader> readers = new ArrayList<>();
    private int topicsMade;

    /** Partition to which each transaction writes. */
    record Output(String topic, int partition) {
        boolean isCompacted() {
            return topic.equals(BALANCES);
        }
    }

    public SimTransactions(SimCluster cluster) {
        this.cluster = cluster;
        this.outcomes = new TransactionOutcomes(cluster.world());
    }

    @Override
    public void createTopics() {
        create(topic(LEDGER, 2).putAllConfigs(cluster.options().tierConfigs()).build());
        create(
                topic(BALANCES, 1)
                        .putConfigs("cleanup.policy", "compact")
                        .putConfigs("delete.retention.ms", "0")
                        .build());
    }

    private CreateTopicRequest.Builder topic(String name, int partitions) {
        SimOptions options = cluster.options();
        return CreateTopicRequest.newBuilder()
                .setTopic(name)
                .setPartitionCount(partitions)
                .setReplicationFactor(options.replicationFactor())
                .putConfigs("min.insync.replicas", "" + options.minIsr())
                .putConfigs("flush", options.flush())
                .putConfigs("segment.bytes", "2048");
    }

    private void create(CreateTopicRequest request) {
        cluster.admin()
                .<CreateTopicResponse>ask(
                        "topic " + request.getTopic(),
                        stub -> stub.createTopic(request),
                        answer -> topicsMade++,
                        failure -> cluster.world().scheduler().after(AGAIN, () -> create(request)));
    }

    @Override
    public boolean hasTopics() {
        return topicsMade == 2;
    }

    @Override
    public void start() {
        for (String name : List.of("", "importer", "importer")) {
            SimWriter writer = new SimWriter(cluster, outcomes, name);
            writers.add(writer);
            writer.start();
        }
        readFromTheStart();
    }

    private void readFromTheStart() {
        readers.forEach(SimCommittedReader::stop);
        readers.clear();
        OUTPUTS.forEach(output -> readers.add(new SimCommittedReader(cluster, outcomes, output)));
        readers.forEach(SimCommittedReader::start);
    }

    @Override
    public void stop() {
        writers.forEach(SimWriter::stop);
    }

    @Override
    public boolean compacts(PartitionEntry entry) {
        String topic = cluster.image().topic(entry.topicId()).orElseThrow().topic().name();
        return topic.equals(BALANCES) || topic.equals("__groups");
    }

    @Override
    public void settle(BooleanSupplier enough) {
        cluster.settle(
                "the writers have stopped",
                () -> writers.stream().allMatch(SimWriter::isIdle),
                enough);
        cluster.settle("6: no transaction is open", this::noneIsOpen, enough);
        SimWriter last = new SimWriter(cluster, outcomes, "");
        last.closeAllAndCommit();
        cluster.settle(
                "2, 6: a transaction continues the position, and all markers are confirmed",
                () -> last.isIdle() && noneIsOpen(),
                enough);
        readFromTheStart();
        cluster.settle(
                "the readers are at the end",
                () -> readers.stream().allMatch(this::isAtTheEnd),
                enough);
        readers.forEach(reader -> outcomes.checkComplete(reader.output(), reader.values()));
        outcomes.checkCommitted();
    }

    private PartitionEntry entry(Output output) {
        return cluster.image()
                .topic(output.topic())
                .orElseThrow()
                .partition(output.partition())
                .orElseThrow();
    }

    private boolean noneIsOpen() {
        return OUTPUTS.stream()
                .map(this::entry)
                .flatMap(entry ->
                        cluster.brokers().stream().flatMap(broker -> broker.log(entry).stream()))
                .noneMatch(PartitionLog::hasOpenTransactions);
    }

    private boolean isAtTheEnd(SimCommittedReader reader) {
        PartitionEntry entry = entry(reader.output());
        return reader.nextOffset()
                >= cluster.invariants().committedEnd(entry.topicId(), entry.partition());
    }
}
