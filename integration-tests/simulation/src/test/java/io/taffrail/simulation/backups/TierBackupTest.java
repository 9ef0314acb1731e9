// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.tier.TierId;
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
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a broker whose store an operator changes. That breaks the simulation's invariants on
 * purpose.
 */
final class TierBackupTest {
    private static final String TOPIC = SimCluster.TOPIC;
    private final SimCluster cluster =
            SimClusterFactory.create(1, SimOptions.ALONE.withTier(TierOptions.PLAIN));
    private final SimBroker broker = cluster.brokers().get(0);
    private final SimBucket bucket = SimTiers.of(cluster).bucket();
    private SimulatedStore backup;
    private List<String> data;

    @BeforeEach
    void uploadSomeSegments() {
        broker.configure(List.of("tier.sweep.interval.ms=2000"));
        cluster.nodes().forEach(SimNode::start);
        cluster.require("the broker is ready", broker::isReady);
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setPartitionCount(1)
                        .setReplicationFactor(1)
                        .putAllConfigs(cluster.options().tierConfigs())
                        .putConfigs("local.retention.ms", "3600000")
                        .putConfigs("local.retention.bytes", "1000000")
                        .build();
        cluster.admin().ask("a topic", stub -> stub.createTopic(request), answer -> {});
        settle();
        SimProducer producer =
                cluster.clients()
                        .producer("p", TOPIC, 0, cluster.clients().history(), RecordForm.PLAIN);
        producer.start();
        cluster.require("three uploads", () -> keys(".data").size() >= 3);
        producer.stop();
        settle();
        backup = bucket.snapshot();
        data = keys(".data");
    }

    private void settle() {
        cluster.runFor(Duration.ofSeconds(6));
    }

    private List<String> keys(String part) {
        return bucket.keys().stream().filter(key -> key.contains(part)).toList();
    }

    private void putBack(List<String> keys) throws IOException {
        for (String key : keys) {
            bucket.put(key, ObjectContent.of(backup.getWhole(key, 1 << 20).array()));
        }
    }

    private void restart() {
        broker.kill();
        broker.start();
        cluster.require("the broker is ready", broker::isReady);
        settle();
    }

    private void set(String key, String value) {
        AlterTopicConfigRequest request =
                AlterTopicConfigRequest.newBuilder().setTopic(TOPIC).putConfigs(key, value).build();
        cluster.admin().ask(key, stub -> stub.alterTopicConfig(request), answer -> {});
        settle();
    }

    private void deleteTopic() {
        cluster.admin()
                .ask(
                        "no topic",
                        stub ->
                                stub.deleteTopic(
                                        DeleteTopicRequest.newBuilder().setTopic(TOPIC).build()),
                        answer -> {});
        settle();
        assertThat(keys(".data")).isEmpty();
    }

    private List<String> findings() {
        return health().stream().map(HealthProblem::getKind).toList();
    }

    private List<HealthProblem> health() {
        List<HealthVerdict> verdicts = new ArrayList<>();
        cluster.require(
                "health",
                () -> {
                    cluster.admin()
                            .ask(
                                    "health",
                                    stub ->
                                            stub.describeCluster(
                                                    DescribeClusterRequest.newBuilder()
                                                            .setIncludeVerdict(true)
                                                            .build()),
                                    answer -> verdicts.add(answer.getVerdict()));
                    return !verdicts.isEmpty();
                });
        return Stream.concat(
                        verdicts.get(0).getProblemsList().stream(),
                        verdicts.get(0).getNoticesList().stream())
                .toList();
    }

    private void restore(RestoreTopicRequest.Builder request) {
        cluster.admin()
                .ask(
                        "a restore",
                        stub ->
                                stub.restoreTopic(
                                        request.setTopic(TOPIC).setTakeOver(true).build()),
                        answer -> {});
        settle();
    }

    @Test
    void aStoreThatIsRolledBackSurvivesARestart() throws IOException {
        deleteTopic();
        bucket.delete(keys("deleted/").get(0));
        putBack(backup.keys());

        restart();

        assertThat(bucket.keys()).containsAll(backup.keys());
        assertThat(findings()).contains("tier_objects_kept");
        restore(RestoreTopicRequest.newBuilder().putConfigs("retention.ms", "7d"));
        assertThat(cluster.image().topic(TOPIC).orElseThrow().topic().configs())
                .containsEntry("retention.ms", "604800000");
        assertThat(findings()).doesNotContain("tier_objects_kept");
    }

    private void expireAll() {
        set("retention.ms", "1000");
        assertThat(keys(".data")).isEmpty();
    }

    @Test
    void aBackupBesideALiveTopicStaysUntilItsDataIsDeleted() throws IOException {
        String manifest = keys(".manifest").get(0);
        expireAll();
        putBack(backup.keys());

        restart();

        assertThat(bucket.keys()).containsAll(backup.keys());
        bucket.delete(manifest);
        settle();
        assertThat(keys(".data")).isEqualTo(data);
        assertThat(health())
                .singleElement()
                .asString()
                .contains("tier_objects_kept", data.get(data.size() - 1));
        for (String key : data) {
            bucket.delete(key);
        }
        settle();
        assertThat(findings()).isEmpty();
    }

    @Test
    void aBackupStaysIfSweepsMeetItsCopyHalfWay() throws IOException {
        List<String> copied = new ArrayList<>(data);
        Collections.reverse(copied);
        copied.add(1, keys(".manifest").get(0));
        expireAll();

        for (String key : copied) {
            putBack(List.of(key));
            cluster.runFor(Duration.ofSeconds(3));
        }

        assertThat(bucket.keys()).containsAll(copied);
        assertThat(findings()).containsExactly("tier_objects_kept");
    }

    @Test
    void aSweepThatCannotReadABackupKeepsItAndSaysSo() throws IOException {
        expireAll();
        bucket.refuseReads(key -> key.endsWith(".data"));

        putBack(data);
        cluster.runFor(Duration.ofMinutes(2));

        assertThat(keys(".data")).isEqualTo(data);
        assertThat(findings()).containsExactly("tier_store_failing");
    }

    @Test
    void objectsOfAFormerTierStayWithAManifestOfThePresentOne() throws IOException {
        deleteTopic();
        putBack(backup.keys());
        restore(RestoreTopicRequest.newBuilder());
        backup = bucket.snapshot();
        List<String> copied = List.of(data.get(1), keys(".manifest").get(0));
        expireAll();

        putBack(copied);
        settle();

        assertThat(bucket.keys()).containsAll(copied);
        assertThat(findings()).containsExactly("tier_objects_kept");
        bucket.delete(copied.get(1));
        settle();
        assertThat(keys(".data")).isEmpty();
    }

    @Test
    void aLeaderSweepsWhatItsPredecessorHadNoTimeToDelete() throws IOException {
        set("retention.bytes", "1500");
        List<String> left = keys(".data");
        assertThat(left).isNotEmpty().doesNotContain(data.get(0));
        bucket.refuseDeletes(key -> true);
        set("retention.ms", "1000");
        assertThat(keys(".data")).isEqualTo(left);

        broker.kill();
        cluster.runFor(Duration.ofSeconds(1)); // a faster restart counts as a second node (P2)
        bucket.refuseDeletes(key -> false);
        broker.start();
        cluster.require("the broker is ready", broker::isReady);
        settle();

        assertThat(keys(".data")).isEmpty();
        assertThat(findings()).isEmpty();
    }

    /** Leaves a store with the files from before and after an expiry, and without its topic. */
    private void putBackABackupThatOnlyAddsFiles(boolean withOlderFiles) throws IOException {
        set("retention.bytes", "1500");
        assertThat(keys(".data")).isNotEmpty().doesNotContain(data.get(0));
        SimulatedStore older = backup;
        backup = bucket.snapshot();
        deleteTopic();
        putBack(backup.keys());
        backup = older;
        if (withOlderFiles) {
            putBack(backup.keys());
        }
    }

    /** Returns the warnings of a restore, or its refusal. */
    private String answerTo(RestoreTopicRequest.Builder request) {
        List<String> texts = new ArrayList<>();
        cluster.admin()
                .ask(
                        "a restore",
                        stub -> stub.restoreTopic(request.setTopic(TOPIC).build()),
                        answer -> texts.addAll(answer.getWarningsList()),
                        failure -> texts.add(String.valueOf(failure)));
        settle();
        return String.join("\n", texts);
    }

    @Test
    void aRestoreNamesAndKeepsTheRecordsOfAnOlderManifest() throws IOException {
        String manifest = keys(".manifest").get(0);
        putBackABackupThatOnlyAddsFiles(/* withOlderFiles= */ true);

        String answer = answerTo(RestoreTopicRequest.newBuilder().setTakeOver(true));
        set("segment.ms", "1234"); // a commit and a sweep follow

        assertThat(bucket.keys()).containsAll(backup.keys());
        assertThat(answer).contains("partition 0", "offsets 0 to ", manifest, "make that copy now");
    }

    @Test
    void aLaterTakeOverIsRefusedIfItWouldDeleteTheRecordsOfAnOlderManifest() throws IOException {
        putBackABackupThatOnlyAddsFiles(/* withOlderFiles= */ false);
        assertThat(answerTo(RestoreTopicRequest.newBuilder())).isEmpty();
        putBack(backup.keys());

        String answer = answerTo(RestoreTopicRequest.newBuilder().setTakeOver(true));

        assertThat(bucket.keys()).containsAll(backup.keys());
        assertThat(answer).contains("offsets 0 to ", "older manifest", "--accept-loss");
    }

    @Test
    void aLaterTakeOverKeepsTheOlderRecordsThatTheRestoreHasSeen() throws IOException {
        putBackABackupThatOnlyAddsFiles(/* withOlderFiles= */ true);
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(answerTo(RestoreTopicRequest.newBuilder())).contains("older manifest");

        restore(RestoreTopicRequest.newBuilder());

        assertThat(keys("taken-over")).isNotEmpty();
        assertThat(bucket.keys()).containsAll(backup.keys());
    }

    @Test
    void aRestoreRetriesATransientError() throws IOException {
        deleteTopic();
        putBack(backup.keys());
        AtomicBoolean hasFailed = new AtomicBoolean();
        bucket.refuseReads(key -> key.endsWith(".data") && !hasFailed.getAndSet(true));

        restore(RestoreTopicRequest.newBuilder());

        assertThat(hasFailed).isTrue();
        assertThat(cluster.image().topic(TOPIC)).isPresent();
    }

    @Test
    void aTierWithoutManifestsIsRestoredOnlyIfTheLossIsAccepted() throws IOException {
        deleteTopic();
        putBack(data);
        RestoreTopicRequest.Builder request =
                RestoreTopicRequest.newBuilder()
                        .setTierId(
                                ObjectKey.parse(data.get(0))
                                        .orElseThrow()
                                        .name()
                                        .tierId()
                                        .toString());
        restore(request);
        assertThat(cluster.image().topic(TOPIC)).isEmpty();

        restore(request.setAcceptLoss(true));

        assertThat(log().logEndOffset()).isEqualTo(cluster.clients().history().acknowledgedCount());
    }

    @Test
    void aRestoreThatHasTimedOutTakesNothingOver() throws IOException {
        deleteTopic();
        putBack(backup.keys());
        AtomicBoolean hasHung = new AtomicBoolean();
        bucket.refuseReads(key -> {
            if (key.endsWith(".data") && !hasHung.getAndSet(true)) {
                broker.pause();
            }
            return false;
        });

        restore(RestoreTopicRequest.newBuilder());
        broker.resume();
        settle();

        assertThat(hasHung).isTrue();
        assertThat(cluster.image().topic(TOPIC)).isEmpty();
        assertThat(keys("taken-over")).isEmpty();
    }

    @Test
    void aRecoveryKeepsLocalRecordsWhileTheStoreLacksThem() throws IOException {
        bucket.delete(data.get(1));
        ControllerState old = cluster.controllers().get(0).state().orElseThrow();
        new TierEnding(cluster, () -> false).startRecovered(old);
        settle();

        assertThat(findings()).contains("tier_objects_damaged");
        set("local.retention.ms", "1000");
        assertThat(log().logStartOffset()).isZero();
        putBack(data);
        settle();
        assertThat(log().logStartOffset()).isPositive();
    }

    @Test
    void aRecoveryDoesNotContinueATierAboveItsFeatureLevel() throws IOException {
        ControllerState old = cluster.controllers().get(0).state().orElseThrow();
        String tier = data.get(0).substring(0, data.get(0).indexOf('/'));
        PartitionObjects objects = new PartitionObjects(bucket, 0);
        TierManifest.Builder later =
                objects
                        .highestManifest(List.of(TierId.parse(tier).orElseThrow()))
                        .orElseThrow()
                        .toBuilder();
        later.getNameBuilder().setCounter(later.getName().getCounter() + 1);
        later.getNodesBuilder(0).getExtentBuilder().setFeatureLevel(FeatureLevel.MAX + 1);
        var _ = objects.put(later.build());

        new TierEnding(cluster, () -> false).startRecovered(old);
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(keys(".manifest")).allMatch(key -> key.startsWith(tier));
        assertThat(health().toString()).contains("needs feature level " + (FeatureLevel.MAX + 1));
    }

    private PartitionLog log() {
        return broker.log(cluster.image().topic(TOPIC).orElseThrow().partitions().get(0))
                .orElseThrow();
    }

    private void restartWithDailySweeps() {
        broker.configure(List.of("tier.sweep.interval.ms=86400000"));
        restart();
        cluster.runFor(Duration.ofMinutes(1));
    }

    @Test
    void aQuietTopicLearnsOfATakeOver() throws IOException {
        restartWithDailySweeps();
        String tier = data.get(0).substring(0, data.get(0).indexOf('/'));
        bucket.put(
                tier + "/taken-over/" + TierId.derivedFrom("next"), ObjectContent.of(new byte[1]));
        cluster.runFor(Duration.ofSeconds(330));

        assertThat(findings()).contains("tier_store_failing");
    }

    @Test
    void aQuietTopicAndItsNextLeaderLearnThatItsTierWasDeleted() throws IOException {
        restartWithDailySweeps();
        for (String key : keys(data.get(0).substring(0, data.get(0).indexOf('/') + 1))) {
            bucket.delete(key);
        }
        cluster.runFor(Duration.ofSeconds(330));
        assertThat(findings()).contains("tier_objects_damaged");

        restartWithDailySweeps();
        assertThat(findings()).contains("tier_objects_damaged");
    }
}
