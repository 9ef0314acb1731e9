// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.node.config.ConfigException;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.RelativePaths;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node as a process: it loads the configuration, starts the {@link Node}, waits for a signal
 * or a fatal failure, and returns the exit code.
 */
public final class NodeRunner {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRunner.class);

    /** Time that a stop may take besides {@code api.stop.grace.ms}. */
    private static final Duration STOP_WORK = Duration.ofSeconds(50);

    /** Exit code after a clean stop. */
    public static final int EXIT_OK = 0;

    /** Exit code if the node could not start or could not continue. */
    public static final int EXIT_FAILED = 1;

    /** Exit code if the configuration is invalid. */
    public static final int EXIT_USAGE = 2;

    private NodeRunner() {}

    /**
     * Runs a node until SIGTERM or SIGINT stops it, or until it cannot continue. Prints the reason
     * for a failure to stderr. A second signal ends the process at once, without handing over
     * leaderships.
     *
     * @param configFile the YAML file; empty if there is none
     * @param sets values of {@code --set}, each {@code key=value}
     * @param environment variables of the process
     * @param ending ends the node when completed; the value is the exit code, and {@link #EXIT_OK}
     *     stops the node cleanly, like the first signal
     * @return the exit code of the process
     */
    public static int run(
            Optional<Path> configFile,
            List<String> sets,
            Map<String, String> environment,
            KafkaPort.Starter kafka,
            CompletableFuture<Integer> ending) {
        return load(configFile, sets, environment)
                .map(config -> run(config, configFile, kafka, ending, node -> {}))
                .orElse(EXIT_USAGE);
    }

    /**
     * Runs a node that has only these settings, and logs only warnings and errors.
     *
     * @param started called on this thread when the node listens, which is before it is ready
     */
    public static int runQuietly(
            List<String> sets,
            KafkaPort.Starter kafka,
            CompletableFuture<Integer> ending,
            Consumer<Node> started) {
        Optional<NodeConfig> config = load(Optional.empty(), sets, Map.of());
        Logging.hideBelowWarnings();
        return config.map(valid -> run(valid, Optional.empty(), kafka, ending, started))
                .orElse(EXIT_USAGE);
    }

    /** Prepares the process for a configuration. Prints the errors of an invalid one. */
    private static Optional<NodeConfig> load(
            Optional<Path> configFile, List<String> sets, Map<String, String> environment) {
        NameLookups.forgetSoon();
        NodeConfig config;
        try {
            config = NodeConfig.load(configFile, environment, sets);
        } catch (ConfigException e) {
            System.err.println(e.getMessage());
            return Optional.empty();
        }
        Logging.configure(config.logFormat());
        RelativePaths.warnings(config.settings(), configFile).forEach(LOG::warn);
        return Optional.of(config);
    }

    private static int run(
            NodeConfig config,
            Optional<Path> configFile,
            KafkaPort.Starter kafka,
            CompletableFuture<Integer> ending,
            Consumer<Node> started) {
        StopSignals.listen(count -> onSignal(count, ending));
        AtomicReference<String> deathCause = new AtomicReference<>();
        // A task that may fail without harm catches its own exceptions. An exception or error that
        // arrives here left work undone, and no other code will finish it.
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
            LOG.error("thread {} ended because of an unexpected failure", thread.getName(), thrown);
            die("thread " + thread.getName() + " ended: " + thrown, deathCause, ending);
        });
        try (Node node =
                Node.start(config, NodeEnvironment.LOCAL, why -> die(why, deathCause, ending))) {
            node.serveKafka(kafka);
            LOG.info(
                    "node {} serves its API on {}, metrics and health on {}",
                    config.nodeId(),
                    node.apiAddress(),
                    node.httpAddress());
            started.accept(node);
            int exitCode = ending.join();
            Duration grace =
                    exitCode == EXIT_OK ? config.limits().api().stopGrace() : Duration.ZERO;
            haltIfItHangs(STOP_WORK.plus(grace));
            if (exitCode == EXIT_OK) {
                node.stop();
            }
            return exitCode;
        } catch (NodeStartException e) {
            System.err.println(
                    "taffrail: the node cannot start: "
                            + e.getMessage()
                            + RelativePaths.missing(config.settings(), configFile).stream()
                                    .map(note -> ". " + note)
                                    .collect(Collectors.joining()));
            return EXIT_FAILED;
        }
    }

    /**
     * Ends the process if a part of the node does not stop in time, because other programs may wait
     * for the process to end.
     */
    private static void haltIfItHangs(Duration limit) {
        Thread watchdog =
                new Thread(
                        () -> {
                            try {
                                // In steps of one second, so that a pause of the process,
                                // such as a laptop's sleep, counts as one second only.
                                for (long i = 0; i < limit.toSeconds(); i++) {
                                    TimeUnit.SECONDS.sleep(1);
                                }
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                            System.err.println(
                                    "taffrail: the node did not stop within "
                                            + limit.toSeconds()
                                            + " s, so the process ends now; the next start"
                                            + " recovers as after a crash");
                            Runtime.getRuntime().halt(EXIT_FAILED);
                        },
                        "stop-watchdog");
        watchdog.setDaemon(true);
        watchdog.start();
    }

    private static void onSignal(int count, CompletableFuture<Integer> ending) {
        if (count == 1) {
            LOG.info("stopping; send a second signal to stop at once");
            ending.complete(EXIT_OK);
        } else {
            LOG.warn("stopping at once; the next start recovers as after a crash");
            Runtime.getRuntime().halt(EXIT_FAILED);
        }
    }

    private static void die(
            String why, AtomicReference<String> deathCause, CompletableFuture<Integer> ending) {
        if (deathCause.compareAndSet(null, why) && !ending.isDone()) {
            LOG.error("the node cannot continue: {}", why);
            System.err.println("taffrail: the node cannot continue: " + why);
        }
        ending.complete(EXIT_FAILED);
    }
}
