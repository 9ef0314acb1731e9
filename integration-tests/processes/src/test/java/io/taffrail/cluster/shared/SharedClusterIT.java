// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.faults.FaultyCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs all tests that can share one cluster, because starting three nodes takes longer than most of
 * the tests. Each test finds a healthy cluster without topics.
 */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("processes")
class SharedClusterIT
        implements FaultTests,
                ForwardingTests,
                GroupTests,
                MoneyTransferTests,
                MoveTests,
                PlatformTests {
    @TempDir private static Path folder;
    private static FaultyCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = FaultyCluster.startWithRelays(folder);
    }

    @AfterAll
    static void stop() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void prepare() throws Exception {
        cluster.processes().links().heal();
        for (ClusterNode node : cluster.processes().nodes()) {
            node.resume();
            if (!node.isAlive()) {
                node.start();
            }
        }
        cluster.deleteTopics();
        cluster.operator().done("cluster", "health", "--wait", "90s", "--brokers", 3);
    }

    @Override
    public FaultyCluster cluster() {
        return cluster;
    }

    @Override
    public Path folder() {
        return folder;
    }
}
