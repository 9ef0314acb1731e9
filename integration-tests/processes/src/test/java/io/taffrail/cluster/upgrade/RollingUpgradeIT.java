// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.node.DevCertificateAuthority;
import io.taffrail.client.Admin;
import io.taffrail.client.Credentials;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.client.admin.UserDescription;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Operator;
import io.taffrail.cluster.Workload;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces the latest release by this one, node by node, in a cluster with active clients. Before
 * the upgrade is finalized, the way back is open.
 */
@Timeout(1800) // the first run compiles the released build
@Tag("upgrade")
class RollingUpgradeIT {
    private static final int NODES = 3;
    private static final int LAST = NODES - 1;
    private static final int NEWCOMER = 7;
    private static final String JOBS = "reminders";

    @TempDir private Path folder;
    private List<String> released;

    @BeforeEach
    void compile() throws Exception {
        released = ReleasedBuild.of(Release.latest()).java();
    }

    @Tag("soak")
    @Test
    void anUpgradeAndTheWayBackLoseRepeatAndReorderNothing() throws Exception {
        DevCertificateAuthority authority = DevCertificateAuthority.create(folder);
        ClusterOptions options =
                withTls(ClusterOptions.combined(NODES), authority.issueNode("node"));
        Credentials client = authority.issueClient("admin");
        try (ClusterProcesses cluster = startReleased(options);
                Observer observer = new Observer(cluster, client);
                Workload workload = work(cluster, client)) {
            for (ClusterNode node : cluster.nodes()) {
                replace(node, cluster, observer, workload, NodeProcess.presentProgram());
            }
            for (ClusterNode node : cluster.nodes()) {
                replace(node, cluster, observer, workload, released);
            }
            assertThat(workload.judge()).isEmpty();
            assertThat(workload.failures()).isEmpty();
        }
    }

    @Test
    void anUpgradeIsFinalizedOnceAllNodesTakePart() throws Exception {
        Path store = Files.createDirectory(folder.resolve("store"));
        try (ClusterProcesses cluster =
                        startReleased(ClusterOptions.combined(NODES).with("tier.store=" + store));
                Observer observer = new Observer(cluster);
                Workload workload = work(cluster, Credentials.NONE)) {
            Operator operator = new Operator(cluster);
            addUserAndJobs(operator, observer.through(0));
            for (ClusterNode node : cluster.nodes()) {
                if (node.id() == LAST) {
                    refusesToFinalizeBeside(node, cluster);
                    operator.done("backup", "now"); // brokers of both builds take part
                }
                replace(node, cluster, observer, workload, NodeProcess.presentProgram());
            }
            assertThat(operator.done("cluster", "describe").out())
                    .contains(
                            "feature level " + Release.latest().featureLevel(),
                            "run 'taffrail cluster finalize'");
            assertThat(operator.done("cluster", "finalize", "--dry-run").err())
                    .contains("all nodes support feature level " + FeatureLevel.MAX);
            assertThat(operator.done("cluster", "finalize").err())
                    .contains("the cluster is now at feature level " + FeatureLevel.MAX);
            assertThat(operator.done("cluster", "finalize").err()).contains("nothing to do");
            requireUserAndJobs(observer.through(0).admin());
            operator.done("backup", "verify", store);

            ClusterNode newcomer = cluster.prepareBroker(NEWCOMER);
            assertThat(logOfRefused(newcomer))
                    .contains("start a newer version of Taffrail on this node");
            cluster.remove(newcomer);
            ClusterNode last = cluster.node(LAST);
            assertThat(last.terminate()).isZero();
            assertThat(logOfRefused(last)).contains("has format version " + FeatureLevel.MAX);
            last.process().use(NodeProcess.presentProgram());
            last.start();
            observer.awaitInSync(LAST, workload.name());
            workload.awaitProgress();
            assertThat(workload.judge()).isEmpty();
            assertThat(workload.failures()).isEmpty();
        }
    }

    private static ClusterOptions withTls(ClusterOptions options, Credentials node) {
        return options.with(
                "tls.ca=" + node.tlsCa().orElseThrow(),
                "tls.certificate=" + node.tlsCert().orElseThrow(),
                "tls.key=" + node.tlsKey().orElseThrow(),
                "security.nodes=cert:node",
                "security.administrators=cert:admin");
    }

    private ClusterProcesses startReleased(ClusterOptions options) throws IOException {
        return ClusterProcesses.start(
                folder, options.with(Workload.RACKS), node -> node.use(released));
    }

    private Workload work(ClusterProcesses cluster, Credentials client) {
        return Workload.begin(cluster, FaultyCluster.topic("orders", NODES, 0), client)
                .withReaderInRack(0)
                .withTransactions(FaultyCluster.topic("invoices", NODES, 0))
                .withGroup();
    }

    /** Creates a user, and schedules two jobs for tomorrow. The second is cancelled. */
    private static void addUserAndJobs(Operator operator, TaffrailClient client) {
        operator.done("user", "create", "shop");
        Admin admin = client.admin();
        admin.createTopic(FaultyCluster.topic(JOBS, 1, 0)).join();
        admin.createQueue(JOBS, QueueSettings.of(JOBS), StartFrom.earliest()).join();
        try (Producer producer = client.newProducer()) {
            ProducerRecord job =
                    ProducerRecord.of(JOBS, "job").withDeliverAfter(Duration.ofDays(1));
            producer.send(job).join();
            admin.cancelTask(JOBS, TaskName.of(producer.send(job).join())).join();
        }
    }

    private static void requireUserAndJobs(Admin admin) {
        assertThat(admin.listUsers().join()).map(UserDescription::name).containsExactly("shop");
        assertThat(stateOfJob(admin, 0)).isIn(TaskState.UNREAD, TaskState.DELAYED);
        assertThat(stateOfJob(admin, 1)).isEqualTo(TaskState.CANCELLED);
    }

    private static TaskState stateOfJob(Admin admin, long offset) {
        return admin.describeTask(JOBS, new TaskName(PartitionRef.of(JOBS, 0), offset))
                .join()
                .state();
    }

    /** Stops a node, and starts it with another program. */
    private static void replace(
            ClusterNode node,
            ClusterProcesses cluster,
            Observer observer,
            Workload workload,
            List<String> program)
            throws Exception {
        workload.awaitProgress();
        assertThat(node.terminate()).as("exit code of node " + node.id()).isZero();
        node.process().use(program);
        node.start();
        for (ClusterNode each : cluster.nodes()) {
            observer.awaitInSync(each.id(), workload.name());
        }
        workload.awaitProgress();
    }

    /** Checks the refusal both while the old node is the active controller, and while it is not. */
    private static void refusesToFinalizeBeside(ClusterNode old, ClusterProcesses cluster) {
        Operator operator = new Operator(cluster.node(0).api().toString());
        operator.done("cluster", "transfer-controller", old.id());
        for (ClusterNode asked : List.of(cluster.node(0), old)) {
            Operator.Command unknownLevel =
                    new Operator(asked.api().toString()).run("cluster", "finalize");
            assertThat(unknownLevel.exitCode()).isEqualTo(1);
            assertThat(unknownLevel.err()).contains("runs an older version");
        }

        operator.done("cluster", "transfer-controller", 0);
        Operator.Command refused = operator.run("cluster", "finalize");
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.err())
                .contains(
                        "these nodes do not support feature level %d: node %d ("
                                .formatted(FeatureLevel.MAX, old.id()));
    }

    /** Starts the released build on a node that it cannot run, and returns what it logged. */
    private String logOfRefused(ClusterNode node) throws IOException {
        node.process().use(released);
        node.launch();
        assertThat(node.process().awaitEnd()).isNotZero();
        return node.process().log();
    }
}
