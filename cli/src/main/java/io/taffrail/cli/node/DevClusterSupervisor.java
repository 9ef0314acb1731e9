// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.StandardError;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;

/**
 * Restarts the nodes of {@code taffrail dev-cluster} after they have ended. It waits a few seconds
 * before each restart, so that users can watch how the other nodes continue. A node that ended soon
 * after its start is not restarted, because it would end again.
 */
public final class DevClusterSupervisor {
    private static final Duration PAUSE = Duration.ofSeconds(5);
    private static final Duration LOOK_EVERY = Duration.ofMillis(200);
    private static final Duration LONG_LIFE = Duration.ofSeconds(10);

    private final LocalCluster cluster;
    private final StandardError err;
    private final Duration pause;
    private final Duration longLife;
    private final Set<Integer> givenUp = new TreeSet<>();

    public DevClusterSupervisor(LocalCluster cluster, StandardError err) {
        this(cluster, err, PAUSE, LONG_LIFE);
    }

    DevClusterSupervisor(
            LocalCluster cluster, StandardError err, Duration pause, Duration longLife) {
        this.cluster = cluster;
        this.err = err;
        this.pause = pause;
        this.longLife = longLife;
    }

    /**
     * Restarts nodes until the cluster is being stopped.
     *
     * @throws CommandFailedException if no node is left
     */
    public void run() throws IOException, InterruptedException {
        while (!cluster.isStopping()) {
            for (int node = 0; node < cluster.size(); node++) {
                if (!cluster.process(node).isAlive()
                        && !givenUp.contains(node)
                        && !cluster.isStopping()) {
                    ended(node);
                }
            }
            Thread.sleep(LOOK_EVERY.toMillis());
        }
    }

    private void ended(int node) throws IOException, InterruptedException {
        ChildNode process = cluster.process(node);
        String end =
                "node %d (process %d) ended with exit code %d"
                        .formatted(node, process.pid(), process.exitCode());
        if (process.age().compareTo(longLife) < 0) {
            giveUp(node, end);
            return;
        }
        err.println(end + "; restarting it in " + pause.toSeconds() + " s");
        Thread.sleep(pause.toMillis());
        cluster.start(node);
        err.println("node " + node + " was restarted as process " + cluster.pid(node));
    }

    private void giveUp(int node, String end) throws CommandFailedException {
        givenUp.add(node);
        err.println(
                end
                        + " soon after its start and will not be restarted. Its log: "
                        + cluster.logFile(node));
        if (givenUp.size() == cluster.size()) {
            throw new CommandFailedException("all nodes have ended");
        }
    }
}
