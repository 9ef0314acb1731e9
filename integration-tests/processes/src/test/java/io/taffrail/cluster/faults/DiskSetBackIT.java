// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces a leader's disk with a copy that was taken while the same process was running. All
 * brokers stop, and this one starts first. Nothing on the disk shows that it is old, but the
 * followers have newer records (I6).
 */
@Timeout(300)
@Tag("soak")
class DiskSetBackIT {
    private static final String TOPIC = "orders";
    private static final int LEADER = 1;

    @TempDir private Path folder;
    private ClusterProcesses cluster;
    private Observer observer;
    private Operator operator;

    @BeforeEach
    void start() throws Exception {
        cluster =
                ClusterProcesses.start(
                        folder.resolve("cluster"),
                        ClusterOptions.combined(4)
                                .withControllers(Set.of(0))
                                .withBrokers(Set.of(1, 2, 3)));
        observer = new Observer(cluster);
        operator = new Operator(cluster);
    }

    @AfterEach
    void stop() throws Exception {
        if (cluster != null) {
            observer.close();
            cluster.close();
        }
    }

    @Test
    void noAcknowledgedRecordIsLost() throws Exception {
        createTopic(2);
        produce(0, 100);
        Path copy = copyOfLeadersDisk();
        produce(100, 201);
        crashAndSetBack(copy);
        cluster.node(2).start();
        cluster.node(3).start();
        observer.awaitInSync(2, TOPIC);
        assertThat(consume()).isEqualTo(values(0, 201));
        assertThat(cluster.node(LEADER).process().log())
                .contains("Its disk was probably set back to an earlier state");
        operator.awaitHealthy();
    }

    /**
     * Covers the case where the leader and the followers each have acknowledged records that the
     * other side lacks, so that only an operator can choose.
     */
    @Test
    void anOperatorChoosesWhereTheOldCopyTookRecordsMeanwhile() throws Exception {
        createTopic(1);
        produce(0, 100);
        Path copy = copyOfLeadersDisk();
        produce(100, 201);
        crashAndSetBack(copy);
        produce(300, 310);
        cluster.node(2).launch(); // it becomes ready only when it can follow the leader
        cluster.node(3).launch();
        Deadline.await(
                "cluster health reports the old disk",
                () ->
                        operator.run("cluster", "health")
                                .out()
                                .contains("disk was probably set back to an earlier state"));
        operator.done("cluster", "elect", "--unclean", "--topic", TOPIC, "--leader", 2);
        observer.awaitInSync(2, TOPIC);
        assertThat(consume()).isEqualTo(values(0, 201));
        operator.awaitHealthy();
    }

    private void createTopic(int minIsr) throws Exception {
        operator.done(
                "topic",
                "create",
                TOPIC,
                "--replication-factor",
                3,
                "--config",
                "min.insync.replicas=" + minIsr);
        observer.awaitInSync(2, TOPIC);
        operator.run("cluster", "elect", "--topic", TOPIC, "--leader", LEADER);
        observer.awaitPartition(
                2, TOPIC, 0, "is led by " + LEADER, state -> state.leaderId().orElse(-1) == LEADER);
    }

    private Path copyOfLeadersDisk() throws IOException {
        Path copy = folder.resolve("copy");
        copy(cluster.node(LEADER).data(), copy);
        return copy;
    }

    /** Stops the leader last, so that the controllers accept it as leader when it returns. */
    private void crashAndSetBack(Path copy) throws Exception {
        for (int follower : List.of(3, 2)) {
            ClusterNode node = cluster.node(follower);
            Deadline.await(
                    "node " + follower + " has stored the high watermark",
                    () -> highWatermarkOnDisk(node) == 201);
            node.kill();
            observer.awaitFenced(LEADER, follower);
        }
        ClusterNode leader = cluster.node(LEADER);
        leader.kill();
        leader.loseDisk();
        copy(copy, leader.data());
        leader.start();
        observer.awaitPartition(
                LEADER, TOPIC, 0, "has a leader", state -> state.leaderId().isPresent());
    }

    private static long highWatermarkOnDisk(ClusterNode node) throws IOException {
        try (Stream<Path> logs = Files.list(node.data().resolve("logs"))) {
            Path log =
                    logs.filter(path -> path.getFileName().toString().startsWith(TOPIC + "-0."))
                            .findFirst()
                            .orElseThrow();
            return FsyncedEnd.read(new NioFileSystem(), log).highWatermark();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file).toString());
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }

    private void produce(int from, int to) throws IOException {
        Path file = folder.resolve("values-" + from);
        Files.write(file, values(from, to));
        operator.done("produce", TOPIC, file);
    }

    private List<String> consume() {
        return operator.done("consume", TOPIC, "--until-end").out().lines().toList();
    }

    private static List<String> values(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "value " + i).toList();
    }
}
