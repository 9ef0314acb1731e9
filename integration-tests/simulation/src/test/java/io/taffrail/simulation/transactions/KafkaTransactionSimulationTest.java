// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.ListTransactionsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.simulation.LoggedBugs;
import io.taffrail.simulation.LongRun;
import io.taffrail.simulation.SeedSearch;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.backups.BackupRun;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.faults.SimNemesis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the transactions of staged writers in whole clusters, while nodes and networks have faults.
 */
final class KafkaTransactionSimulationTest {
    private static final Set<SimFault> FAULTS =
            EnumSet.of(
                    SimFault.KILL,
                    SimFault.POWER_CUT,
                    SimFault.PAUSE,
                    SimFault.ISOLATION,
                    SimFault.ONE_WAY_CUT,
                    SimFault.PAIR_CUT,
                    SimFault.JITTER,
                    SimFault.ORDERLY_STOP);

    private static SimRun run(long seed, KafkaTransactionBug bug) {
        SimCluster cluster = SimClusterFactory.create(seed, SimOptions.USUAL);
        for (SimBroker broker : cluster.brokers()) {
            CoordinatorRules rules = bug.rules();
            broker.coordinateWith(() -> rules);
        }
        List<KafkaTransactionWriter> writers =
                Stream.of("a", "b", "c")
                        .map(name -> new KafkaTransactionWriter(cluster, name))
                        .toList();
        BooleanSupplier hasFailed = () -> !cluster.anomalies().isEmpty();
        try (LoggedBugs bugs = new LoggedBugs()) {
            cluster.start();
            BackupRun.ask(
                    cluster,
                    stub ->
                            stub.createTopic(
                                    CreateTopicRequest.newBuilder()
                                            .setTopic(KafkaTransactionWriter.TOPIC)
                                            .setPartitionCount(KafkaTransactionWriter.PARTITIONS)
                                            .setReplicationFactor(3)
                                            .build()),
                    () -> cluster.image().topic(KafkaTransactionWriter.TOPIC).isPresent());
            writers.forEach(KafkaTransactionWriter::start);
            cluster.runFor(Duration.ofSeconds(3));
            Map<SimFault, Integer> done =
                    SimNemesis.disturb(cluster, FAULTS, Duration.ofSeconds(20), hasFailed);
            writers.forEach(KafkaTransactionWriter::stopsAndIsIdle);
            cluster.healAndSettle(hasFailed);
            cluster.settle(
                    "the writers have stopped",
                    () -> writers.stream().allMatch(KafkaTransactionWriter::stopsAndIsIdle),
                    hasFailed);
            cluster.runFor(Duration.ofSeconds(3));
            List<String> wrong =
                    new ArrayList<>(hasFailed.getAsBoolean() ? List.of() : check(cluster, writers));
            wrong.addAll(cluster.anomalies());
            wrong.addAll(bugs.bugs());
            return new SimRun(
                    seed,
                    done,
                    0,
                    writers.stream().mapToInt(writer -> writer.committed().size()).sum(),
                    wrong,
                    cluster.world().trace());
        }
    }

    private static <R> R ask(SimCluster cluster, Function<Channel, ListenableFuture<R>> call) {
        List<Optional<R>> answers = new ArrayList<>();
        SimDoor door = cluster.clients().door();
        for (int attempt = 0;
                attempt < 20 && answers.stream().noneMatch(Optional::isPresent);
                attempt++) {
            answers.clear();
            door.call(
                    call,
                    answer -> answers.add(Optional.of(answer)),
                    failure -> answers.add(Optional.empty()));
            cluster.require("the call ends", () -> !answers.isEmpty());
        }
        return answers.get(0).orElseThrow();
    }

    private static List<String> check(SimCluster cluster, List<KafkaTransactionWriter> writers) {
        List<String> wrong = new ArrayList<>();
        if (ask(
                                cluster,
                                channel ->
                                        TransactionServiceGrpc.newFutureStub(channel)
                                                .listTransactions(
                                                        ListTransactionsRequest
                                                                .getDefaultInstance()))
                        .getTransactionsCount()
                > 0) {
            return List.of("3: a transaction stays open");
        }
        List<String> committed =
                writers.stream().flatMap(writer -> writer.committed().stream()).sorted().toList();
        for (int partition = 0; partition < KafkaTransactionWriter.PARTITIONS; partition++) {
            List<String> read = read(cluster, partition).stream().sorted().toList();
            if (!read.equals(committed)) {
                wrong.add(
                        "1: partition %d differs from the outcomes in %s"
                                .formatted(
                                        partition,
                                        Sets.symmetricDifference(
                                                Set.copyOf(read), Set.copyOf(committed))));
            }
        }
        for (KafkaTransactionWriter writer :
                writers.stream().filter(each -> !each.committed().isEmpty()).toList()) {
            DescribeGroupResponse group =
                    ask(
                            cluster,
                            channel ->
                                    GroupServiceGrpc.newFutureStub(channel)
                                            .describeGroup(
                                                    DescribeGroupRequest.newBuilder()
                                                            .setGroupId(writer.group())
                                                            .setConfirmed(true)
                                                            .build()));
            if (group.getPendingCount() > 0
                    || group.getPartitionsList().stream()
                            .noneMatch(each ->
                                    each.getPosition()
                                            .getMetadata()
                                            .equals(Iterables.getLast(writer.committed())))) {
                wrong.add(
                        "1: the position is not that of %s: %s"
                                .formatted(Iterables.getLast(writer.committed()), group));
            }
        }
        return wrong;
    }

    private static List<String> read(SimCluster cluster, int partition) {
        long end =
                cluster.invariants()
                        .committedEnd(
                                cluster.image()
                                        .topic(KafkaTransactionWriter.TOPIC)
                                        .orElseThrow()
                                        .topic()
                                        .topicId(),
                                partition);
        List<String> values = new ArrayList<>();
        for (long next = 0; next < end; ) {
            ReadRequest request =
                    ReadRequest.newBuilder()
                            .setTopic(KafkaTransactionWriter.TOPIC)
                            .setPartition(partition)
                            .setStart(
                                    StartPosition.newBuilder()
                                            .setPosition(Position.newBuilder().setOffset(next)))
                            .build();
            ReadResponse answer =
                    ask(cluster, channel -> LogServiceGrpc.newFutureStub(channel).read(request));
            answer.getRecordsList().forEach(record -> values.add(record.getValue().toStringUtf8()));
            assertThat(answer.getNext().getOffset()).isGreaterThan(next);
            next = answer.getNext().getOffset();
        }
        return values;
    }

    private static void holds(long seed) {
        SimRun run = run(seed, KafkaTransactionBug.NONE);
        assertThat(run.wrong()).describedAs(run::report).isEmpty();
        assertThat(run.acknowledged()).isGreaterThan(10);
    }

    @Test
    void eachTransactionTakesEffectAsItsEndWasAnswered() {
        holds(1);
    }

    @Tag("seeds")
    @Test
    void thatHoldsForMoreSeeds() {
        assertAll(LongRun.seeds(6).mapToObj(seed -> () -> holds(seed)));
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsThePlantedBug(KafkaTransactionBug bug) {
        SeedSearch.require(
                bug,
                SeedSearch.CLUSTER_SEEDS,
                seed ->
                        run(seed, bug).wrong().stream()
                                .anyMatch(each -> each.matches("(?s)(.*Error: )?[123]: .*")));
    }
}
