// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.NewTopic;
import io.taffrail.workload.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the pods of the Kubernetes manifest as containers, with clients that fail after five seconds
 * without success. Needs root, podman and the image. {@code -Dpods.manifest} names another rendered
 * manifest, and {@code -Dpods.dns.seconds} the time for which a DNS server would cache old
 * addresses.
 */
@Timeout(1800)
@Tag("soak")
class StatefulSetIT {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * Time between two records of a producer. The loss of the active controller's pod takes an
     * election and a session timeout, so {@link #PATIENCE} leaves no time for overloaded cores.
     */
    private static final Duration INTERVAL = Duration.ofMillis(100);

    private static final Path MANIFEST = Path.of("../..", "deploy", "kubernetes", "taffrail.yaml");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private Pods pods;
    private Workload workload;

    @Test
    void clientsNoticeNoneOfTheDocumentedProcedures() throws Exception {
        PodTemplate template =
                PodTemplate.read(Path.of(System.getProperty("pods.manifest", MANIFEST.toString())));
        Podman.require(template.image());
        try (Pods started =
                new Pods(
                        folder,
                        template,
                        Duration.ofSeconds(Long.getLong("pods.dns.seconds", 0)))) {
            pods = started;
            pods.scale(3);
            try (Workload begun =
                    Workload.beginImpatient(
                            template.serviceHost() + ":9650",
                            pods::data,
                            NewTopic.named("steady").withPartitionCount(6),
                            INTERVAL,
                            PATIENCE)) {
                workload = begun;
                workload.awaitProgress();
                pods.restartAll();
                workload.awaitProgress();
                loseVolume(2);
                workload.awaitProgress();
                growToFive();
                workload.awaitProgress();
                removeLast(4);
                removeLast(3);
                awaitHealthy();
                assertThat(workload.judge()).isEmpty();
                assertThat(workload.failures()).isEmpty();
                loseMajority();
                installAgain();
            }
        }
    }

    /** Loses a pod with its volume, and follows "A lost volume" in {@code docs/kubernetes.md}. */
    private void loseVolume(int ordinal) throws Exception {
        pods.lose(ordinal);
        workload.awaitProgress();
        pods.create(ordinal);
        Deadline.await(
                "node " + ordinal + " waits for the old disk",
                () -> pods.log(ordinal).contains("taffrail cluster replace-disk " + ordinal));
        assertThat(pods.answersReady(ordinal)).isFalse();
        assertThat(pods.done("cluster", "replace-disk", Integer.toString(ordinal)))
                .contains("the old disk is declared lost")
                .contains("its current disk has the vote");
        pods.awaitReady(ordinal);
    }

    private void growToFive() throws Exception {
        pods.scale(5);
        pods.done("cluster", "reassign", "--balance", "--watch");
        assertThat(pods.done("cluster", "describe")).contains("no, because it holds");
    }

    /** Follows "Fewer brokers" in {@code docs/cluster-size.md}. */
    private void removeLast(int ordinal) throws Exception {
        String id = Integer.toString(ordinal);
        assertThat(pods.done("broker", "decommission", id)).contains("is empty");
        assertThat(pods.done("cluster", "describe")).containsPattern(" " + id + " .* yes");
        pods.scale(ordinal);
        assertThat(pods.done("broker", "unregister", id)).contains("is unregistered");
    }

    /**
     * Kills two of three controllers. The third node must stay in the Service for clients, because
     * it still serves the partitions that it leads.
     */
    private void loseMajority() throws Exception {
        String partition = "--partition=" + workload.awaitPartitionLedBy(0);
        pods.kill(2);
        pods.kill(1);
        Deadline.await(
                "the first node misses a leader of the controllers",
                () -> pods.log(0).contains("the controllers have no leader: "));
        assertThat(pods.answersReady(0)).isTrue();
        pods.done("consume", "steady", partition, "--max-records=1");
        pods.scale(3);
        awaitHealthy();
    }

    /** Deletes all pods at once, as {@code helm uninstall} does, and starts with their volumes. */
    private void installAgain() throws Exception {
        pods.deleteAll();
        pods.scale(3);
        awaitHealthy();
        pods.done("consume", "steady", "--max-records=1");
    }

    private void awaitHealthy() throws Exception {
        Deadline.await(
                "the cluster is healthy", () -> pods.run(0, "cluster", "health").exitCode() == 0);
    }
}
