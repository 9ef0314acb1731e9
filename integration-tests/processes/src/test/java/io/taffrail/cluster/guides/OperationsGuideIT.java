// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.node.Command;
import io.taffrail.testsupport.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the operator's pages on their practice cluster. */
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("soak") // about forty starts of a node
class OperationsGuideIT {
    private static final List<Path> PAGES =
            Stream.of(
                            "operate/daily.md",
                            "operate/restart-upgrade.md",
                            "reference/file-copies.md",
                            "operate/alerts.md",
                            "operate/disasters.md",
                            "reference/recovery.md",
                            "reference/practice-cluster.md")
                    .map(page -> Path.of("../..", "docs", page))
                    .toList();

    /** The {@code sh} blocks of the pages, each with a text that only this block contains. */
    private enum Block {
        HEALTH("cluster health\n"),
        TOPICS("topic list"),
        LAG("group describe billing\n"),
        QUEUES("queue list"),
        RETENTION("retention.ms=3d"),
        TRIM("topic trim"),
        CHECK_RESTART("check --restart"),
        FINALIZE("cluster finalize"),
        BACK_UP("tar czf"),
        RESTORE("tar xzf"),
        LOOK("cluster quorum"),
        LOWER_MIN_ISR("min.insync.replicas=1"),
        RESET_MIN_ISR("--unset min.insync.replicas"),
        REPLACE_DISK("replace-disk"),
        ELECT("--unclean"),
        LIST_LOSSES("accept-loss --all --dry-run"),
        ACCEPT_LOSS("gives these records up"),
        VERIFY("log verify"),
        INSPECT("recovery inspect"),
        PLAN("recovery plan"),
        APPLY("recovery apply"),
        REJOIN("add-controller"),
        REPAIR("logs/orders-0.*"),
        ROLL("stop $n; start $n"),
        LOSE_DISK("lose one disk"),
        LOSE_MAJORITY("lose two disks"),
        PRACTICE("start() {");

        private final String text;

        Block(String text) {
            this.text = text;
        }
    }

    @TempDir private Path folder;
    private GuideShell shell;

    @BeforeEach
    void startPracticeCluster() throws IOException {
        shell = new GuideShell(PAGES, folder);
        Command.of("sh", "-c", "curl --version").runToInstall();
        assertThat(shell.blocks()).as("blocks that the tests run").hasSameSizeAs(Block.values());
        run(Block.PRACTICE);
    }

    @AfterEach
    void close() {
        shell.close();
    }

    @Test
    void restartsRepairsAndTrims() throws Exception {
        assertThat(run(Block.LOOK)).doesNotContain("not healthy").containsPattern("data-0 +online");
        assertThat(run(Block.HEALTH)).contains("healthy: brokers 3");
        assertThat(run(Block.TOPICS)).containsPattern("orders +3 ");
        assertThat(run(Block.LAG)).containsPattern("orders +0 +400 +600 ");
        run(Block.QUEUES);
        assertThat(run(Block.FINALIZE)).contains("nothing to do");
        run(Block.LOWER_MIN_ISR);
        run(Block.RESET_MIN_ISR);
        try (Workload workload =
                Workload.begin(
                        settings(),
                        id -> folder.resolve("data-" + id),
                        FaultyCluster.topic("steady", 3, 0))) {
            workload.awaitProgress();
            run(Block.CHECK_RESTART);
            run(Block.ROLL);
            assertThat(workload.judge()).isEmpty();
            assertThat(workload.failures()).isEmpty();
        }

        run(Block.TRIM);
        run(Block.RETENTION);
        assertThat(read("orders", 0)).isEqualTo(numbers(101, 1000));
        runOn("1", Block.VERIFY);
        assertThat(run(Block.LIST_LOSSES) + run(Block.ACCEPT_LOSS))
                .contains("partitions with a loss: 0");
        shell.run("stop 1");
        runOn("1", Block.REPAIR);
        shell.run("start 1; ready 1");
        assertThat(lines("taffrail log cat data-1/logs/orders-0.*"))
                .endsWith("1000")
                .contains("101");
    }

    @Test
    void replacesADiskAndElectsAReplicaThatLostItsRecords() throws Exception {
        create("events", 2);
        write("events", 1, 10);

        run(Block.LOSE_DISK);
        shell.run("start 2");
        assertThat(run(Block.REPLACE_DISK)).contains("have no leader: events-0", "has the vote");
        shell.run("ready 2");
        run(Block.ELECT);

        write("events", 11, 20);
        assertThat(read("events", 0)).isEqualTo(numbers(11, 20));
        assertThat(lines("taffrail log cat data-2/logs/orders-1.*")).isEqualTo(numbers(1, 1000));
        awaitHealthy();
    }

    @Test
    void restoresAColdCopyOnTheSameAddressesAndOnOthers() throws Exception {
        shell.run("stop 0 1 2");
        runOn("0 1 2", Block.BACK_UP);
        shell.run("start 0 1 2; ready 0 1 2");
        shell.run("taffrail topic delete orders --yes");

        restore();
        assertThat(recover()).doesNotContain("FINDING", "without a report");
        assertAsAtTheBackup();
        assertThat(taffrail("topic describe orders", ""))
                .anyMatch(line -> line.matches("retention.ms +-1 .*"));
        String firstId = clusterId();

        shell.run(
                "rm -r reports data-*.replaced; api=(%s) raft=(%s)"
                        .formatted(freePorts(), freePorts()));
        restore();
        recover();
        assertAsAtTheBackup();
        assertThat(clusterId()).isNotEqualTo(firstId);
    }

    private void assertAsAtTheBackup() throws IOException {
        awaitHealthy();
        assertThat(read("orders", 2)).isEqualTo(numbers(1, 1000));
        assertThat(taffrail("consume orders --group billing --until-end", "")).hasSize(3 * 600);
    }

    /** A process that is paused while its files are copied stands for an atomic snapshot. */
    @Test
    void restoresSnapshotsOfRunningNodesFromDifferentMoments() throws Exception {
        create("ledger", 0, 1, 2);
        for (int node = 0; node < 3; node++) {
            write("ledger", 100 * node + 1, 100 * node + 100);
            shell.run(
                    "kill -STOP ${pid[%1$d]}; cp -R data-%1$d copy; kill -CONT ${pid[%1$d]}; tar czf backup-%1$d.tar.gz -C copy .; rm -r copy"
                            .formatted(node));
            awaitHealthy();
        }
        write("ledger", 301, 400);

        restore();
        recover();

        write("ledger", 301, 310);
        assertThat(read("ledger", 0)).isEqualTo(numbers(1, 310));
        awaitHealthy();
    }

    @Test
    void recoversFromTheOnlyNodeThatIsLeft() throws Exception {
        run(Block.LOSE_MAJORITY);
        shell.run("left=0");

        assertThat(recover())
                .contains("Brokers without a report: 1-2")
                .containsPattern("orders +0-2 +may lack records");

        assertAsAtTheBackup();
        run(Block.CHECK_RESTART);
        run(Block.ROLL);
    }

    /** Node 0 misses a topic, records, leader epochs and producer ids. Broker 3 has them. */
    @Test
    void keepsAcknowledgedRecordsThatTheSurvivingControllerNeverHeardOf() throws Exception {
        shell.run(
                "api[3]=%d; controllers=0@127.0.0.1:${raft[0]}:${api[0]},1@127.0.0.1:${raft[1]}:${api[1]},2@127.0.0.1:${raft[2]}:${api[2]}; http[3]=%d"
                        .formatted(FreePorts.next().port(), FreePorts.next().port()));
        String startBroker =
                "taffrail server --set node.id=3 --set roles=broker --set data.dir=data-3 --set controllers=$controllers"
                        + " --set api.listen=127.0.0.1:${api[3]} --set http.listen=127.0.0.1:${http[3]} >> node-3.log 2>&1 & pid[3]=$!";
        shell.run(startBroker + "; ready 3");
        create("ledger", 0, 1, 3);
        write("ledger", 1, 100);
        shell.run("kill -9 ${pid[0]}; stop 0");
        write("ledger", 101, 200);
        create("late", 1, 3);
        write("late", 1, 100);
        shell.run(
                "taffrail cluster elect --topic ledger --leader 3; taffrail cluster elect --topic ledger --leader 1");
        write("ledger", 201, 300);
        int epochBefore = leaderEpoch("ledger");
        shell.run("kill -9 ${pid[1]} ${pid[2]} ${pid[3]}; stop 1 2 3; left='3 0'");

        runOn("$left", Block.INSPECT);
        assertThat(plan())
                .contains("node 0 has the newest copy")
                .containsPattern("late +0 +unknown topic");
        runOn("$left", Block.APPLY);

        // Both lost controllers come back. They are a majority of the former cluster.
        shell.run("start 0; " + startBroker + "; until taffrail cluster quorum; do sleep 1; done");
        shell.run(
                "TAFFRAIL_ROLES=controller start 1 2; wait ${pid[1]} || true; wait ${pid[2]} || true");
        for (int node = 1; node <= 2; node++) {
            assertThat(folder.resolve("node-" + node + ".log"))
                    .content()
                    .contains("was recovered without this node");
        }

        shell.run("stop 0; rm -r data-1 data-2");
        rejoin();
        shell.run("ready 3");
        write("ledger", 301, 400);
        write("late", 101, 200);
        assertThat(read("ledger", 0)).isEqualTo(numbers(1, 400));
        assertThat(read("late", 0)).isEqualTo(numbers(1, 200));
        assertThat(leaderEpoch("ledger")).isGreaterThan(epochBefore);
        assertAsAtTheBackup();
        for (int node : List.of(0, 1, 3)) {
            assertThat(lines("taffrail log cat data-" + node + "/logs/ledger-0.*"))
                    .isEqualTo(numbers(1, 400));
        }
        shell.run("kill -9 ${pid[0]}; taffrail topic create after-the-recovery");
    }

    /** Runs the steps of the recovery, and returns the plan. */
    private String recover() throws IOException {
        runOn("$left", Block.INSPECT);
        String plan = plan();
        runOn("$left", Block.APPLY);
        rejoin();
        return plan;
    }

    private void restore() throws IOException {
        shell.run("stop 0 1 2; left='0 1 2'");
        runOn("$left", Block.RESTORE);
    }

    /** Tries the nodes that are left, until the one with the newest log makes the plan. */
    private String plan() throws IOException {
        return shell.run(
                "for n in $left; do data=data-$n; { %s} && break; done"
                        .formatted(shell.block(Block.PLAN.text)));
    }

    private void rejoin() throws IOException {
        shell.run("start 0 1 2");
        run(Block.REJOIN);
        shell.run("ready 0 1 2");
    }

    private String run(Block block) throws IOException {
        return shell.run(shell.block(block.text));
    }

    /**
     * Runs a block once for each node, with the variables that the pages ask the operator to set.
     */
    private void runOn(String nodes, Block block) throws IOException {
        shell.run(
                "for n in %s; do data=data-$n; %s done".formatted(nodes, shell.block(block.text)));
    }

    private void awaitHealthy() throws IOException {
        shell.run("until taffrail cluster health; do sleep 1; done");
    }

    private ClientSettings settings() throws IOException {
        return ClientSettings.of(bootstrap());
    }

    private String bootstrap() throws IOException {
        return lines("echo $TAFFRAIL_BOOTSTRAP").get(0);
    }

    private void create(String topic, Integer... brokerIds) throws IOException {
        try (TaffrailClient client = TaffrailClient.connect(settings())) {
            TaffrailClient.await(
                    client.admin()
                            .createTopic(
                                    NewTopic.named(topic)
                                            .withAssignments(List.of(List.of(brokerIds)))));
        }
    }

    /** Writes numbers with a new idempotent producer, and waits for their acknowledgements. */
    private void write(String topic, int first, int last) throws IOException {
        taffrail("produce " + topic, String.join("\n", numbers(first, last)));
    }

    private List<String> read(String topic, int partition) throws IOException {
        return taffrail("consume " + topic + " --until-end --partition " + partition, "");
    }

    private int leaderEpoch(String topic) throws IOException {
        try (TaffrailClient client = TaffrailClient.connect(settings())) {
            return TaffrailClient.await(client.admin().describeTopic(topic))
                    .partitions()
                    .get(0)
                    .leaderEpoch();
        }
    }

    private String clusterId() throws IOException {
        return lines("grep cluster_id data-0/node.properties").get(0);
    }

    /** Runs a command in this process, which is cheaper than the shell. Returns its stdout. */
    private List<String> taffrail(String command, String input) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode =
                Main.run(
                        Streams.of(
                                new ByteArrayInputStream(input.getBytes(UTF_8)),
                                out,
                                new PrintStream(err, true, UTF_8),
                                false),
                        (command + " --bootstrap " + bootstrap()).split(" ", -1));
        assertThat(exitCode).as("%s: %s", command, err).isZero();
        return out.toString(UTF_8).lines().toList();
    }

    /** Returns the lines that a command writes to stdout. */
    private List<String> lines(String command) throws IOException {
        shell.run(command + " > stdout.txt");
        return Files.readAllLines(folder.resolve("stdout.txt"));
    }

    private static List<String> numbers(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(Integer::toString).toList();
    }

    private static String freePorts() {
        return IntStream.range(0, 3)
                .mapToObj(any -> "" + FreePorts.next().port())
                .collect(Collectors.joining(" "));
    }
}
