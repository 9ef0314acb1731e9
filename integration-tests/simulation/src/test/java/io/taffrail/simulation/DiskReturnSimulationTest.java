// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.StandIn;
import io.taffrail.testsupport.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Disks that stalled or failed come back with their records and without an operator (P10, P18). */
final class DiskReturnSimulationTest {
    private SimCluster cluster;

    private void start(long seed, int brokers, int featureLevel) {
        cluster = new SimCluster(seed, brokers == 1 ? SimOptions.ALONE : SimOptions.USUAL);
        cluster.controllers().forEach(controller -> controller.formAt(featureLevel));
        cluster.start();
        pass(1);
    }

    private void pass(int seconds) {
        cluster.world().scheduler().runFor(Duration.ofSeconds(seconds));
    }

    private void await(BooleanSupplier condition) {
        assertThat(cluster.world().scheduler().runUntil(condition, Duration.ofMinutes(1)))
                .as("seed %d", cluster.seed())
                .isTrue();
    }

    private void requireNotReady(SimBroker broker, String cause) {
        assertThat(broker.broker().orElseThrow().notReadyReasons())
                .singleElement()
                .asString()
                .contains(cause);
    }

    private void requireWhole() {
        cluster.healAndSettle();
        assertThat(cluster.anomalies()).as("seed %d", cluster.seed()).isEmpty();
        assertThat(cluster.clients().history().lost()).as("seed %d", cluster.seed()).isEmpty();
        assertThat(cluster.clients().history().acknowledgedCount()).isPositive();
    }

    /** Lets the next fsync of a segment fail on every broker, and then kills them. */
    private void failAllDisks() {
        for (SimBroker broker : cluster.brokers()) {
            broker.disk()
                    .failNext(
                            operation ->
                                    operation.kind() == Operation.Kind.FORCE
                                            && operation.path().toString().endsWith(".log"),
                            new IOException("Input/output error"));
        }
        await(
                () ->
                        cluster.image().brokers().stream()
                                .allMatch(broker -> broker.directories().get(0).offline()));
        cluster.brokers().forEach(broker -> requireNotReady(broker, "directory is offline"));
        cluster.brokers().forEach(SimBroker::kill);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void allDisksStallForFortySecondsAndContinue(int brokers) {
        start(1, brokers, FeatureLevel.MIN);
        cluster.brokers()
                .forEach(each -> each.stall().begin(Duration.ofSeconds(40), Duration.ZERO));

        pass(10);
        cluster.brokers().forEach(broker -> requireNotReady(broker, "disk does not answer"));
        assertThat(cluster.image().brokers()).noneMatch(BrokerEntry::fenced);
        pass(25);
        assertThat(cluster.image().brokers()).allMatch(BrokerEntry::fenced);

        requireWhole();
        assertThat(cluster.brokers()).allMatch(broker -> broker.lives() == 1);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "1, 3", "3, 1", "3, 2", "3, 3"})
    void offlineDirectoriesReturnAtARestart(int brokers, int featureLevel) {
        start(2, brokers, featureLevel);
        failAllDisks();

        requireWhole();
        assertThat(cluster.image().featureLevel()).isEqualTo(featureLevel);
        assertThat(cluster.brokers()).allMatch(broker -> broker.lives() == 2);
    }

    @Test
    void aLogThatTheFailedDiskLostDoesNotReturnEmpty() throws IOException {
        start(3, 1, FeatureLevel.MIN);
        SimBroker broker = cluster.brokers().get(0);
        Path log = broker.log(firstPartition()).orElseThrow().directory();
        failAllDisks();
        broker.disk().list(log).forEach(broker.disk()::deleteQuietly);
        broker.disk().deleteQuietly(log);

        broker.start();
        await(broker::isReady);
        pass(2);

        assertThat(firstPartition().replicas().get(0).fault()).isEqualTo(ReplicaFault.LOST);
        assertThat(firstPartition().leader()).isEmpty();
    }

    @Test
    void aBrokerWhoseDiskStillFailsIsNotReady() {
        start(4, 1, FeatureLevel.MAX);
        SimBroker broker = cluster.brokers().get(0);
        failAllDisks();
        broker.disk()
                .failAlways(
                        operation -> operation.path().toString().endsWith(".log"),
                        () -> new IOException("Input/output error"));

        broker.start();
        pass(5);

        requireNotReady(broker, "Input/output error");
    }

    private PartitionEntry firstPartition() {
        return cluster.image().topic(SimCluster.TOPIC).orElseThrow().partition(0).orElseThrow();
    }

    @Test
    void aReturnContinuesAfterCrashes() {
        interruptReturn(1);
    }

    @Test
    @Tag("soak")
    void aReturnContinuesAfterCrashesForLong() {
        LongStream.range(2, 80).forEach(this::interruptReturn);
    }

    private void interruptReturn(long seed) {
        start(seed, 3, 1 + (int) (seed % 2));
        failAllDisks();
        DirectoryId directory = cluster.image().broker(0).orElseThrow().directories().get(0).id();
        cluster.brokers().forEach(SimBroker::start);
        await(() -> cluster.image().broker(0).orElseThrow().online(StandIn.of(directory)));

        Random random = cluster.world().random();
        cluster.world().scheduler().runFor(Duration.ofMillis(random.nextInt(600)));
        cluster.nodes().stream().filter(node -> random.nextBoolean()).forEach(SimNode::kill);
        cluster.nodes().forEach(SimNode::start);
        cluster.disturb(
                Set.of(SimFault.KILL, SimFault.PAUSE, SimFault.DELAY),
                Duration.ofSeconds(4),
                () -> false);

        requireWhole();
    }
}
