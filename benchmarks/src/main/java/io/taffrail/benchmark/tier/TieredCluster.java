// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.control.BackupAdminCalls;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.cluster.tier.TierClient;
import io.taffrail.testsupport.StoreRelay;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Running cluster with its relay to the store, and clients of node 0. For one thread. */
final class TieredCluster implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final ClusterProcesses processes;
    private final StoreRelay relay;
    private final String prefix;
    private final TaffrailClient client;
    private final TaffrailClient patient;
    private final TierClient tiers;

    TieredCluster(ClusterProcesses processes, StoreRelay relay, String prefix) {
        this.processes = processes;
        this.relay = relay;
        this.prefix = prefix;
        this.client = TaffrailClient.connect(processes.bootstrap());
        this.patient =
                TaffrailClient.connect(
                        ClientSettings.of(processes.bootstrap()).withRequestTimeout(PATIENCE));
        this.tiers = new TierClient(processes.node(0).api());
    }

    ClusterProcesses processes() {
        return processes;
    }

    StoreRelay relay() {
        return relay;
    }

    /** Returns the cluster's folder in the bucket. */
    String prefix() {
        return prefix;
    }

    TaffrailClient client() {
        return client;
    }

    TierClient tiers() {
        return tiers;
    }

    BackupAdminCalls backups() {
        return RemoteAdmin.of(patient.admin()).backups();
    }

    CompletableFuture<?> takePoint() {
        return backups().create(false, false);
    }

    /** Creates a topic, and waits until its leaders answer. Returns its tier id, if it has one. */
    String create(NewTopic topic) throws InterruptedException {
        TaffrailClient.await(client.admin().createTopic(topic));
        return tiers.awaitAll(topic.topic(), "the leader answers", each -> each.hasOffsets())
                .getTierId();
    }

    void append(PartitionRef partition, long start, long end) {
        try (Producer producer = client.newProducer()) {
            NumberedRecords.append(producer, partition, start, end);
        }
    }

    /**
     * Fills an empty partition until some segments are closed, and waits until only the store has
     * them. Returns the log end offset.
     */
    long fillStore(PartitionRef partition, int segments, long segmentBytes)
            throws InterruptedException {
        // The records' overhead closes the last segment.
        long end = NumberedRecords.countOf(segments * segmentBytes);
        append(partition, 0, end);
        long uploadedEnd =
                tiers.awaitUploads(partition.topic(), segmentBytes)
                        .getPartitions(partition.partition())
                        .getTier()
                        .getUploadedEndOffset();
        tiers.awaitRemote(partition, uploadedEnd);
        return end;
    }

    static void await(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.call()) {
            require(System.nanoTime() - deadline < 0, "not within " + PATIENCE + ": " + what);
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    /** Ends the run if a measurement did not measure what it should. */
    static void require(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }

    @Override
    public void close() throws IOException {
        tiers.close();
        client.close();
        patient.close();
        processes.close();
        relay.close();
    }
}
