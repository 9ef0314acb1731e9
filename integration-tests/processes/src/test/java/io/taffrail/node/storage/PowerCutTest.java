// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.model.LogError;
import io.taffrail.node.Taffrail;
import io.taffrail.testseed.BuildSlice;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import io.taffrail.workload.Anomaly;
import io.taffrail.workload.Deadline;
import io.taffrail.workload.History;
import io.taffrail.workload.HistoryChecker;
import io.taffrail.workload.NumberedLoad;
import io.taffrail.workload.SteadyReader;
import io.taffrail.workload.WholeLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Cuts the power of a node, in every way that the simulated disk supports, while clients are
 * active. With {@code flush=commit}, no record is lost that was acknowledged or read.
 */
@Tag("processes")
class PowerCutTest {
    private static final String TOPIC = "cut";
    private static final int PARTITIONS = 3;
    private static final int RECORDS_BETWEEN_CUTS = 500;
    private static final int KINDS_IN_A_BUILD = 3;

    private final History history = new History();
    @TempDir private Path folder;
    private SimulatedDisk disk;
    private SimulatedDiskNode node;

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void keepsWhatItAcknowledged() throws Exception {
        List<PowerCut> kinds = new ArrayList<>(List.of(PowerCut.values()));
        Collections.shuffle(kinds, BuildSlice.random());
        runThroughCuts(1, kinds.subList(0, KINDS_IN_A_BUILD));
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5, 6, 7, 8, 9})
    @Tag("soak")
    void keepsWhatItAcknowledgedThroughManyCuts(long seed) throws Exception {
        List<PowerCut> kinds = List.of(PowerCut.values());
        runThroughCuts(seed, Collections.nCopies(5, kinds).stream().flatMap(List::stream).toList());
    }

    /** Proves that the power cuts of the other tests can lose data. */
    @Test
    void losesWhatNobodyAskedToBeOnTheDisk() throws Exception {
        startNode(10);
        loseAll(topic().withConfig("flush", "os").withConfig("recovery", "last-leader"));
        readTheRest();
        assertThat(HistoryChecker.check(history))
                .isNotEmpty()
                .allMatch(anomaly -> anomaly.kind() == Anomaly.Kind.LOST);
    }

    @Test
    void convictsADiskThatForcesNothing() throws Exception {
        startNode(11);
        disk.ignoreForce(file -> file.toString().contains("logs") || file.endsWith("journal"));
        loseAll(topic().withConfig("recovery", "last-leader")); // it may know what it lost
        acceptLoss(); // logs without a single byte count as gone
        readTheRest();
        assertThat(HistoryChecker.check(history))
                .isNotEmpty()
                .allMatch(anomaly -> anomaly.kind() == Anomaly.Kind.LOST);
    }

    private static NewTopic topic() {
        return NewTopic.named(TOPIC).withPartitionCount(PARTITIONS);
    }

    private void startNode(long seed) throws Exception {
        disk = new SimulatedDisk(seed);
        node =
                new SimulatedDiskNode(
                        disk,
                        folder.resolve("data"),
                        "topic.segment.bytes=100000",
                        "checkpoint.interval.ms=300");
        node.start();
    }

    private TaffrailClient connect() {
        return TaffrailClient.connect(node.api().toString());
    }

    private void runThroughCuts(long seed, List<PowerCut> kinds) throws Exception {
        startNode(seed);
        try (TaffrailClient client = connect()) {
            TaffrailClient.await(client.admin().createTopic(topic()));
            try (SteadyReader reader = reader(client)) {
                NumberedLoad load = new NumberedLoad(client, TOPIC, PARTITIONS, "load", history);
                try (load) {
                    cut(new Random(seed), kinds);
                    awaitAcknowledged(RECORDS_BETWEEN_CUTS);
                }
                assertThat(load.failures()).isEmpty();
                long count = WholeLog.read(client, TOPIC, PARTITIONS, history);
                reader.awaitCount(count);
            }
        }
        assertThat(HistoryChecker.check(history))
                .as("with seed %d and %s", seed, BuildSlice.argument())
                .isEmpty();
    }

    /**
     * Creates a reader that ignores CORRUPT_LOG. A machine without power answers nothing, but this
     * simulated one reports that it cannot read its disk.
     */
    private SteadyReader reader(TaffrailClient client) {
        Set<LogError> passing = Set.of(LogError.CORRUPT_LOG);
        return new SteadyReader(client, TOPIC, PARTITIONS, "reader", history, 2_000, passing);
    }

    private void cut(Random random, List<PowerCut> kinds) throws Exception {
        List<StopMode> modes = List.of(StopMode.values());
        for (PowerCut kind : kinds) {
            awaitAcknowledged(RECORDS_BETWEEN_CUTS);
            StopMode mode = modes.get(random.nextInt(modes.size()));
            node.cutPowerAtWork(1 + random.nextInt(20), mode, kind);
            node.start();
            if (disk.hasFile(damagedJournal())) {
                // A torn last sector of a round looks like damage (P25). Nothing may be lost.
                assertThat(kind).isEqualTo(PowerCut.TORN_LAST_WRITE);
                disk.deleteQuietly(damagedJournal());
                acceptLoss();
            }
        }
    }

    private Path damagedJournal() {
        return folder.resolve("data").resolve("journal.damaged-1");
    }

    private void acceptLoss() throws Exception {
        new Taffrail(folder, node.api()).runHere("cluster", "accept-loss", "--all").requireDone();
    }

    /** Cuts the power so that all data without an fsync is lost. */
    private void loseAll(NewTopic topic) throws Exception {
        try (TaffrailClient client = connect()) {
            TaffrailClient.await(client.admin().createTopic(topic));
            NumberedLoad load = new NumberedLoad(client, TOPIC, PARTITIONS, "load", history);
            try (load) {
                awaitAcknowledged(RECORDS_BETWEEN_CUTS);
            }
            node.cutPower(PowerCut.DROP_ALL_UNSYNCED);
            node.start();
        }
    }

    private void readTheRest() throws Exception {
        try (TaffrailClient client = connect()) {
            WholeLog.read(client, TOPIC, PARTITIONS, history);
        }
    }

    private void awaitAcknowledged(int more) throws Exception {
        long target = history.acknowledgedCount() + more;
        Deadline.await(
                target + " records are acknowledged", () -> history.acknowledgedCount() >= target);
    }
}
