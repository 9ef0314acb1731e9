// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.quickstart;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.cluster.ClusterTables;
import io.taffrail.cli.node.LocalCluster;
import io.taffrail.cli.topic.TopicTables;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.TopicDescription;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the steps of {@code taffrail quickstart}: it starts three nodes, produces a file and reads
 * it back, and shows a failover.
 */
final class QuickstartTour {
    private static final String TOPIC = "quickstart";

    private final QuickstartPrinter narration;
    private final TemporaryCluster temporary;
    private final Path file;
    private LocalCluster cluster;

    QuickstartTour(QuickstartPrinter narration, TemporaryCluster temporary, Path file) {
        this.narration = narration;
        this.temporary = temporary;
        this.file = file;
    }

    LocalCluster run() throws IOException, InterruptedException {
        narration.step("Starting three nodes with data in " + temporary.directory(), this::start);
        try (TaffrailClient client =
                CliClientFactory.openTo(cluster.bootstrap(), Credentials.NONE)) {
            narration.step("Creating the topic '" + TOPIC + "'", () -> makeTopic(client));
            FileRoundTrip roundTrip = new FileRoundTrip(client, TOPIC, file);
            narration.step(
                    "Producing " + file + ", one record per line",
                    () ->
                            roundTrip.produce(narration.streams())
                                    + " records, each on the disks of at least two nodes");
            narration.step("Reading it back and comparing", () -> compare(roundTrip));
            show("The cluster and the topic", client);

            FailoverDemo failover =
                    new FailoverDemo(narration, cluster, client, temporary::isStopping);
            int killed = failover.killLeader(topic(client).partitions().get(0));
            narration.step("Reading the file back from the other nodes", () -> compare(roundTrip));
            show("Without node " + killed, client);

            failover.restart(killed, List.of(TOPIC));
            show("With node " + killed + " again", client);
        }
        return cluster;
    }

    private String start() throws IOException, InterruptedException {
        cluster = temporary.start();
        return "ready on " + cluster.bootstrap().replace(",", ", ");
    }

    private static String makeTopic(TaffrailClient client) {
        NewTopic topic =
                NewTopic.named(TOPIC)
                        .withPartitionCount(1)
                        .withReplicationFactor(3)
                        .withConfig("min.insync.replicas", "2");
        TaffrailClient.await(client.admin().createTopic(topic));
        return "three replicas; at least two must store a record before it is acknowledged";
    }

    private String compare(FileRoundTrip roundTrip) throws IOException {
        return "all " + roundTrip.compare(temporary::isStopping) + " bytes are equal";
    }

    private static TopicDescription topic(TaffrailClient client) {
        return TaffrailClient.await(client.admin().describeTopic(TOPIC, true));
    }

    private void show(String heading, TaffrailClient client) throws IOException {
        narration.say("\n" + heading + ":\n\n");
        ClusterTables.write(
                TaffrailClient.await(client.admin().describeCluster()), narration.streams().out());
        narration.say("\n");
        TopicTables.writePartitions(topic(client), narration.streams().out());
        narration.say("\n");
    }

    /** Explains how to start nodes that keep running, because these are about to stop. */
    void sayHowToStay() throws IOException {
        narration.say(
                """
                All steps succeeded. The nodes stop now, and their data is removed.

                To keep the nodes running until Ctrl-C:  bin/taffrail quickstart
                To run a cluster that keeps its data:    bin/taffrail dev-cluster --data DIR
                """);
    }

    /** Explains what to try while the nodes run. */
    void sayWhatNext(String console) throws IOException {
        narration.say(
                """
                All steps succeeded. While the nodes run, see them in a browser at %s
                or try these commands in another terminal:

                  export TAFFRAIL_BOOTSTRAP=%s
                  bin/taffrail consume %s
                  bin/taffrail produce %s --message hello
                  bin/taffrail topic describe %s
                  bin/taffrail cluster watch
                  kill -9 %d    # node 0, which is restarted after a few seconds

                To run a cluster that keeps its data:  bin/taffrail dev-cluster --data DIR
                Press Ctrl-C to stop the nodes and remove their data.
                """
                        .formatted(
                                console, cluster.bootstrap(), TOPIC, TOPIC, TOPIC, cluster.pid(0)));
    }
}
