// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.TopicPartition;
import io.taffrail.workload.Anomaly;
import io.taffrail.workload.Deadline;
import io.taffrail.workload.GroupReader;
import io.taffrail.workload.History;
import io.taffrail.workload.History.Place;
import io.taffrail.workload.HistoryChecker;
import io.taffrail.workload.NumberedLoad;
import io.taffrail.workload.SteadyReader;
import io.taffrail.workload.TransactionLoad;
import io.taffrail.workload.WholeLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Idempotent producers and readers of one topic, with a history of what they sent and read. It
 * starts before a fault, continues during it, and is checked at the end.
 */
public final class Workload implements AutoCloseable {
    /** Setting of nodes that {@link #withReaderInRack} needs. */
    public static final String RACKS = "rack=zone-{id}";

    private static final int PRODUCERS = 3;
    private static final Duration MANY = Duration.ofMillis(4);
    private static final Duration FEW = Duration.ofMillis(100);
    private static final Duration TO_GO_ON = Duration.ofSeconds(60);
    private static final Duration TO_ARRIVE = Duration.ofSeconds(60);

    private final IntFunction<Path> data;
    private final TopicDescription topic;
    private final History history = new History();
    private final ClientSettings settings;
    private final TaffrailClient client;
    private final List<TaffrailClient> clientsInRacks = new ArrayList<>();
    private final List<NumberedLoad> loads = new ArrayList<>();
    private final List<SteadyReader> readers = new ArrayList<>();
    private final List<GroupReader> members = new ArrayList<>();
    private final List<TransactionLoad> writers = new ArrayList<>();

    private Workload(
            IntFunction<Path> data,
            NewTopic newTopic,
            Supplier<Duration> interval,
            ClientSettings settings,
            ProducerSettings producers) {
        this.data = data;
        this.settings = settings;
        this.client = TaffrailClient.connect(settings);
        this.topic = TaffrailClient.await(client.admin().createTopic(newTopic));
        for (int i = 0; i < PRODUCERS; i++) {
            Producer producer = client.newProducer(producers);
            loads.add(
                    new NumberedLoad(
                            producer, name(), partitions(), "producer-" + i, history, interval));
        }
        readers.add(reader("steady", Long.MAX_VALUE));
        readers.add(reader("dying", 500));
    }

    /** Creates the topic and starts all clients, which send many records. */
    public static Workload begin(ClusterProcesses cluster, NewTopic topic) {
        return begin(cluster, topic, MANY);
    }

    /**
     * Creates the topic and starts all clients.
     *
     * @param interval time between two records of a producer
     */
    public static Workload begin(ClusterProcesses cluster, NewTopic topic, Duration interval) {
        return new Workload(
                id -> cluster.node(id).data(),
                topic,
                pace(cluster, interval),
                ClientSettings.of(cluster.bootstrap()),
                ProducerSettings.defaults());
    }

    /** Creates the topic and starts all clients with credentials. They send many records. */
    public static Workload begin(
            ClusterProcesses cluster, NewTopic topic, Credentials credentials) {
        return new Workload(
                id -> cluster.node(id).data(),
                topic,
                pace(cluster, MANY),
                ClientSettings.of(cluster.bootstrap()).withCredentials(credentials),
                ProducerSettings.defaults());
    }

    /** Creates the topic and starts all clients, which fail if a retry takes longer than a time. */
    public static Workload beginWithTimeouts(
            ClusterProcesses cluster, NewTopic topic, Duration patience) {
        return new Workload(
                id -> cluster.node(id).data(),
                topic,
                pace(cluster, MANY),
                ClientSettings.of(cluster.bootstrap())
                        .withConnectTimeout(patience)
                        .withRequestTimeout(patience),
                ProducerSettings.defaults().withDeliveryTimeout(patience));
    }

    /**
     * Returns the time between two records. It is longer while a node starts, which would otherwise
     * get only a small part of two processors.
     */
    private static Supplier<Duration> pace(ClusterProcesses cluster, Duration usual) {
        return () -> cluster.nodes().stream().anyMatch(ClusterNode::isStarting) ? FEW : usual;
    }

    /** Starts a consumer group, in which one member stays and one leaves and joins often. */
    public Workload withGroup() {
        members.add(new GroupReader(client, name(), "staying", history, Long.MAX_VALUE));
        members.add(new GroupReader(client, name(), "returning", history, 100));
        members.forEach(GroupReader::start);
        return this;
    }

    /** Starts a reader that reads the followers on a node. All others read at the leaders. */
    public Workload withReaderInRack(int node) {
        String rack = "zone-" + node;
        TaffrailClient near = TaffrailClient.connect(settings.withRack(rack));
        clientsInRacks.add(near);
        readers.add(new SteadyReader(near, name(), partitions(), rack, history, 500, Set.of()));
        return this;
    }

    /** Creates another topic, and starts a writer that commits and aborts transactions in it. */
    public Workload withTransactions(NewTopic other) {
        TransactionLoad writer =
                new TransactionLoad(
                        client, TaffrailClient.await(client.admin().createTopic(other)));
        writers.add(writer);
        writer.start();
        return this;
    }

    private SteadyReader reader(String name, long lifeRecords) {
        return new SteadyReader(client, name(), partitions(), name, history, lifeRecords, Set.of());
    }

    public String name() {
        return topic.topic();
    }

    private int partitions() {
        return topic.partitionCount();
    }

    /**
     * Waits until each producer has new acknowledgements in each partition. Fails if that takes too
     * long.
     */
    public void awaitProgress() throws Exception {
        if (!goesOn()) {
            throw new AssertionError(
                    "a producer got no new answers within "
                            + TO_GO_ON
                            + "; failures: "
                            + failures());
        }
        for (TransactionLoad writer : writers) {
            writer.awaitProgress();
        }
    }

    /** Returns the errors of all records that producers failed to send. */
    public List<Throwable> failures() {
        return loads.stream().flatMap(load -> load.failures().stream()).toList();
    }

    /**
     * Stops the clients and checks their history. Call it when no fault is active and all replicas
     * are in sync.
     *
     * @return everything that is wrong, or an empty list
     */
    public List<Anomaly> judge() throws Exception {
        history.healed();
        boolean stuck = !goesOn();
        loads.forEach(NumberedLoad::close);
        for (TransactionLoad writer : writers) {
            writer.stopAndCheck();
        }
        long stored = WholeLog.read(client, name(), partitions(), history);
        for (SteadyReader reader : readers) {
            stuck |= !reader.readsWithin(TO_ARRIVE, stored);
            reader.close();
        }
        stuck |=
                !members.isEmpty()
                        && !Deadline.isMet(TO_ARRIVE, () -> history.processedCount() >= stored);
        members.forEach(GroupReader::close);
        List<Anomaly> all = new ArrayList<>(HistoryChecker.check(history));
        if (stuck && all.isEmpty()) {
            throw new IllegalStateException(
                    "the checker does not see that " + name() + " is stuck");
        }
        for (int partition = 0; partition < partitions(); partition++) {
            all.addAll(compareReplicas(partition));
        }
        return all;
    }

    private boolean goesOn() throws Exception {
        for (NumberedLoad load : loads) {
            int sent = load.sentCount();
            if (!Deadline.isMet(TO_GO_ON, () -> load.wentOnAfter(sent))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Compares the replicas of a partition, repeatedly, because followers may be a moment behind.
     */
    private List<Anomaly> compareReplicas(int partition) throws Exception {
        return Deadline.isMet(TO_ARRIVE, () -> compareOnce(partition).isEmpty())
                ? List.of()
                : compareOnce(partition);
    }

    private List<Anomaly> compareOnce(int partition) throws IOException {
        List<Place> contents = history.partition(partition).contents();
        long highWatermark =
                contents.isEmpty() ? 0 : contents.get(contents.size() - 1).offset() + 1;
        TopicPartition id = new TopicPartition(name(), topic.topicId(), partition);
        List<ReplicaLog> logs = new ArrayList<>();
        for (var replica : current().partitions().get(partition).replicas()) {
            int broker = replica.brokerId();
            logs.add(ReplicaLog.read(broker, data.apply(broker), id));
        }
        return ReplicaComparison.compare(partition, highWatermark, logs);
    }

    private TopicDescription current() {
        return TaffrailClient.await(client.admin().describeTopic(name()));
    }

    @Override
    public void close() {
        loads.forEach(NumberedLoad::close);
        readers.forEach(SteadyReader::close);
        clientsInRacks.forEach(TaffrailClient::close);
        try (client) {
            writers.forEach(TransactionLoad::close);
            members.forEach(GroupReader::close);
        }
    }

    /** Starts a light load with the given credentials. */
    public static Workload begin(ClientSettings settings, IntFunction<Path> data, NewTopic topic) {
        return new Workload(data, topic, () -> FEW, settings, ProducerSettings.defaults());
    }
}
