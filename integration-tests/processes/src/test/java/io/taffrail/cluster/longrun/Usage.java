// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.longrun;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.load.NodeFigures;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Samples of the resources that nodes use, to find leaks. */
final class Usage {
    private static final long MIB = 1 << 20;

    /** Resource with the growth that counts as noise, such as from pools that fill. */
    private record Resource(String name, long noise) {}

    private final Map<Resource, List<Long>> samples = new LinkedHashMap<>();
    private final Duration segmentLifetime;

    /** Takes the longest time for which retention or compaction keeps a segment of the traffic. */
    Usage(Duration segmentLifetime) {
        this.segmentLifetime = segmentLifetime;
    }

    void sample(ClusterProcesses cluster, Path store) throws IOException {
        for (ClusterNode node : cluster.nodes()) {
            NodeProcess process = node.process();
            String ofNode = " of node " + node.id();
            add("heap" + ofNode, 8 * MIB, NodeFigures.afterCollection(process).heapBytes());
            add("threads" + ofNode, 12, (long) process.metric("jvm_threads_live_threads"));
            System.err.println("threads" + ofNode + ": " + threadsByName(process.pid()));
            add("open files" + ofNode, 60, (long) process.metric("process_files_open_files"));
            add("disk" + ofNode, 16 * MIB, sum(node.data().toFile(), File::length));
            add("files" + ofNode, 100, sum(node.data().toFile(), file -> isLive(file) ? 0 : 1));
        }
        long backups = sum(store.resolve("backups").toFile(), File::length);
        add("backups", 16 * MIB, backups);
        add(
                "tiered topics",
                MIB,
                Stream.of(store.toFile().listFiles((any, name) -> !name.equals("backups")))
                        .mapToLong(file -> sum(file, File::length))
                        .sum());
    }

    /**
     * Returns whether a file of a user's topic is too young to have leaked. The number of such
     * files swings by a segment for each partition, with the pauses that faults cause in the
     * traffic.
     */
    private boolean isLive(File file) {
        File log = file.getParentFile();
        long age = System.currentTimeMillis() - file.lastModified();
        return log.getParentFile().getName().equals("logs")
                && !log.getName().startsWith("__")
                && age < segmentLifetime.toMillis();
    }

    /** Counts threads by their names without numbers, so that a growth names its pool. */
    private static Map<String, Integer> threadsByName(long pid) {
        Map<String, Integer> counts = new TreeMap<>();
        for (File task : new File("/proc/" + pid + "/task").listFiles()) {
            try {
                String name = Files.readString(task.toPath().resolve("comm"));
                counts.merge(name.replaceAll("[\\d\\s#-]", ""), 1, Integer::sum);
            } catch (IOException e) {
                // The thread has just ended.
            }
        }
        return counts;
    }

    private void add(String name, long noise, long value) {
        samples.computeIfAbsent(new Resource(name, noise), first -> new ArrayList<>()).add(value);
    }

    /**
     * Uses {@link File}, because that takes a file which has just been deleted for an empty one.
     */
    private static long sum(File file, ToLongFunction<File> measure) {
        File[] children = file.listFiles();
        return children == null
                ? measure.applyAsLong(file)
                : Stream.of(children).mapToLong(child -> sum(child, measure)).sum();
    }

    /**
     * Compares the first third of the samples with the last. Takes the least of each, because
     * cleanups come in steps.
     */
    void requireFlat() {
        samples.forEach((resource, values) -> System.err.println(resource.name + ": " + values));
        assertThat(samples)
                .isNotEmpty()
                .allSatisfy((resource, values) -> {
                    int third = values.size() / 3;
                    long first = Collections.min(values.subList(0, third));
                    long last =
                            Collections.min(values.subList(values.size() - third, values.size()));
                    assertThat(last - first)
                            .as("growth of " + resource.name)
                            .isLessThanOrEqualTo(resource.noise);
                });
    }
}
