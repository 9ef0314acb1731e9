// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.testsupport.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Disks that stalled or failed come back with their records and without an operator (P10, P18). */
final class DiskReturnSimulationTest {
    private SimCluster cluster;

    private void start(long seed, int brokers) {
        cluster =
                SimClusterFactory.create(seed, brokers == 1 ? SimOptions.ALONE : SimOptions.USUAL);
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
        await(() ->
                cluster.image().brokers().stream()
                        .allMatch(broker -> broker.directories().get(0).offline()));
        cluster.brokers().forEach(broker -> requireNotReady(broker, "directory is offline"));
        cluster.brokers().forEach(SimBroker::kill);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void allDisksStallForFortySecondsAndContinue(int brokers) {
        start(1, brokers);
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
    @ValueSource(ints = {1, 3})
    void offlineDirectoriesReturnAtARestart(int brokers) {
        start(2, brokers);
        failAllDisks();

        requireWhole();
        assertThat(cluster.brokers()).allMatch(broker -> broker.lives() == 2);
    }

    @Test
    void aLogThatTheFailedDiskLostDoesNotReturnEmpty() throws IOException {
        start(3, 1);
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
        start(4, 1);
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
}
