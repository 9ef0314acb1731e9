// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.tier;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.api.v1.RestoreTopicResponse;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.tier.NumberedRecords.Reading;
import io.taffrail.node.Taffrail;
import io.taffrail.node.storage.Mount;
import io.taffrail.testsupport.Seaweed;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Acceptance test of tiered storage: three nodes with small disks, and SeaweedFS. Needs root. */
@Tag("soak")
@Timeout(400)
class TieredClusterIT {
    private static final String TOPIC = "orders";
    private static final int NODES = 3;
    private static final long DISK_BYTES = 48 << 20;
    private static final long SEGMENT_BYTES = 2 << 20;

    /** Records that each partition gets in one step. */
    private static final long STEP = NumberedRecords.countOf(SEGMENT_BYTES);

    @TempDir private Path folder;
    private final List<Mount> disks = new ArrayList<>();
    private final Map<PartitionRef, Long> ends = new HashMap<>();
    private Seaweed store;

    @BeforeEach
    void prepare() throws Exception {
        for (int id = 0; id < NODES; id++) {
            Path data = Files.createDirectories(folder.resolve("node-" + id).resolve("data"));
            disks.add(Mount.tmpfs(data, DISK_BYTES));
            ends.put(PartitionRef.of(TOPIC, id), 0L);
        }
        store = Seaweed.start(folder.resolve("store"));
    }

    @AfterEach
    void release() throws IOException {
        for (Mount disk : disks) {
            disk.close();
        }
        if (store != null) {
            store.close();
        }
    }

    @Test
    void aClusterKeepsTenTimesItsDisksThroughFaultsAndANewOneRestoresThem() throws Exception {
        List<PartitionDescription> uploaded;
        try (ClusterProcesses cluster = startCluster()) {
            try (TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
                    TierClient tiers = new TierClient(cluster.node(0).api())) {
                await(
                        client.admin()
                                .createTopic(
                                        NewTopic.named(TOPIC)
                                                .withPartitionCount(NODES)
                                                .withConfig("remote.storage.enable", "true")
                                                .withConfig("segment.bytes", "" + SEGMENT_BYTES)
                                                .withConfig("local.retention.bytes", "1")));
                writeThroughFaults(cluster, client, tiers);
                replayThroughAnOutage(cluster, client);
                uploaded = tiers.awaitUploads(TOPIC, SEGMENT_BYTES).getPartitionsList();
            }
            for (ClusterNode node : cluster.nodes()) {
                node.kill();
                node.loseDisk();
            }
        }
        restore(uploaded);
    }

    private ClusterProcesses startCluster() throws IOException {
        return ClusterProcesses.start(
                folder,
                ClusterOptions.combined(NODES)
                        .with(store.settings().toArray(String[]::new))
                        .with("disk.reserve.bytes=" + SEGMENT_BYTES, "tier.cache.bytes=8388608"),
                node -> node.environment(store.environment()));
    }

    private void writeThroughFaults(
            ClusterProcesses cluster, TaffrailClient client, TierClient tiers) throws Exception {
        long steps = 10 * DISK_BYTES / (NODES * STEP * NumberedRecords.BYTES) + 1;
        try (Producer producer = client.newProducer();
                GroupConsumer member = join(client, "tail")) {
            Reading reading = new Reading(member::poll);
            for (long step = 0; step < steps; step++) {
                if (step == steps / 4 || step == 3 * steps / 4) {
                    int leader = tiers.describe(TOPIC).getPartitions(0).getLeaderId();
                    cluster.node(leader).kill();
                    appendStep(producer);
                    cluster.node(leader).start();
                    tiers.awaitAll(TOPIC, "all are in sync", each -> each.getIsrCount() == NODES);
                } else if (step == steps / 2) {
                    store.stop();
                    appendStep(producer);
                    reading.readTo(ends);
                    awaitReportedOutage(cluster);
                    store.restart();
                }
                appendStep(producer);
                reading.readTo(ends);
                tiers.awaitAll(
                        TOPIC,
                        "the disk has room for the next steps",
                        each ->
                                each.hasTier()
                                        && each.getOffsets().getLogEndOffset()
                                                        - each.getTier().getLocalStartOffset()
                                                <= 3 * STEP);
            }
        }
    }

    private void appendStep(Producer producer) {
        ends.forEach((each, end) -> NumberedRecords.append(producer, each, end, end + STEP));
        ends.replaceAll((each, end) -> end + STEP);
    }

    private void awaitReportedOutage(ClusterProcesses cluster) throws Exception {
        Deadline.await(
                "the metrics show the outage and an upload lag",
                () -> {
                    for (ClusterNode node : cluster.nodes()) {
                        if (node.process().metric("taffrail_tier_store_available") == 0
                                && node.process().metric("taffrail_tier_upload_lag") > 0) {
                            return true;
                        }
                    }
                    return false;
                });
        Taffrail command = new Taffrail(folder, cluster.node(0).api());
        Deadline.await(
                "cluster health names the outage",
                () -> {
                    Taffrail.Outcome health = command.runHere("cluster", "health");
                    return (health.out() + health.err()).contains("cannot use the object store");
                });
    }

    private void replayThroughAnOutage(ClusterProcesses cluster, TaffrailClient client)
            throws Exception {
        try (GroupConsumer member = join(client, "replay")) {
            Reading reading = new Reading(member::poll);
            reading.readTo(Map.of(PartitionRef.of(TOPIC, 0), STEP));
            double failedBefore = failedRequests(cluster);
            store.stop();
            while (failedRequests(cluster) < failedBefore + 30) {
                reading.poll();
            }
            assertThat(ends.keySet()).anyMatch(each -> reading.next(each) < ends.get(each));
            store.restart();
            reading.readTo(ends);
        }
    }

    private static double failedRequests(ClusterProcesses cluster) throws IOException {
        double sum = 0;
        for (ClusterNode node : cluster.nodes()) {
            sum += node.process().metric("taffrail_tier_failed_requests_total");
        }
        return sum;
    }

    private static GroupConsumer join(TaffrailClient client, String group) {
        return client.newGroupConsumer(
                group,
                List.of(TOPIC),
                GroupConsumerSettings.defaults().withStart(StartFrom.earliest()));
    }

    private void restore(List<PartitionDescription> uploaded) throws Exception {
        try (ClusterProcesses cluster = startCluster();
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
                TierClient tiers = new TierClient(cluster.node(0).api());
                Producer producer = client.newProducer()) {
            RestoreTopicResponse restored =
                    tiers.restore(RestoreTopicRequest.newBuilder().setTopic(TOPIC));
            assertThat(restored.getMissingPartitionsList()).isEmpty();
            for (PartitionDescription each : restored.getTopic().getPartitionsList()) {
                PartitionRef partition = PartitionRef.of(TOPIC, each.getPartition());
                long end = each.getOffsets().getLogEndOffset();
                assertThat(end)
                        .isBetween(
                                uploaded.get(each.getPartition()).getTier().getUploadedEndOffset(),
                                ends.get(partition));
                ends.put(partition, end);
            }
            appendStep(producer); // the new cluster assigns the same producer ids again (S14)
            NumberedRecords.checkAll(client, ends);
        }
    }
}
