// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.TopicSummary;
import io.taffrail.cluster.BrokerStubs;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.Fault.Stage;
import io.taffrail.node.storage.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Cluster of three combined nodes for fault tests. One node has a small disk of its own if this
 * process may mount one.
 */
public final class FaultyCluster implements AutoCloseable {
    private static final int ON_SMALL_DISK = 2;
    private static final long DISK_BYTES = 400_000_000;
    private static final int FIRST_NEWCOMER = 10;
    private static final int FIRST_NEW_CONTROLLER = 10_000;
    private static final Duration USUAL_INTERVAL = Duration.ofMillis(20);

    private final ClusterProcesses processes;
    private final Observer observer;
    private final Operator operator;
    private final BrokerStubs stubs;
    private final Optional<Mount> disk;
    private final Duration interval;

    private FaultyCluster(ClusterProcesses processes, Optional<Mount> disk, Duration interval) {
        this.processes = processes;
        this.observer = new Observer(processes);
        this.operator = new Operator(processes);
        this.stubs = new BrokerStubs(processes);
        this.disk = disk;
        this.interval = interval;
    }

    /** Starts a cluster without relays, and with clients that send few records. */
    static FaultyCluster start(Path folder) throws IOException, InterruptedException {
        return start(folder, options(), USUAL_INTERVAL);
    }

    /** Does the same with relays, where the system supports them. */
    public static FaultyCluster startWithRelays(Path folder)
            throws IOException, InterruptedException {
        return ClusterProcesses.canRelay()
                ? start(folder, options().withRelays(), USUAL_INTERVAL)
                : start(folder);
    }

    /** Starts a cluster with relays, and with clients that send many records. */
    static FaultyCluster startForSoak(Path folder) throws IOException, InterruptedException {
        return start(folder, options().withRelays(), Duration.ofMillis(4));
    }

    private static ClusterOptions options() {
        return ClusterOptions.combined(3)
                .with("disk.reserve.bytes=30000000", "topic.segment.bytes=4000000", Workload.RACKS);
    }

    private static FaultyCluster start(Path folder, ClusterOptions options, Duration interval)
            throws IOException, InterruptedException {
        Path data = folder.resolve("node-" + ON_SMALL_DISK).resolve("data");
        Optional<Mount> disk = Mount.tryTmpfs(Files.createDirectories(data), DISK_BYTES);
        return new FaultyCluster(ClusterProcesses.start(folder, options), disk, interval);
    }

    public ClusterProcesses processes() {
        return processes;
    }

    public Observer observer() {
        return observer;
    }

    public Operator operator() {
        return operator;
    }

    public BrokerStubs stubs() {
        return stubs;
    }

    /**
     * Returns a topic with a replica on each node, whose first partition {@code leader} leads.
     * Tests choose another leader each time, because a broker that is fenced often must wait before
     * it may lead again (P6).
     */
    public static NewTopic topic(String name, int partitions, int leader) {
        List<List<Integer>> assignments = new ArrayList<>();
        for (int partition = 0; partition < partitions; partition++) {
            int first = leader + partition;
            assignments.add(List.of(first % 3, (first + 1) % 3, (first + 2) % 3));
        }
        return NewTopic.named(name).withAssignments(assignments);
    }

    /** Creates a topic as {@link #topic} describes it, with three partitions. Returns its name. */
    public String createTopic(String name, int leader) throws Exception {
        TaffrailClient.await(observer.through(0).admin().createTopic(topic(name, 3, leader)));
        awaitInSync(name);
        return name;
    }

    /** Returns the values of all records of a topic. */
    public List<String> values(String topic) {
        return operator.done("consume", topic, "--until-end").out().lines().toList();
    }

    public void deleteTopics() {
        Admin admin = observer.through(0).admin();
        for (TopicSummary topic : TaffrailClient.await(admin.listTopics())) {
            TaffrailClient.await(admin.deleteTopic(topic.topic()));
        }
    }

    /**
     * Runs a fault while clients use a new topic, and checks that no record is lost and that all
     * clients continue.
     */
    public void survive(NewTopic topic, Fault fault) throws Exception {
        try (Workload workload = begin(topic).withGroup().withReaderInRack(ON_SMALL_DISK)) {
            workload.awaitProgress();
            fault.strike(new Stage(processes, observer, workload));
            requireSound(workload);
        }
    }

    /** Creates a topic and starts its clients. */
    public Workload begin(NewTopic topic) {
        return Workload.begin(processes, topic, interval);
    }

    /** Checks that all replicas become in sync, and then the history of the clients. */
    public void requireSound(Workload workload) throws Exception {
        awaitInSync(workload.name());
        assertThat(workload.judge()).isEmpty();
        assertThat(workload.failures()).isEmpty();
    }

    /** Returns the fault that fills a disk, or skips the test if no node has its own small disk. */
    public Fault fullDisk() {
        assumeTrue(disk.isPresent(), "a small disk is needed, and mounting is not allowed here");
        return new FullDisk(ON_SMALL_DISK);
    }

    /** Returns all faults that are possible on this cluster. */
    List<Fault> faults(int newcomer) {
        List<Fault> faults = new ArrayList<>();
        faults.addAll(List.of(NodeFaults.values()));
        faults.addAll(List.of(NetworkFaults.values()));
        faults.add(new BrokerComesAndGoes(FIRST_NEWCOMER + newcomer));
        faults.add(new ControllersReplaced(FIRST_NEW_CONTROLLER + newcomer));
        if (disk.isPresent()) {
            faults.add(new FullDisk(ON_SMALL_DISK));
        }
        return faults;
    }

    /** Waits until every node reports that all replicas of a topic are in sync. */
    public void awaitInSync(String topic) throws Exception {
        for (ClusterNode node : processes.nodes()) {
            observer.awaitInSync(node.id(), topic);
        }
    }

    @Override
    public void close() throws IOException {
        observer.close();
        stubs.close();
        processes.close();
        if (disk.isPresent()) {
            disk.get().close();
        }
    }
}
