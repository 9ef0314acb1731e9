// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.node.DevAuthority;
import io.taffrail.client.Credentials;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replaces a released build by this one, node by node, in a cluster with active clients. Before the
 * upgrade is finalized, the way back is open.
 */
@Timeout(1800) // the first run compiles the released build
@Tag("upgrade")
@Tag("also-soak")
@ParameterizedClass
@MethodSource("io.taffrail.node.Release#toRun")
class RollingUpgradeIT {
    private static final int NODES = 3;
    private static final int LAST = NODES - 1;
    private static final int NEWCOMER = 7;

    @Parameter private Release release;
    @TempDir private Path folder;
    private List<String> released;

    @BeforeEach
    void compile() throws Exception {
        released = ReleasedBuild.of(release).java();
    }

    @Tag("soak")
    @Test
    void anUpgradeAndTheWayBackLoseRepeatAndReorderNothing() throws Exception {
        ClusterOptions options = ClusterOptions.combined(NODES);
        Credentials client = Credentials.NONE;
        if (release.hasGroupsAndRules()) {
            DevAuthority authority = DevAuthority.create(folder);
            options = withTls(options, authority.issueNode("node"));
            client = authority.issueClient("admin");
        }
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
        try (ClusterProcesses cluster = startReleased(ClusterOptions.combined(NODES));
                Observer observer = new Observer(cluster);
                Workload workload = work(cluster, Credentials.NONE)) {
            for (ClusterNode node : cluster.nodes()) {
                if (node.id() == LAST) {
                    refusesToFinalizeBeside(node, cluster);
                }
                replace(node, cluster, observer, workload, NodeProcess.presentProgram());
            }
            Operator operator = new Operator(cluster);
            assertThat(operator.done("cluster", "describe").out())
                    .contains(
                            "feature level " + release.featureLevel(),
                            "run 'taffrail cluster finalize'");
            if (!release.hasQueuesAndTiers()) {
                Operator.Command tiered =
                        operator.run(
                                "topic", "create", "old", "--config", "remote.storage.enable=true");
                assertThat(tiered.exitCode()).isEqualTo(1);
                assertThat(tiered.err()).contains("remote.storage.enable needs feature level 4");
            }
            assertThat(operator.done("cluster", "finalize", "--dry-run").err())
                    .contains("all nodes support feature level " + FeatureLevel.MAX);
            assertThat(operator.done("cluster", "finalize").err())
                    .contains("the cluster is now at feature level " + FeatureLevel.MAX);
            assertThat(operator.done("cluster", "finalize").err()).contains("nothing to do");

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
        Workload workload =
                Workload.begin(cluster, FaultyCluster.topic("orders", NODES, 0), client)
                        .withReaderInRack(0);
        if (release.hasTransactions()) {
            workload = workload.withTransactions(FaultyCluster.topic("invoices", NODES, 0));
        }
        return release.hasGroupsAndRules() ? workload.withGroup() : workload;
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
    private void refusesToFinalizeBeside(ClusterNode old, ClusterProcesses cluster) {
        Operator operator = new Operator(cluster.node(0).api().toString());
        operator.done("cluster", "transfer-controller", old.id());
        for (ClusterNode asked : List.of(cluster.node(0), old)) {
            Operator.Command unknownLevel =
                    new Operator(asked.api().toString()).run("cluster", "finalize");
            assertThat(unknownLevel.exitCode()).isEqualTo(1);
            boolean lacksMethod = asked.id() == old.id() && release.featureLevel() == 1;
            assertThat(unknownLevel.err())
                    .contains(
                            lacksMethod
                                    ? "FinalizeFeatureLevel: it is older than this client"
                                    : "runs an older version");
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
