// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.Election;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.model.batch.Partitioner;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Runner of the examples of the Python package, unchanged. For one thread. */
public final class PythonExamples implements AutoCloseable {
    static final Path EXAMPLES =
            Path.of("../..", "clients", "python", "examples").toAbsolutePath().normalize();
    private static final String TOPIC = "copied";
    private static final int BETWEEN_RESTARTS = 50;

    private final List<Process> processes = new ArrayList<>();
    private final Path folder;

    /** Creates a runner that writes the output of the examples into this folder. */
    public PythonExamples(Path folder) {
        this.folder = folder;
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
    }

    /**
     * Stops a leader, then kills the next one, which also coordinates the groups. That node stays
     * down.
     */
    public void runWhileLeadersRestart(ClusterProcesses cluster) throws Exception {
        Python.ready();
        try (TaffrailClient client = TaffrailClient.connect(cluster.bootstrap())) {
            NewTopic topic = NewTopic.named(TOPIC).withAssignments(List.of(List.of(0, 1, 2)));
            TaffrailClient.await(client.admin().createTopic(topic));
            Path read = folder.resolve("read");
            startReader(cluster, read);
            NumberedLines lines = new NumberedLines(producer(cluster));

            List<Path> shared = List.of(folder.resolve("first"), folder.resolve("second"));
            startMember("group_consumer.py", "ipv4:" + cluster.bootstrap(), shared.get(0));
            startMember("consumer.py", cluster.bootstrap(), shared.get(1));
            awaitMore(read);
            ClusterNode planned = leader(cluster, client);
            assertThat(planned.terminate()).isZero();
            planned.start();
            awaitMore(read);
            ClusterNode crashed = leader(cluster, client);
            for (Path output : shared) {
                moveCoordinator(client, output.getFileName().toString(), crashed);
            }
            crashed.kill();

            awaitMore(read);
            int sent = lines.end();
            assertRead(read, sent);
            for (Path output : shared) {
                assertReadInGroup(output, sent);
            }
        }
    }

    private Process producer(ClusterProcesses cluster) throws IOException {
        return start(
                Python.program(EXAMPLES.resolve("producer.py"), cluster.bootstrap(), TOPIC)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD));
    }

    private void startReader(ClusterProcesses cluster, Path output) throws IOException {
        start(
                Python.program(EXAMPLES.resolve("reader.py"), cluster.bootstrap(), TOPIC)
                        .redirectOutput(output.toFile()));
    }

    /** Starts the only member of a group that has the name of its output. */
    private void startMember(String example, String brokers, Path output) throws Exception {
        String group = output.getFileName().toString();
        start(
                Python.program(EXAMPLES.resolve(example), brokers, TOPIC, group)
                        .redirectOutput(output.toFile()));
        Deadline.await("the member reads", () -> Files.size(output) > 0);
    }

    private static void moveCoordinator(TaffrailClient client, String group, ClusterNode to)
            throws Exception {
        Deadline.await(
                "node " + to.id() + " coordinates " + group,
                () -> {
                    var partitions =
                            TaffrailClient.await(client.admin().describeTopic(TopicEntry.GROUPS))
                                    .partitions();
                    int partition =
                            Partitioner.partitionOf(
                                    group.getBytes(StandardCharsets.UTF_8), partitions.size());
                    TaffrailClient.await(
                            client.admin()
                                    .electLeaders(
                                            new Election(
                                                    Election.Type.CLEAN,
                                                    List.of(
                                                            PartitionRef.of(
                                                                    TopicEntry.GROUPS, partition)),
                                                    OptionalInt.of(to.id()))));
                    return partitions.get(partition).leaderId().equals(OptionalInt.of(to.id()));
                });
    }

    /** Checks that a member printed every line. After a failure, some repeat. */
    private static void assertReadInGroup(Path output, int to) throws Exception {
        List<String> all = IntStream.range(0, to).mapToObj(NumberedLines::line).toList();
        Deadline.require(
                "the group has read all lines",
                () -> Set.copyOf(Files.readAllLines(output)).containsAll(all));
    }

    private Process start(ProcessBuilder program) throws IOException {
        Process process = program.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        processes.add(process);
        return process;
    }

    private static ClusterNode leader(ClusterProcesses cluster, TaffrailClient client)
            throws Exception {
        AtomicInteger leader = new AtomicInteger();
        Deadline.await(
                "the partition has a leader",
                () -> {
                    var topic = TaffrailClient.await(client.admin().describeTopic(TOPIC));
                    leader.set(topic.partitions().get(0).leaderId().orElse(-1));
                    return leader.get() >= 0;
                });
        return cluster.node(leader.get());
    }

    private static void awaitMore(Path read) throws Exception {
        long target = Files.size(read) + BETWEEN_RESTARTS * NumberedLines.BYTES;
        Deadline.await("more lines are read", () -> Files.size(read) >= target);
    }

    private static void assertRead(Path read, int to) throws Exception {
        long bytes = to * NumberedLines.BYTES;
        Deadline.require("all lines are read", () -> Files.size(read) >= bytes);
        assertThat(Files.readAllLines(read))
                .isEqualTo(IntStream.range(0, to).mapToObj(NumberedLines::line).toList());
    }

    /**
     * Thread that writes numbered lines to a program, a hundred per second. More lines would only
     * take CPU time.
     */
    private static final class NumberedLines {
        /** Length of a line. Lines are long, so that the pipe holds only a few. */
        static final long BYTES = 400;

        private static final long PAUSE_NANOS = 10_000_000;

        private final Process program;
        private final Thread writing;
        private volatile boolean ending;
        private int next;

        NumberedLines(Process program) {
            this.program = program;
            this.writing = new Thread(this::write, "numbered-lines");
            writing.start();
        }

        static String line(int number) {
            return String.format(Locale.ROOT, "%0" + (BYTES - 1) + "d", number);
        }

        private void write() {
            try (Writer lines = program.outputWriter(StandardCharsets.UTF_8)) {
                while (!ending) {
                    lines.write(line(next) + "\n");
                    next++;
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e); // the program ended, which end() reports
            }
        }

        /** Returns the number after the last one, once the program has ended well. */
        int end() throws InterruptedException {
            ending = true;
            Deadline.join(writing);
            requireInTime(program.waitFor(60, TimeUnit.SECONDS), "the producer ends");
            assertThat(program.exitValue()).isZero();
            return next;
        }
    }
}
