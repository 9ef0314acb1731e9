// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.testsupport.Seaweed;
import io.taffrail.testsupport.StoreRelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Surroundings that all parts of a run share. For one thread. */
record Site(Path folder, SlowStore store, Scale scale, Report report) {
    /** Returns a name for a folder in the bucket that no other cluster of this run has. */
    String newPrefix() throws IOException {
        return Files.createTempDirectory(folder, "prefix-").getFileName().toString();
    }

    /** Starts a cluster that has a folder of its own in the bucket. */
    TieredCluster start(ClusterOptions options) throws Exception {
        return start(options, newPrefix(), "1g");
    }

    /**
     * Starts a cluster whose nodes have the options of {@code bin/taffrail}, and share a relay.
     *
     * @param heap value of {@code -Xmx}
     */
    TieredCluster start(ClusterOptions options, String prefix, String heap) throws Exception {
        return start(options, prefix, heap, store.newRelay());
    }

    /** Starts a cluster on a store that keeps no records. */
    TieredCluster start(ClusterOptions options, SinkServer sink) throws Exception {
        return start(options, newPrefix(), "1g", SlowStore.relayTo(sink.endpoint()));
    }

    private TieredCluster start(
            ClusterOptions options, String prefix, String heap, StoreRelay relay) throws Exception {
        String jvm = System.getProperty("tier.node.options", "") + " -Xmx" + heap;

        Path home = Files.createTempDirectory(folder, "cluster-");
        ClusterProcesses processes =
                ClusterProcesses.start(
                        home,
                        options.withJvmOptions(jvm.strip().split(" +"))
                                .with(
                                        Seaweed.settings(relay.endpoint(), prefix)
                                                .toArray(String[]::new)),
                        node -> node.environment(store.server().environment()));
        return new TieredCluster(processes, relay, prefix);
    }

    /** Returns a topic without tiering that has the segments of a tiered one. */
    NewTopic plainTopic(String name) {
        return NewTopic.named(name)
                .withConfig("segment.bytes", Long.toString(scale.segmentBytes()));
    }

    NewTopic tieredTopic(String name) {
        return plainTopic(name).withConfig("remote.storage.enable", "true");
    }

    /** Returns a tiered topic whose brokers delete each segment after its upload. */
    NewTopic remoteTopic(String name) {
        return tieredTopic(name).withConfig("local.retention.bytes", "0");
    }

    static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
