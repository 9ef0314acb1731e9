// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Pods of a StatefulSet, each one as a container on this machine. This class does what the
 * StatefulSet's controller and the kubelet do: it creates, replaces and deletes pods in their
 * order, and each new pod gets another IP address. Volumes are folders, which remain when a pod is
 * deleted.
 */
final class Pods implements AutoCloseable {
    private static final Duration TO_GET_READY = Duration.ofMinutes(3);

    private final Path folder;
    private final PodTemplate template;
    private final String network = "taffrail-test-" + ProcessHandle.current().pid();
    private final NavigableMap<Integer, Pod> running = new ConcurrentSkipListMap<>();
    private final PodNames names;

    /**
     * Creates the network. There are no pods yet.
     *
     * @param dnsDelay time until others find a new pod under its name
     */
    Pods(Path folder, PodTemplate template, Duration dnsDelay) throws IOException {
        this.folder = folder;
        this.template = template;
        Podman.done("network", "create", network);
        names =
                new PodNames(
                        folder.resolve("hosts"),
                        dnsDelay,
                        template.serviceHost(),
                        this::anyReadyAddress);
    }

    /** Returns the address of a pod that is ready, as the Service for clients chooses it. */
    private Optional<String> anyReadyAddress() {
        List<Pod> ready = new ArrayList<>(running.values().stream().filter(Pod::isReady).toList());
        Collections.shuffle(ready);
        return ready.stream().map(Pod::address).findFirst();
    }

    /** Returns the folder of a pod's volume. */
    Path data(int ordinal) {
        return folder.resolve("data-" + template.pod(ordinal));
    }

    /** Changes the number of pods, as {@code kubectl scale} does, and waits until all are ready. */
    void scale(int replicas) throws Exception {
        while (!running.isEmpty() && running.lastKey() >= replicas) {
            delete(running.lastKey());
        }
        for (int ordinal = 0; ordinal < replicas; ordinal++) {
            if (!running.containsKey(ordinal)) {
                create(ordinal);
            }
        }
        for (int ordinal = 0; ordinal < replicas; ordinal++) {
            awaitReady(ordinal);
        }
    }

    /**
     * Replaces all pods, as {@code kubectl rollout restart} does: the last one first, and each one
     * when the one before is ready.
     */
    void restartAll() throws Exception {
        for (int ordinal : running.descendingKeySet().toArray(Integer[]::new)) {
            delete(ordinal);
            create(ordinal);
            awaitReady(ordinal);
        }
    }

    /** Creates a pod, without waiting until it is ready. */
    void create(int ordinal) throws IOException {
        String container = network + "-" + ordinal;
        Path scratch = Files.createTempDirectory(folder, template.pod(ordinal) + "-");
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "run",
                                "--detach",
                                "--name=" + container,
                                "--network=" + network,
                                "--dns=none",
                                "--volume=" + folder.resolve("hosts") + ":/etc/hosts:ro"));
        command.addAll(template.arguments(ordinal, data(ordinal), scratch));
        Podman.done(command);
        String address =
                Podman.done(
                        "inspect",
                        "--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}",
                        container);
        running.put(ordinal, new Pod(container, address, template));
        names.publish(template.hosts(ordinal), Optional.of(address));
        report("created " + template.pod(ordinal) + " with address " + address);
    }

    /** Waits until a pod is ready. */
    void awaitReady(int ordinal) throws Exception {
        Pod pod = running.get(ordinal);
        boolean ready =
                Deadline.isMet(TO_GET_READY, () -> pod.isReady() || !isRunning(pod.container()));
        assertThat(ready && pod.isReady())
                .as("%s is ready; its log: %s", template.pod(ordinal), log(ordinal))
                .isTrue();
        report(template.pod(ordinal) + " is ready");
    }

    private static boolean isRunning(String container) throws IOException {
        return state(container, "Running").equals("true");
    }

    private static String state(String container, String field) throws IOException {
        return Podman.done("inspect", "--format={{.State." + field + "}}", container);
    }

    /** Returns whether the readiness probe of a pod succeeds now. */
    boolean answersReady(int ordinal) {
        return running.get(ordinal).answersReady();
    }

    /** Returns what the present container of a pod has logged. */
    String log(int ordinal) throws IOException {
        return Podman.done("logs", running.get(ordinal).container());
    }

    /** Deletes a pod and keeps its volume. The node must end by itself, and without an error. */
    void delete(int ordinal) throws Exception {
        delete(List.of(ordinal));
    }

    /** Deletes all pods at once and keeps their volumes, as {@code helm uninstall} does. */
    void deleteAll() throws Exception {
        delete(List.copyOf(running.keySet()));
    }

    private void delete(List<Integer> ordinals) throws Exception {
        List<String> stop = new ArrayList<>();
        int left = template.graceSeconds() - template.preStopSeconds();
        stop.addAll(List.of("stop", "--time=" + left));
        for (int ordinal : ordinals) {
            running.get(ordinal).close();
            stop.add(running.get(ordinal).container());
        }
        TimeUnit.SECONDS.sleep(template.preStopSeconds());
        Podman.done(stop);
        for (int ordinal : ordinals) {
            String exitCode = state(running.get(ordinal).container(), "ExitCode");
            remove(ordinal);
            assertThat(exitCode).as("exit code of " + template.pod(ordinal)).isEqualTo("0");
        }
    }

    /** Kills a pod and keeps its volume. */
    void kill(int ordinal) throws IOException {
        Podman.done("kill", running.get(ordinal).container());
        remove(ordinal);
    }

    /** Kills a pod and deletes its volume, as when a machine with a local disk is lost. */
    void lose(int ordinal) throws IOException {
        kill(ordinal);
        Files.move(data(ordinal), folder.resolve("lost-" + template.pod(ordinal)));
    }

    private void remove(int ordinal) throws IOException {
        Pod pod = running.get(ordinal);
        pod.close();
        Files.writeString(
                folder.resolve(template.pod(ordinal) + ".log"),
                log(ordinal) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        Podman.done("rm", "--force", "--volumes", pod.container());
        running.remove(ordinal);
        names.publish(template.hosts(ordinal), Optional.empty());
        report("deleted " + template.pod(ordinal));
        assertThat(pod.isDead()).as("probes of %s failed", template.pod(ordinal)).isFalse();
    }

    /** Runs {@code taffrail} in a pod, as {@code kubectl exec} does. */
    Podman.Outcome run(int ordinal, String... arguments) throws IOException {
        report("taffrail " + String.join(" ", arguments));
        Podman.Outcome outcome =
                Podman.run(
                        Stream.concat(
                                        Stream.of(
                                                "exec",
                                                running.get(ordinal).container(),
                                                "taffrail"),
                                        Arrays.stream(arguments))
                                .toList());
        report(outcome.output());
        return outcome;
    }

    /** Runs {@code taffrail} in the first pod. It must succeed. Returns its output. */
    String done(String... arguments) throws IOException {
        Podman.Outcome outcome = run(0, arguments);
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
        return outcome.output();
    }

    private static void report(String event) {
        System.err.println(Instant.now() + " " + event.strip());
    }

    @Override
    public void close() throws IOException {
        try {
            for (int ordinal : running.keySet()) {
                remove(ordinal);
            }
        } finally {
            names.close();
            Podman.done("network", "rm", "--force", network);
        }
    }
}
