// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Writer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.ReplicaDescription;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.node.StubTransactions;
import io.taffrail.node.Taffrail;
import io.taffrail.node.Taffrail.Running;
import io.taffrail.node.commands.SampleFile;
import io.taffrail.workload.Deadline;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that move partitions and leaders with the command line while clients are active. */
interface MoveTests {
    int NEWCOMER = 3;
    long BYTES = 4_000_000;
    Duration WHILE_THROTTLED = Duration.ofMinutes(2);

    FaultyCluster cluster();

    /** Returns a folder for temporary files. */
    Path folder();

    private Operator operator() {
        return cluster().operator();
    }

    private Observer observer() {
        return cluster().observer();
    }

    @Test
    @Tag("soak")
    @Order(1) // before a group exists, because the plan would move the small partitions of __groups
    default void aNewBrokerGetsItsShareAndIsEmptiedAgain() throws Exception {
        List<List<Integer>> assignments = List.of(List.of(0, 1), List.of(1, 2), List.of(2, 0));
        TaffrailClient.await(
                observer()
                        .through(0)
                        .admin()
                        .createTopic(NewTopic.named("moved").withAssignments(assignments)));
        try (Workload workload =
                cluster().begin(NewTopic.named("steady").withAssignments(assignments))) {
            Path file = folder().resolve("lines.txt");
            SampleFile.write(file, BYTES, 3);
            operator().done("produce", "moved", file);
            ClusterNode newcomer = cluster().processes().addBroker(NEWCOMER);
            Path plan = balancePlan();
            assertIsCancelled(plan);
            workload.awaitProgress();

            operator().done("cluster", "reassign", "--file", plan, "--throttle", "0", "--watch");
            assertThat(replicasOnNewcomer()).isPositive();
            assertThat(operator().done("cluster", "reassign", "--balance").err())
                    .contains("replicas and leaders are already balanced");
            workload.awaitProgress();

            fillNewcomer(file);
            empty();
            assertThat(replicasOnNewcomer()).isZero();
            assertThat(newcomer.terminate()).isZero();
            operator().done("broker", "unregister", NEWCOMER);
            cluster().processes().remove(newcomer);
            observer().awaitInSync(0, "moved");
            cluster().requireSound(workload);
        }
    }

    private Path balancePlan() throws Exception {
        Operator.Command planned =
                operator().done("cluster", "reassign", "--balance", "--dry-run", "-o", "json");
        assertThat(planned.err()).contains("dry run");
        assertThat(replicasOnNewcomer()).isZero();
        return Files.writeString(folder().resolve("plan.json"), planned.out());
    }

    /** Starts the moves with a low throttle, so that they can be observed and cancelled. */
    private void assertIsCancelled(Path plan) throws Exception {
        assertThat(
                        operator()
                                .done("cluster", "reassign", "--file", plan, "--throttle", "100k")
                                .err())
                .containsPattern("reassignments in progress: [1-9]");
        Deadline.await(
                "the progress of the moves is shown",
                WHILE_THROTTLED,
                () ->
                        operator()
                                .done("cluster", "reassign")
                                .out()
                                .matches("(?s).*moved-\\d .* [1-9]\\d+ +[1-9]\\d+ +100000\\n.*"));
        operator().done("cluster", "reassign", "--cancel");
        assertThat(operator().done("cluster", "reassign").err())
                .contains("no reassignments in progress");
        assertThat(replicasOnNewcomer())
                .as("replicas on the new broker after the cancellation")
                .isZero();
    }

    /**
     * Produces more records, because the new broker kept its earlier replicas and would otherwise
     * copy nothing.
     */
    private void fillNewcomer(Path file) {
        List<List<Integer>> replicas = replicas();
        for (int partition = 0; partition < replicas.size(); partition++) {
            if (replicas.get(partition).contains(NEWCOMER)) {
                operator().done("produce", "moved", file, "--partition", partition);
            }
        }
    }

    /**
     * Interrupts a decommissioning with Ctrl-C, which must not cancel it, and resumes it with the
     * same command.
     */
    private void empty() throws Exception {
        Taffrail terminal = new Taffrail(folder(), cluster().processes().node(0).api());
        String[] slowly = {"broker", "decommission", "" + NEWCOMER, "--throttle", "50k"};
        try (Running interrupted = terminal.start(slowly)) {
            awaitBeingEmptied();
            interrupted.signal("INT");
            assertThat(interrupted.await().err()).contains("the decommissioning continues");
        }
        Operator.Command resumed =
                operator().done("broker", "decommission", NEWCOMER, "--throttle", "0");
        assertThat(resumed.err()).contains("broker " + NEWCOMER + " is empty");
    }

    private void awaitBeingEmptied() throws Exception {
        Deadline.await(
                "broker " + NEWCOMER + " is being emptied",
                () -> operator().done("cluster", "describe").out().contains("being emptied"));
    }

    private List<List<Integer>> replicas() {
        return observer().topic(0, "moved").partitions().stream().map(MoveTests::brokers).toList();
    }

    private long replicasOnNewcomer() {
        return replicas().stream().filter(brokers -> brokers.contains(NEWCOMER)).count();
    }

    private static List<Integer> brokers(PartitionDescription partition) {
        return partition.replicas().stream().map(ReplicaDescription::brokerId).toList();
    }

    @Test
    default void aTopicGetsMoreReplicasAndFewer() throws Exception {
        operator().done("topic", "create", "copied", "--partitions", 3, "--replication-factor", 1);
        Path file = Files.writeString(folder().resolve("copied.txt"), "a\nb\nc\n");
        operator().done("produce", "copied", file, "--partition", 1);

        Operator.Command more =
                operator()
                        .done(
                                "topic",
                                "alter",
                                "copied",
                                "--replication-factor",
                                3,
                                "--config",
                                "min.insync.replicas=2",
                                "--watch");
        assertThat(more.err()).contains("partitions that are changing to 3 replicas: 3");
        awaitReplicas(3);
        operator()
                .done(
                        "topic",
                        "alter",
                        "copied",
                        "--replication-factor",
                        1,
                        "--unset",
                        "min.insync.replicas",
                        "--yes");
        awaitReplicas(1);
        assertThat(operator().done("consume", "copied", "--until-end").out())
                .isEqualTo("a\nb\nc\n");
    }

    @ParameterizedTest(name = "trimmed within an aborted transaction: {0}")
    @ValueSource(booleans = {false, true})
    default void aMovedReplicaKnowsOpenAndAbortedTransactions(boolean trimmed) throws Exception {
        String topic = "moved-transactions-" + trimmed;
        TaffrailClient.await(
                observer()
                        .through(0)
                        .admin()
                        .createTopic(NewTopic.named(topic).withAssignments(List.of(List.of(0)))));
        observer().awaitInSync(0, topic);
        observer().awaitInSync(1, topic);
        StubTransactions log = new StubTransactions(cluster().stubs().channel(1), topic);
        Writer aborted = log.begin("aborted");
        log.append("plain");
        log.append(aborted, "aborted");
        log.commit(log.begin("committed"));
        log.abort(aborted);
        log.settle();
        Writer open = log.begin("open");
        log.append("held back");
        long stableOffset = log.stableOffset();
        if (trimmed) {
            operator().done("topic", "trim", topic, "--partition", 0, "--before", 1, "--yes");
        }

        operator()
                .done(
                        "cluster",
                        "reassign",
                        "--topic",
                        topic,
                        "--partition",
                        0,
                        "--to",
                        1,
                        "--watch");
        observer()
                .awaitPartition(
                        1,
                        topic,
                        0,
                        "is only on broker 1",
                        partition ->
                                brokers(partition).equals(List.of(1))
                                        && partition.leaderId().orElse(-1) == 1);

        assertThat(log.read()).containsExactly("plain", "committed");
        assertThat(log.stableOffset()).isEqualTo(stableOffset);
        log.commit(open);
        log.settle();
        assertThat(log.read()).containsExactly("plain", "committed", "open", "held back");
    }

    private void awaitReplicas(int count) throws Exception {
        for (int number = 0; number < 3; number++) {
            observer()
                    .awaitPartition(
                            0,
                            "copied",
                            number,
                            "has " + count + " replicas in sync",
                            partition ->
                                    partition.isr().size() == count
                                            && brokers(partition).size() == count);
        }
    }

    @Test
    @Order(FaultTests.LATE + 3) // last, because consumer groups have only two replicas afterwards
    default void anOperatorMovesLeadersAndEmptiesARunningBroker() throws Exception {
        cluster().createTopic("orders", 0);
        operator().done("cluster", "elect", "--topic", "orders", "--partition", 0, "--leader", 1);
        assertThat(operator().done("topic", "describe", "orders").out())
                .containsPattern("\n +0 +1 ");

        String before = operator().done("cluster", "quorum").out();
        operator().done("cluster", "transfer-controller");
        assertThat(firstWords(operator().done("cluster", "quorum").out()))
                .isNotEqualTo(firstWords(before));

        operator().done("topic", "alter", "orders", "--replication-factor", 2, "--watch");
        operator().shrinkGroupsTopic(2, 2);
        assertThat(operator().done("broker", "decommission", 2).err())
                .contains("broker 2 is empty");
        Operator.Command alive = operator().run("broker", "unregister", 2);
        assertThat(alive.exitCode()).isEqualTo(1);
        assertThat(alive.err()).contains("cannot unregister broker 2");
        operator().done("broker", "decommission", 2, "--cancel");
    }

    /** Returns the first words of the output, such as "leader 2". */
    private static String firstWords(String quorum) {
        return quorum.substring(0, quorum.indexOf(','));
    }

    @Test
    @Tag("soak")
    default void anUncleanElectionAcceptsWhatIsLost() throws Exception {
        operator()
                .done(
                        "topic",
                        "create",
                        "risky",
                        "--partitions",
                        1,
                        "--replication-factor",
                        2,
                        "--config",
                        "min.insync.replicas=1");
        operator()
                .done(
                        "cluster",
                        "reassign",
                        "--topic",
                        "risky",
                        "--partition",
                        0,
                        "--to",
                        "1,2",
                        "--watch");
        produce("kept");
        observer().awaitInSync(0, "risky");

        cluster().processes().node(2).kill();
        awaitIsr(List.of(1));
        produce("lost");
        cluster().processes().node(1).kill();
        cluster().processes().node(2).start(); // two controllers are needed to notice it
        awaitLeader(-1);
        observer()
                .awaitCluster(
                        0,
                        "has one partition without a leader",
                        seen -> seen.health().leaderlessPartitionCount() == 1);
        assertThat(operator().run("cluster", "health").out())
                .contains("1 partition without a leader");
        assertThat(operator().run("cluster", "elect", "--topic", "risky").exitCode()).isEqualTo(1);

        operator().done("cluster", "elect", "--topic", "risky", "--unclean");
        awaitLeader(2);
        produce("after");
        cluster().processes().node(1).start();
        observer().awaitInSync(0, "risky");
        assertThat(operator().done("consume", "risky", "--until-end").out())
                .isEqualTo("kept\nafter\n");
    }

    private void produce(String value) throws Exception {
        Path file = Files.writeString(folder().resolve(value), value + "\n");
        operator().done("produce", "risky", file);
    }

    private void awaitIsr(List<Integer> isr) throws Exception {
        observer()
                .awaitPartition(
                        0,
                        "risky",
                        0,
                        "has the ISR " + isr,
                        partition -> partition.isr().equals(isr));
    }

    /** Waits for a leader; -1 means none. */
    private void awaitLeader(int leader) throws Exception {
        observer()
                .awaitPartition(
                        0,
                        "risky",
                        0,
                        "is led by " + leader,
                        partition -> partition.leaderId().orElse(-1) == leader);
    }
}
