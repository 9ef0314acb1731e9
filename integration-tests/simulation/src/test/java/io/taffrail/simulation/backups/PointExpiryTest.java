// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.Timestamp;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.taffrail.api.v1.CreateRecoveryPointRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DeleteRecoveryPointsRequest;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.RestoreClusterRequest;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.simulation.RecordForm;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimProducer;
import io.taffrail.simulation.tiers.SimBucket;
import io.taffrail.simulation.tiers.SimTiers;
import io.taffrail.simulation.tiers.TierEnding;
import io.taffrail.simulation.tiers.TierOptions;
import io.taffrail.tier.backup.BackupObjectKeys;
import io.taffrail.tier.backup.BackupSeries;
import io.taffrail.tier.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how long recovery points live, with wrong settings and clocks, and after a recovery. */
final class PointExpiryTest {
    private static final String TOPIC = SimCluster.TOPIC;
    private static final Duration RETENTION = Duration.ofSeconds(30);
    private static final Duration PAST_RETENTION = RETENTION.plusSeconds(15);
    private static final String REGULAR = "backup.interval.ms=1s";

    private final List<String> wrong = new ArrayList<>();
    private SimCluster cluster;
    private SimBucket bucket;
    private PointExpiryModel model;
    private boolean followsModel = true;

    private void start(int brokers, String... settings) {
        cluster =
                SimClusterFactory.create(
                        1, SimOptions.ALONE.withBrokers(brokers).withTier(TierOptions.PLAIN));
        bucket = SimTiers.of(cluster).bucket();
        model = new PointExpiryModel(cluster, RETENTION);
        cluster.checkAfterEachStep(() -> wrong.addAll(followsModel ? model.look() : List.of()));
        boot(cluster, settings);
    }

    private void boot(SimCluster any, String... settings) {
        for (SimBroker broker : any.brokers()) {
            broker.configure(
                    List.of(
                            "tier.store=/store",
                            "tier.sweep.interval.ms=2s",
                            "backup.retention.ms=" + RETENTION.toMillis()));
            broker.configure(List.of(settings));
            broker.backUpTo(bucket, BackupBug.NONE.plan());
        }
        any.nodes().forEach(SimNode::start);
        any.require(
                "the brokers are ready", () -> any.brokers().stream().allMatch(SimBroker::isReady));
    }

    @AfterEach
    void noPointHasGoneEarly() {
        assertThat(wrong).isEmpty();
    }

    /** Returns the answer or the refusal. */
    private static <R> String answerOf(
            SimCluster any, Function<AdminServiceFutureStub, ListenableFuture<R>> call) {
        List<String> texts = new ArrayList<>();
        any.admin()
                .ask(
                        "a request",
                        call,
                        answer -> texts.add("done: " + answer),
                        failure -> texts.add("refused: " + failure));
        any.require("an answer", () -> !texts.isEmpty());
        return texts.get(0);
    }

    private <R> void ask(Function<AdminServiceFutureStub, ListenableFuture<R>> call) {
        assertThat(answerOf(cluster, call)).startsWith("done");
    }

    private void createAndFill(String topic, Map<String, String> configs) {
        ask(stub ->
                stub.createTopic(
                        CreateTopicRequest.newBuilder()
                                .setTopic(topic)
                                .setPartitionCount(1)
                                .setReplicationFactor(cluster.brokers().size())
                                .putAllConfigs(configs)
                                .build()));
        fill(topic);
    }

    private void fill(String topic) {
        SimProducer producer =
                cluster.clients()
                        .producer(
                                cluster.world().newId().toString(),
                                topic,
                                0,
                                cluster.clients().history(),
                                RecordForm.PLAIN);
        producer.start();
        cluster.runFor(Duration.ofSeconds(4));
        producer.stop();
        cluster.runFor(Duration.ofSeconds(2));
    }

    private BackupPoint takePoint() {
        ask(stub -> stub.createRecoveryPoint(CreateRecoveryPointRequest.getDefaultInstance()));
        return backups().newest().orElseThrow();
    }

    private void deleteTopic(String topic) {
        ask(stub -> stub.deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build()));
    }

    private BackupMetadata backups() {
        return cluster.image().tiers().backups();
    }

    private BackupStore store() {
        return new BackupStore(bucket.snapshot(), Integer.MAX_VALUE);
    }

    private void restartAll(Duration downtime, Duration clockStep) {
        cluster.nodes().forEach(SimNode::kill);
        cluster.runFor(downtime);
        cluster.nodes().forEach(node -> node.clock().step(clockStep));
        cluster.nodes().forEach(SimNode::start);
    }

    private void requireExpiryToGoOn() {
        cluster.runFor(PAST_RETENTION);
        assertThat(model.overdue()).isEmpty();
        assertThat(model.expired()).isPositive();
        assertThat(model.thinned()).isPositive();
        backups()
                .points()
                .values()
                .forEach(kept ->
                        assertThat(PointInvariants.lacksOf(store(), kept.point())).isEmpty());
    }

    @Test
    void theRetentionOfOneBrokerHasNoEffectAndHealthSaysSo() {
        start(3, REGULAR);
        createAndFill(TOPIC, Map.of());
        SimBroker runner = cluster.brokers().get(0);

        runner.kill();
        runner.configure(List.of("backup.retention.ms=1s"));
        runner.start();
        cluster.runFor(Duration.ofSeconds(10));

        requireExpiryToGoOn();
        assertThat(
                        answerOf(
                                cluster,
                                stub ->
                                        stub.describeCluster(
                                                DescribeClusterRequest.newBuilder()
                                                        .setIncludeVerdict(true)
                                                        .build())))
                .contains("broker 0 has backup.retention.ms=1000, which has no effect");
    }

    @Test
    void aStartWithAWrongClockNeitherDeletesPointsNorStopsTheirExpiry() {
        start(1, REGULAR);
        createAndFill(TOPIC, Map.of());
        long first = backups().newest().orElseThrow().timeMs();

        restartAll(Duration.ofSeconds(2), Duration.ofDays(30));
        cluster.require(
                "a point from the future",
                () ->
                        backups().newest().orElseThrow().timeMs()
                                > first + Duration.ofDays(29).toMillis());
        cluster.runFor(Duration.ofSeconds(3));
        assertThat(model.expired()).isZero();
        restartAll(Duration.ofSeconds(2), Duration.ofDays(-30));

        requireExpiryToGoOn();
    }

    @Test
    void aDowntimeDoesNotAgeThePoints() {
        start(1, REGULAR);
        createAndFill(TOPIC, Map.of());
        BackupPoint last = takePoint();

        restartAll(RETENTION.multipliedBy(2), Duration.ZERO);
        cluster.runFor(Duration.ofSeconds(15));

        assertThat(backups().newest().orElseThrow().number()).isGreaterThan(last.number());
        assertThat(backups().oldest().orElseThrow().number()).isLessThan(last.number());
        requireExpiryToGoOn();
    }

    @Test
    void onlyACommandDeletesTheNewestPoint() {
        start(1);
        createAndFill(TOPIC, Map.of());
        BackupPoint older = takePoint();
        BackupPoint newest = takePoint();
        followsModel = false;
        DeleteRecoveryPointsRequest.Builder request =
                DeleteRecoveryPointsRequest.newBuilder()
                        .setBefore(Timestamp.newBuilder().setSeconds(Integer.MAX_VALUE));

        ask(stub -> stub.deleteRecoveryPoints(request.clone().setValidateOnly(true).build()));
        assertThat(backups().oldest()).hasValue(older);
        ask(stub -> stub.deleteRecoveryPoints(request.build()));
        cluster.runFor(PAST_RETENTION);

        assertThat(backups().points()).containsOnlyKeys(newest.number());
        assertThat(PointInvariants.lacksOf(store(), newest)).isEmpty();

        ask(stub -> stub.deleteRecoveryPoints(request.setAll(true).build()));

        cluster.require(
                "no backup is left",
                () -> bucket.keys().stream().noneMatch(key -> key.startsWith("backups/")));
    }

    @Test
    void aPointNeedsAStoreOutsideOfTheDataDirectory() {
        start(1, "tier.store=");
        createAndFill(TOPIC, Map.of());

        assertThat(
                        answerOf(
                                cluster,
                                stub ->
                                        stub.createRecoveryPoint(
                                                CreateRecoveryPointRequest.getDefaultInstance())))
                .contains("tier.store is not set");
    }

    @Test
    void aNewStoreInTheDataDirectoryDoesNotReplaceTheRealOne() {
        start(1);
        createAndFill(TOPIC, Map.of());
        BackupPoint real = takePoint();
        cluster.brokers().get(0).configure(List.of("tier.store="));
        restartAll(Duration.ofSeconds(1), Duration.ZERO);
        cluster.runFor(Duration.ofSeconds(8));
        CreateRecoveryPointRequest request =
                CreateRecoveryPointRequest.newBuilder().setNewStore(true).build();

        assertThat(answerOf(cluster, stub -> stub.createRecoveryPoint(request)))
                .contains("tier.store is not set");
        assertThat(backups().newest()).hasValue(real);
    }

    @Test
    void aTimeChoosesItsPointAlthoughALaterOneIsFromAClockThatWasBehind() throws Exception {
        start(1);
        createAndFill(TOPIC, Map.of());
        BackupPoint good = takePoint();
        restartAll(Duration.ofSeconds(1), Duration.ofHours(-1));
        cluster.runFor(Duration.ofSeconds(8));
        BackupPoint later = takePoint();
        BackupSeries series = store().allSeries().get(0);

        assertThat(series.upTo(Optional.of(Instant.ofEpochMilli(good.timeMs()))))
                .containsExactly(good, later);
        assertThat(series.upTo(Optional.empty())).containsExactly(later, good);
    }

    @Test
    void theBytesOfADeletedTopicLeaveWithItsLastPoint() throws IOException {
        start(1);
        createAndFill(TOPIC, Map.of());
        createAndFill("secrets", Map.of());
        BackupPoint both = takePoint();
        List<BackupPiece> pieces = BackupStore.piecesOf(store().index(both)).toList();
        assertThat(pieces)
                .hasSize(2)
                .extracting(BackupPiece::getObject)
                .containsOnly(pieces.get(0).getObject());
        String shared = new BackupObjectKeys(both.clusterId()).of(pieces.get(0).getObject());

        deleteTopic("secrets");
        BackupPoint later = takePoint();
        cluster.runFor(PAST_RETENTION);

        assertThat(bucket.keys()).doesNotContain(shared);
        assertThat(PointInvariants.lacksOf(store(), later)).isEmpty();
    }

    /** Returns the point from before the recovery, whose manifest a later upload has replaced. */
    private BackupPoint recoverTieredTopic() throws IOException {
        start(1);
        createAndFill(TOPIC, cluster.options().tierConfigs());
        BackupPoint former = takePoint();
        fill(TOPIC);
        new TierEnding(cluster, () -> false)
                .startRecovered(cluster.controllers().get(0).state().orElseThrow());
        cluster.runFor(Duration.ofSeconds(5));
        return former;
    }

    @Test
    void thePointsFromBeforeARecoveryStayWholeUntilTheyExpire() throws IOException {
        BackupPoint former = recoverTieredTopic();
        BackupPoint own = takePoint();

        ask(stub ->
                stub.restoreTopic(
                        RestoreTopicRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setTakeOver(true)
                                .build()));
        fill(TOPIC);
        cluster.runFor(Duration.ofSeconds(6));

        assertThat(PointInvariants.lacksOf(store(), former)).isEmpty();
        assertThat(BackupSeries.choose(store().allSeries(), Optional.empty(), "").clusterId())
                .isEqualTo(own.clusterId());
        cluster.runFor(RETENTION);
        assertThat(bucket.keys()).noneMatch(key -> key.contains(former.clusterId().toString()));
        assertThat(PointInvariants.lacksOf(store(), own)).isEmpty();
    }

    @Test
    void aRecoveredClusterRestoresATopicFromAFormerPointWithoutTakingItsTierOver()
            throws IOException {
        var _ = recoverTieredTopic();
        ask(stub ->
                stub.deleteTopic(
                        DeleteTopicRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setSkipBackup(true)
                                .build()));

        ask(stub ->
                stub.restoreCluster(RestoreClusterRequest.newBuilder().setTopic(TOPIC).build()));

        cluster.require("the topic is filled", () -> backups().unfilled().isEmpty());
        assertThat(
                        cluster.image()
                                .tiers()
                                .of(cluster.image().topic(TOPIC).orElseThrow().topic().topicId())
                                .orElseThrow()
                                .owned())
                .hasSize(1);
    }

    @Test
    void aTakeOverNeedsTheFormerRetention() {
        start(1);
        createAndFill(TOPIC, Map.of());
        var _ = takePoint();
        SimCluster next = SimClusterFactory.create(2, SimOptions.ALONE);
        boot(next, "backup.retention.ms=5s");
        RestoreClusterRequest request =
                RestoreClusterRequest.newBuilder().setTakeOver(true).build();

        assertThat(answerOf(next, stub -> stub.restoreCluster(request)))
                .contains("backup.retention.ms=30000");
    }

    @Test
    void aRestoreThatDoesNotFitOnTheDiskTakesNothingOver() {
        start(1);
        createAndFill(TOPIC, Map.of());
        var _ = takePoint();
        SimCluster next = SimClusterFactory.create(2, SimOptions.ALONE);
        boot(next);
        RestoreClusterRequest request =
                RestoreClusterRequest.newBuilder().setTakeOver(true).build();
        next.brokers().get(0).leaveRoom(100);
        next.runFor(Duration.ofSeconds(15));

        assertThat(answerOf(next, stub -> stub.restoreCluster(request)))
                .contains("broker 0 must fetch 1 MB");
        assertThat(bucket.keys()).noneMatch(key -> key.contains("taken-over"));

        next.brokers().get(0).makeRoom();
        next.runFor(Duration.ofSeconds(15));
        assertThat(answerOf(next, stub -> stub.restoreCluster(request))).startsWith("done");
    }
}
