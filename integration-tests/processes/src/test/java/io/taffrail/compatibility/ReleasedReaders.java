// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.model.HostPort;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Commands of a released build that keep reading a topic: alone, and in the group "readers". */
final class ReleasedReaders implements AutoCloseable {
    static final String TOPIC = "transactional";

    private static final String GROUP = "readers";
    private static final String UNTIL_END = "until-end";

    private final ReleasedBuild released;
    private final HostPort api;
    private final Path folder;
    private final ManagedChannel channel;
    private final Map<Path, Process> byOutput = new LinkedHashMap<>();

    ReleasedReaders(ReleasedBuild released, HostPort api, Path folder) {
        this.released = released;
        this.api = api;
        this.folder = folder;
        this.channel =
                Grpc.newChannelBuilder(api.toString(), InsecureChannelCredentials.create()).build();
    }

    Channel channel() {
        return channel;
    }

    void start() throws IOException {
        start("alone");
        start("member", "--group", GROUP);
    }

    private void start(String name, String... options) throws IOException {
        List<String> command = released.java();
        command.addAll(
                List.of("io.taffrail.cli.Main", "--bootstrap", api.toString(), "consume", TOPIC));
        command.addAll(List.of(options));
        Path output = folder.resolve(name);
        byOutput.put(
                output,
                new ProcessBuilder(command)
                        .redirectOutput(output.toFile())
                        .redirectError(folder.resolve(name + ".err").toFile())
                        .start());
    }

    /** Starts a further reader, which stops at the present end of the topic. */
    void startUntilEnd() throws IOException {
        start(UNTIL_END, "--until-end");
    }

    /** Checks that the reader of {@link #startUntilEnd} ends with exactly the values. */
    void requireEnded(String... values) throws Exception {
        Path output = folder.resolve(UNTIL_END);
        Deadline.await("the read to the end has ended", () -> !byOutput.get(output).isAlive());
        assertThat(byOutput.remove(output).exitValue()).isZero();
        assertThat(Files.readAllLines(output)).containsExactly(values);
    }

    /** Checks that these readers and a new one get exactly the values, and the group's lag. */
    void requireAtEnd(long lag, String... values) throws Exception {
        requireWaiting(lag, values);
        assertThat(run("consume", TOPIC, "--until-end").lines()).containsExactly(values);
        requireOnly(values);
    }

    /** Checks that these readers get exactly the values and wait for more, and the group's lag. */
    void requireWaiting(long lag, String... values) throws Exception {
        for (Path output : byOutput.keySet()) {
            Deadline.require(
                    output + " has all values",
                    () -> Files.readAllLines(output).size() >= values.length);
        }
        // A released member commits the offset after its last record, not that after a marker.
        Deadline.await("the group has the lag " + lag, () -> hasLag(lag));
        assertThat(run("group", "describe", GROUP))
                .containsPattern("(?m)^" + TOPIC + " +0 +\\d+ +" + lag + " ");
        requireOnly(values);
    }

    private void requireOnly(String... values) throws IOException {
        for (Path output : byOutput.keySet()) {
            assertThat(Files.readAllLines(output)).as("%s", output).containsExactly(values);
        }
        assertThat(byOutput.values()).allMatch(Process::isAlive);
    }

    private String run(String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of("--bootstrap", api.toString()));
        all.addAll(List.of(arguments));
        ReleasedBuild.Outcome outcome = released.runForStdout(all);
        assertThat(outcome.exitCode()).as("exit code of %s", all).isZero();
        return outcome.out();
    }

    private boolean hasLag(long lag) {
        return GroupServiceGrpc.newBlockingStub(channel)
                .describeGroup(DescribeGroupRequest.newBuilder().setGroupId(GROUP).build())
                .getPartitionsList()
                .stream()
                .anyMatch(
                        partition -> partition.hasLagRecords() && partition.getLagRecords() == lag);
    }

    @Override
    public void close() {
        byOutput.values().forEach(process -> process.destroyForcibly().onExit().join());
        channel.shutdownNow();
    }
}
