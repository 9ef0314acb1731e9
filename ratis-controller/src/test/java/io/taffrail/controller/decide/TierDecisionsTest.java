// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.model.LogDowntime;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.SurvivingNodeReport;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierMark;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.model.tier.TopicTier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the controllers' decisions on tiers (S3 to S5, S7, S13 to S16). */
class TierDecisionsTest {
    private static final String ENABLE = "remote.storage.enable";
    private static final Map<String, String> TIERED = Map.of(ENABLE, "true");
    private static final TierId RESTORED = TierId.derivedFrom("restored");

    private final History history = new History().brokers(0, 1, 2).topic(TIERED, 0, 1, 2);
    private final TopicId topicId = history.topicId();
    private final TopicTier tier = tiers().of(topicId).orElseThrow();

    private TieredStorageMetadata tiers() {
        return history.state().image().tiers();
    }

    private TierState state() {
        return tiers().stateOf(topicId, 0);
    }

    private CommandResult ask(TierRequest request) {
        return history.apply(new MetadataCommand.ChangeTiers(request));
    }

    private ManifestPointer manifest(TierId tierId, int epoch, long counter, long endOffset) {
        return new ManifestPointer(
                new ObjectName(tierId, epoch, counter),
                7,
                endOffset,
                0,
                new OffsetAndEpoch(endOffset, 0),
                100);
    }

    private ManifestPointer manifest(long counter, long endOffset) {
        return manifest(tier.tierId(), 0, counter, endOffset);
    }

    private void upload(int epoch, Optional<ManifestPointer> previous, ManifestPointer next) {
        ask(
                new TierRequest.Commit(
                        List.of(
                                new TierCommit(
                                        topicId,
                                        0,
                                        next.manifest().tierId(),
                                        epoch,
                                        0,
                                        0,
                                        previous.map(ManifestPointer::manifest),
                                        Optional.of(next)))));
    }

    private void starts(long logStart, long localStart) {
        ask(
                new TierRequest.Commit(
                        List.of(
                                new TierCommit(
                                        topicId,
                                        0,
                                        tier.tierId(),
                                        0,
                                        logStart,
                                        localStart,
                                        Optional.empty(),
                                        Optional.empty()))));
    }

    private static String refusal(CommandResult decision) {
        return decision.refusal().orElseThrow().message();
    }

    @Test
    void commitKeepsThePartitionEpoch() {
        PartitionEntry before = history.partition();

        upload(0, Optional.empty(), manifest(1, 10));

        assertThat(state().uploaded()).contains(manifest(1, 10));
        assertThat(history.partition()).isEqualTo(before);
    }

    @Test
    void lateCommitDoesNotBringBackAnOldManifest() {
        upload(0, Optional.empty(), manifest(1, 10));
        upload(0, Optional.of(manifest(1, 10)), manifest(2, 10));

        upload(0, Optional.empty(), manifest(1, 10));

        assertThat(state().uploaded()).contains(manifest(2, 10));
    }

    @Test
    void formerLeaderAndFormerTierCommitNothing() {
        upload(0, Optional.empty(), manifest(RESTORED, 0, 1, 10));
        history.fence(0);

        upload(0, Optional.empty(), manifest(1, 10));
        starts(5, 5);

        assertThat(state()).isEqualTo(TierState.NONE);
    }

    @Test
    void offsetsNeverFallAndTheLocalStartStaysBelowTheUploadedEnd() {
        upload(0, Optional.empty(), manifest(1, 10));
        starts(3, 8);

        starts(1, 2);
        starts(3, 11);
        upload(0, Optional.of(manifest(1, 10)), manifest(2, 9));

        assertThat(state()).isEqualTo(new TierState(3, 8, Optional.of(manifest(1, 10)), false));
    }

    @Test
    void tieringEndsOnlyWhileTheBrokersHaveEveryRecord() {
        upload(0, Optional.empty(), manifest(1, 10));
        starts(0, 10);
        assertThat(refusal(history.alter(Map.of(ENABLE, "false"))))
                .contains("only the object store has the records of t-0 below offset 10");

        starts(10, 10);

        assertThat(history.alter(Map.of(ENABLE, "false")).refusal()).isEmpty();
        assertThat(tiers().topics()).isEmpty();
        assertThat(tiers().retired()).containsOnlyKeys(tier.tierId());
        history.alter(TIERED);
        assertThat(tiers().of(topicId).orElseThrow().tierId()).isNotEqualTo(tier.tierId());
        assertThat(state()).isEqualTo(TierState.NONE);
    }

    @Test
    void retiredTierIsRememberedForADay() {
        history.apply(new MetadataCommand.DeleteTopic(History.TOPIC, Optional.empty()));
        MetadataCommand forget =
                new MetadataCommand.ChangeTiers(new TierRequest.Forget(tier.tierId()));
        long dueMs =
                tiers().retired().get(tier.tierId()) + TieredStorageMetadata.RETIREMENT.toMillis();

        assertThat(history.state().decide(forget, History.at(99), dueMs - 1).changes()).isEmpty();
        assertThat(history.state().decide(forget, History.at(99), dueMs).changes())
                .containsExactly(
                        new MetadataChange.TierChanged(new TierChange.Forgotten(tier.tierId())));
    }

    @Test
    void storeChangesOnlyWhileNoTopicUsesIt() {
        History empty = new History().brokers(0);
        UUID first = new UUID(1, 1);
        empty.apply(new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(first)));
        empty.topic(TIERED, 0);

        empty.apply(new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(new UUID(2, 2))));

        assertThat(empty.state().image().tiers().storeId()).contains(first);
    }

    @Test
    void compactionAndTieringExcludeEachOther() {
        assertThat(refusal(history.alter(Map.of("cleanup.policy", "compact,delete"))))
                .contains("a compacted topic cannot be tiered");

        for (int level : List.of(FeatureLevel.SERVED, FeatureLevel.STORED_RETENTION)) {
            History other = new History(level).brokers(0);
            other.apply(MetadataCommand.AdoptTopicDefaults.of(Map.of("cleanup.policy", "compact")));
            assertThat(refusal(other.topic(Map.of(), 0).alter(TIERED)))
                    .contains("a compacted topic cannot be tiered");
        }
    }

    @Test
    void tieredTopicDoesNotInheritCompactionOrLargeSegments() {
        history.apply(
                MetadataCommand.AdoptTopicDefaults.of(
                        Map.of("cleanup.policy", "compact", ENABLE, "true")));
        TopicDefaults defaults = history.state().ledger().defaults();

        assertThat(defaults.effective(TIERED, TopicSetting.CLEANUP_POLICY)).isEqualTo("delete");
        assertThat(defaults.effective(TIERED, TopicSetting.SEGMENT_BYTES)).isEqualTo("134217728");
        assertThat(defaults.effective(TIERED, TopicSetting.SEGMENT_MS)).isEqualTo("900000");
        assertThat(defaults.effective(Map.of(), TopicSetting.REMOTE_STORAGE_ENABLE))
                .isEqualTo("false");
    }

    @Test
    void endOfTieringDoesNotBeginCompactionUnasked() {
        MetadataCommand compacting =
                MetadataCommand.AdoptTopicDefaults.of(Map.of("cleanup.policy", "compact"));
        history.apply(compacting);
        assertThat(history.alter(Map.of(ENABLE, "false")).refusal()).isEmpty();
        assertThat(history.state().image().topic(History.TOPIC).orElseThrow().topic().settings())
                .containsEntry("cleanup.policy", "delete");

        History unfinalized = new History(FeatureLevel.SERVED).brokers(0).topic(TIERED, 0);
        unfinalized.apply(compacting);
        assertThat(refusal(unfinalized.alter(Map.of(ENABLE, "false"))))
                .contains("would inherit compaction");
        assertThat(unfinalized.alter(Map.of(ENABLE, "false", "cleanup.policy", "delete")).refusal())
                .isEmpty();
    }

    @Test
    void tiersNeedFeatureLevelFour() {
        History old = new History(3).brokers(0).topic(Map.of(), 0);

        assertThat(refusal(old.alter(TIERED))).contains("needs feature level 4");
        assertThat(refusal(old.alter(Map.of("local.retention.ms", "1"))))
                .contains("needs feature level 4");
        assertThat(
                        refusal(
                                old.apply(
                                        new MetadataCommand.ChangeTiers(
                                                new TierRequest.AdoptStore(new UUID(1, 1))))))
                .contains("needs feature level 4");
    }

    @Test
    void imageIsBuiltAgainFromItsChangesOnTheWire() {
        upload(0, Optional.empty(), manifest(1, 10));
        History other = restored(true);
        other.apply(new MetadataCommand.DeleteTopic(History.TOPIC, Optional.empty()));

        for (MetadataImage image :
                List.of(
                        history.state().image(),
                        restored(false).state().image(),
                        other.state().image())) {
            List<MetadataChange> changes = new ArrayList<>();
            image.forEachChange(changes::add);
            MetadataImage copy = MetadataImage.EMPTY;
            for (MetadataChange change :
                    MetadataTranslator.toModels(MetadataTranslator.toProtos(changes))) {
                copy = copy.apply(change);
            }
            assertThat(copy.at(image.version())).isEqualTo(image);
        }
    }

    // Restores

    private MetadataCommand restore(String name, boolean takesOver) {
        TierState state =
                new TierState(2, 10, Optional.of(manifest(RESTORED, 1_000_004, 0, 10)), false);
        return new MetadataCommand.ChangeTiers(
                new TierRequest.Restore(
                        name,
                        tier.succeededBy(RESTORED, 1, takesOver, Optional.of(RESTORED)),
                        new TreeMap<>(TIERED),
                        1,
                        0,
                        Optional.of(new LogDowntime(5, 9)),
                        List.of(state)));
    }

    @Test
    void aTopicThatIsRestoredToFewerBrokersKeepsItsReplicasAndMinIsr() {
        History fresh = new History().brokers(0);
        fresh.apply(new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(new UUID(1, 1))));
        TierRequest.Restore plain =
                (TierRequest.Restore)
                        ((MetadataCommand.ChangeTiers) restore(History.TOPIC, true)).request();
        TreeMap<String, String> configs = new TreeMap<>(TIERED);
        configs.put("min.insync.replicas", "3");
        fresh.apply(
                new MetadataCommand.ChangeTiers(
                        new TierRequest.Restore(
                                plain.name(),
                                plain.tier(),
                                configs,
                                1,
                                3,
                                plain.downtime(),
                                plain.partitions())));

        fresh.brokers(1, 2).apply(new MetadataCommand.GrowTopics(50));
        fresh.propose(fresh.proposal(fresh.partition(), 0, 1, 2));

        assertThat(fresh.partition().effectiveMinIsr()).isEqualTo(3);
        assertThat(
                        fresh.state()
                                .image()
                                .topic(History.TOPIC)
                                .orElseThrow()
                                .topic()
                                .restoreDowntime())
                .isEqualTo(plain.downtime());
    }

    private History restored(boolean takesOver) {
        History fresh = new History().brokers(0);
        fresh.apply(new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(new UUID(1, 1))));
        assertThat(fresh.apply(restore(History.TOPIC, takesOver)).refusal()).isEmpty();
        return fresh;
    }

    @Test
    void restoredTopicKeepsItsIdAndContinuesAboveTheManifestsEpochs() {
        History fresh = restored(false);

        assertThat(fresh.topicId()).isEqualTo(topicId);
        assertThat(fresh.partition().leaderEpoch()).isEqualTo(1_000_004);
        assertThat(fresh.state().image().tiers().stateOf(topicId, 0).uploadedEndOffset())
                .isEqualTo(10);
        assertThat(refusal(fresh.apply(restore("other", false))))
                .contains("topic 't' already exists");
    }

    @Test
    void deletionRetiresTheFormerTierOnlyAfterATakeOver() {
        History rehearsal = restored(false);
        History successor = restored(false);
        successor.apply(new MetadataCommand.ChangeTiers(new TierRequest.TakeOver(topicId)));

        for (History each : List.of(rehearsal, successor)) {
            each.apply(new MetadataCommand.DeleteTopic(History.TOPIC, Optional.empty()));
        }

        assertThat(rehearsal.state().image().tiers().retired()).containsOnlyKeys(RESTORED);
        assertThat(successor.state().image().tiers().retired())
                .containsOnlyKeys(RESTORED, tier.tierId());
    }

    private History deletedAt(int featureLevel) {
        History cluster = new History(featureLevel).brokers(0);
        cluster.apply(new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(new UUID(1, 1))));
        cluster.apply(restore(History.TOPIC, true));
        cluster.apply(new MetadataCommand.DeleteTopic(History.TOPIC, Optional.empty()));
        return cluster;
    }

    @Test
    void restoreEndsTheRetirementOfItsSourceOnlyAtItsFeatureLevel() {
        History cluster = deletedAt(FeatureLevel.UNDELETE);

        assertThat(cluster.apply(restore(History.TOPIC, false)).refusal()).isEmpty();

        assertThat(cluster.state().image().tiers().retired()).doesNotContainKey(tier.tierId());
        assertThat(refusal(deletedAt(FeatureLevel.TIERS).apply(restore(History.TOPIC, false))))
                .contains("was deleted");
    }

    // Recoveries

    private MetadataImage recover(History from, Optional<TierMark> mark) {
        MetadataVersion version = from.state().image().version();
        SurvivingNodeReport.Log log =
                new SurvivingNodeReport.Log(
                        new TopicPartition(History.TOPIC, topicId, 0), 10, 20, 0, false, mark);
        SurvivingNodeReport node =
                new SurvivingNodeReport(
                        "c",
                        0,
                        History.directory(0),
                        FeatureLevel.MAX,
                        0,
                        Optional.of(version),
                        OptionalLong.of(1),
                        version,
                        List.of(log));
        return RecoveryDecision.decide(
                        from.state(),
                        new RecoveryRequest(List.of(node)),
                        new RecoveryDecision.GroupsTopic(1, Map.of()))
                .state()
                .image();
    }

    @Test
    void recoveryGivesANewTierThatOnlyReadsTheFormerOne() {
        upload(0, Optional.empty(), manifest(1, 10));

        TieredStorageMetadata recovered = recover(history, Optional.empty()).tiers();

        TopicTier next = recovered.of(topicId).orElseThrow();
        assertThat(next.owned()).hasSize(1).doesNotContain(tier.tierId());
        assertThat(next.lineageOf(0)).endsWith(tier.tierId());
        assertThat(recovered.stateOf(topicId, 0))
                .isEqualTo(new TierState(0, 0, Optional.of(manifest(1, 10)), true));
        assertThat(recovered.retired()).isEmpty();
    }

    @Test
    void recoveryFindsATierThatOnlyTheLogsKnow() {
        UUID storeId = new UUID(3, 3);
        History behind = new History().brokers(0);

        MetadataImage image =
                recover(
                        behind,
                        Optional.of(new TierMark(storeId, tier.tierId(), Optional.empty(), 1_000)));

        assertThat(image.topic(topicId).orElseThrow().topic().configs())
                .containsAllEntriesOf(TIERED);
        assertThat(image.tiers().storeId()).contains(storeId);
        assertThat(image.tiers().of(topicId).orElseThrow().lineageOf(0)).endsWith(tier.tierId());
        assertThat(image.tiers().stateOf(topicId, 0).outdated()).isTrue();
    }

    @Test
    void recoveryIgnoresTheMarkOfATierThatHasEnded() {
        long markedAt = history.state().image().version().index();
        history.alter(Map.of(ENABLE, "false"));

        assertThat(
                        recover(
                                        history,
                                        Optional.of(
                                                new TierMark(
                                                        new UUID(3, 3),
                                                        tier.tierId(),
                                                        Optional.empty(),
                                                        markedAt)))
                                .tiers()
                                .topics())
                .isEmpty();
    }

    /** Otherwise a broker would delete objects that were put back before the upgrade (S7). */
    @Test
    void aMigrationNotesTheDeletionsThatLevelFourMayHaveBegun() {
        History old = deletedAt(FeatureLevel.TIERS);
        History served = deletedAt(FeatureLevel.SERVED);

        old.apply(new MetadataCommand.Migrate());
        served.apply(new MetadataCommand.Migrate());

        assertThat(old.state().image().tiers().deleting())
                .containsExactlyInAnyOrder(tier.tierId(), RESTORED);
        assertThat(served.state().image().tiers().deleting()).isEmpty();
    }

    @Test
    void aRecoveryFromAControllerThatMissedTheMigrationNotesThemToo() {
        assertThat(recover(deletedAt(FeatureLevel.TIERS), Optional.empty()).tiers().deleting())
                .containsExactlyInAnyOrder(tier.tierId(), RESTORED);
        assertThat(recover(deletedAt(FeatureLevel.SERVED), Optional.empty()).tiers().deleting())
                .isEmpty();
    }

    @Test
    void deletionIsNotedOnlyAtItsFeatureLevelAndForItsRetirement() {
        for (int level : List.of(FeatureLevel.TIERS, FeatureLevel.UNDELETE)) {
            History cluster = deletedAt(level);
            long retiredMs = cluster.state().image().tiers().retired().get(RESTORED);
            cluster.apply(
                    new MetadataCommand.ChangeTiers(
                            new TierRequest.BeginDeletion(RESTORED, retiredMs - 1)));
            assertThat(cluster.state().image().tiers().deleting()).isEmpty();

            cluster.apply(
                    new MetadataCommand.ChangeTiers(
                            new TierRequest.BeginDeletion(RESTORED, retiredMs)));

            assertThat(cluster.state().image().tiers().deleting())
                    .hasSize(level == FeatureLevel.UNDELETE ? 1 : 0);
        }
    }
}
