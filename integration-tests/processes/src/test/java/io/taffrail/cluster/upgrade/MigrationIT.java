// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Upgrades three nodes of each release whose feature level this build does not serve (P31). */
@Timeout(1800) // the first run compiles the released builds
@Tag("soak")
class MigrationIT {
    private static final int LAST = 2;
    private static final int NEWCOMER = 7;

    /**
     * Time for which clients try again. By default, a transaction gives up before nodes are back.
     */
    private static final Duration OUTAGE = Duration.ofMinutes(2);

    @TempDir private Path folder;

    static Stream<Release> releases() {
        return Arrays.stream(Release.values())
                .filter(release -> release.featureLevel() < FeatureLevel.SERVED);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void twoOfThreeKilledNodesMigrateAndLoseNothing(Release release) throws Exception {
        List<String> old = ReleasedBuild.of(release).java();
        try (ClusterProcesses cluster = start(old);
                Workload workload = work(cluster, release)) {
            refusesARollingStart(cluster.node(0), old);
            workload.awaitProgress();
            for (ClusterNode node : cluster.nodes()) {
                node.kill();
            }

            launch(cluster.node(0), NodeProcess.presentProgram());
            launch(cluster.node(1), NodeProcess.presentProgram());
            cluster.node(0).awaitReady();
            cluster.node(1).awaitReady();
            workload.awaitProgress();
            Operator operator = new Operator(cluster.node(0).api().toString());
            assertThat(operator.done("cluster", "describe").out()).contains("feature level 5");

            cluster.node(LAST).loseDisk(); // it is gone for good, and another one takes its place
            cluster.addBroker(NEWCOMER);
            operator.done("cluster", "remove-controller", LAST);
            operator.done("broker", "decommission", LAST);
            operator.done("broker", "unregister", LAST);
            assertThat(operator.done("cluster", "finalize").err()).contains("feature level 6");
            assertThat(workload.judge()).isEmpty();
            assertThat(workload.failures()).isEmpty();
        }
    }

    /** Its controller would skip the migration, and keep the wrong state after its upgrade. */
    @ParameterizedTest
    @MethodSource("releases")
    void aNodeThatMissedTheMigrationLearnsNothingBeforeItsUpgrade(Release release)
            throws Exception {
        List<String> old = ReleasedBuild.of(release).java();
        try (ClusterProcesses cluster = start(old);
                Observer observer = new Observer(cluster);
                Workload workload = work(cluster, release)) {
            workload.awaitProgress();
            ClusterNode late = cluster.node(LAST);
            late.pause();
            for (int id : List.of(0, 1)) {
                cluster.node(id).kill();
            }
            for (int id : List.of(0, 1)) {
                launch(cluster.node(id), NodeProcess.presentProgram());
            }
            cluster.node(0).awaitReady();
            workload.awaitProgress();

            late.resume();
            assertThat(late.process().awaitEnd()).isNotZero();
            assertThat(late.process().log())
                    .contains("start a newer version of Taffrail on this node")
                    .doesNotContain("skipping it");

            launch(late, NodeProcess.presentProgram());
            late.awaitReady();
            observer.awaitInSync(LAST, workload.name());
            Operator operator = new Operator(late.api().toString());
            operator.done("cluster", "transfer-controller", LAST);
            operator.done("topic", "create", "new", "--config", "backup.enable=false");
            assertThat(workload.judge()).isEmpty();
            assertThat(workload.failures()).isEmpty();

            late.kill();
            launch(late, ReleasedBuild.of(Release.latest()).java());
            assertThat(late.process().awaitEnd()).isNotZero();
            assertThat(late.process().log()).contains("has format version 6");
        }
    }

    private ClusterProcesses start(List<String> program) throws IOException {
        return ClusterProcesses.start(
                folder, ClusterOptions.combined(3), node -> node.use(program));
    }

    private static Workload work(ClusterProcesses cluster, Release release) {
        Workload workload =
                Workload.beginWithTimeouts(cluster, FaultyCluster.topic("orders", 3, 0), OUTAGE);
        if (release.featureLevel() >= 3) {
            workload = workload.withTransactions(FaultyCluster.topic("invoices", 3, 0));
        }
        return release.featureLevel() >= 2 ? workload.withGroup() : workload;
    }

    /** Tries this build on a node while the others run, and then starts the former build again. */
    private static void refusesARollingStart(ClusterNode node, List<String> old)
            throws IOException {
        assertThat(node.terminate()).isZero();
        Map<Path, String> before = files(node.data());
        launch(node, NodeProcess.presentProgram());
        assertThat(node.process().awaitEnd()).isEqualTo(1);
        assertThat(node.process().log())
                .contains("still run an older version: node 1 at ", ", node 2 at ")
                .contains(FeatureLevel.MIGRATION_STEPS);
        assertThat(files(node.data())).isEqualTo(before);
        launch(node, old);
        node.awaitReady();
    }

    private static void launch(ClusterNode node, List<String> program) throws IOException {
        node.process().use(program);
        node.launch();
    }

    private static Map<Path, String> files(Path data) throws IOException {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(data)) {
            for (Path path : all.toList()) {
                files.put(path, Files.size(path) + " bytes at " + Files.getLastModifiedTime(path));
            }
        }
        return files;
    }
}
