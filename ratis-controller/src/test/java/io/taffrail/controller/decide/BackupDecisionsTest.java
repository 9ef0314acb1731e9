// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import io.taffrail.model.tier.TierChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackupDecisionsTest {
    static final BackupPoint POINT = point(7);

    private final History history = new History().brokers(0, 1, 2);

    private static BackupPoint point(long number) {
        return new BackupPoint(new UUID(1, 1), number, number * 1_000);
    }

    private static CommandResult ask(History of, BackupRequest request) {
        return of.apply(new MetadataCommand.ChangeTiers(new TierRequest.Backup(request)));
    }

    private String refusal(BackupRequest request) {
        return ask(history, request).refusal().map(LogFailure::message).orElse("");
    }

    private BackupMetadata backups() {
        return history.state().image().tiers().backups();
    }

    /**
     * Returns a step that creates the topic of the history with the offsets from a start up to 100.
     */
    private static BackupRequest restore(
            BackupPoint point, BackupRequest.Mode mode, long startOffset, boolean isLast) {
        TopicEntry entry =
                new TopicEntry(
                        new TopicId(9, 9),
                        History.TOPIC,
                        new TreeMap<>(),
                        PartitionerType.MURMUR2,
                        3);
        BackupRequest.Partition partition =
                new BackupRequest.Partition(1_000_005, startOffset, 100, 0, Optional.empty());
        return new BackupRequest.Restore(
                point,
                mode,
                new UUID(5, 5),
                40,
                List.of(new BackupRequest.Topic(entry, Optional.empty(), List.of(partition))),
                isLast);
    }

    private static BackupRequest takeOver(long startOffset, boolean isLast) {
        return restore(POINT, BackupRequest.Mode.TAKE_OVER, startOffset, isLast);
    }

    @Test
    void backupsNeedTheirFeatureLevel() {
        assertThat(
                        ask(new History(FeatureLevel.BACKUPS - 1), new BackupRequest.Begin())
                                .refusal()
                                .map(LogFailure::error))
                .hasValue(LogError.FEATURE_LEVEL_TOO_LOW);
    }

    @Test
    void onlyTheLatestAttemptCommitsAndTheNewestPointNeverExpires() {
        long earlier = begin();
        assertThat(refusal(new BackupRequest.Commit(point(earlier)))).isEmpty();
        long overtaken = begin();
        long latest = begin();
        assertThat(refusal(new BackupRequest.Commit(point(overtaken)))).isNotEmpty();
        assertThat(refusal(new BackupRequest.Commit(point(latest)))).isEmpty();

        ask(history, new BackupRequest.Expire(Long.MAX_VALUE));
        ask(history, new BackupRequest.End(overtaken));

        assertThat(backups().points()).containsOnlyKeys(latest);
    }

    @Test
    void aThinnedPointIsReplacedByALaterOneWhichKeepsItsTerms() {
        Optional<RecoveryPointRetentionTerms> terms =
                Optional.of(new RecoveryPointRetentionTerms(7, 8, true));
        long[] numbers = new long[4];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = begin();
            ask(history, new BackupRequest.Commit(point(numbers[i]), terms));
        }

        ask(history, new BackupRequest.Thin(numbers[1], numbers[2]));
        ask(history, new BackupRequest.Thin(numbers[2], numbers[3]));
        ask(history, new BackupRequest.Thin(numbers[0], numbers[2]));
        ask(history, new BackupRequest.Thin(numbers[3], numbers[0]));

        assertThat(backups().points()).containsOnlyKeys(numbers[0], numbers[3]);
        BackupChange.Kept last = backups().points().get(numbers[3]);
        assertThat(last.thinnedFrom()).isEqualTo(numbers[1]);
        assertThat(last.terms()).isEqualTo(terms);
        MetadataChange change = new MetadataChange.TierChanged(new TierChange.BackupChanged(last));
        assertThat(MetadataTranslator.toModel(MetadataTranslator.toProto(change))).hasValue(change);
    }

    @Test
    void attemptsFollowARetirementWhileTheTimeOfTheLogStandsStill() {
        MetadataCommand begin =
                new MetadataCommand.ChangeTiers(new TierRequest.Backup(new BackupRequest.Begin()));
        MetadataVersion at = History.at(history.commands().size());
        long aheadMs = 1_000_000_000;
        ControllerState ahead =
                history.state().after(history.state().decide(begin, at, aheadMs), at);

        MetadataVersion next = History.at(history.commands().size() + 1);
        ControllerState corrected = ahead.after(ahead.decide(begin, next, 1_000), next);

        BackupMetadata backups = corrected.image().tiers().backups();
        assertThat(backups.mayNeedTierRetiredAt(aheadMs)).isFalse();
        assertThat(backups.mayNeedTierRetiredAt(corrected.ledger().lastTimeMs())).isTrue();
    }

    private long begin() {
        ask(history, new BackupRequest.Begin());
        return backups().attempt().number();
    }

    @Test
    void aClusterThatWasSetBackUsesNoNumberAgain() {
        ControllerState snapshot = history.state();
        long abandoned = LongStream.range(0, 5).map(any -> begin()).max().orElseThrow();
        MetadataVersion at = History.at(history.commands().size());

        CommandResult later =
                snapshot.decide(
                        new MetadataCommand.ChangeTiers(
                                new TierRequest.Backup(new BackupRequest.Begin())),
                        at,
                        60_000);

        assertThat(snapshot.after(later, at).image().tiers().backups().attempt().number())
                .isGreaterThan(abandoned);
    }

    @Test
    void aRestoreContinuesEpochsAndProducerIdsFarAbove() {
        assertThat(refusal(takeOver(0, true))).isEmpty();

        assertThat(history.partition().leaderEpoch()).isEqualTo(1_000_005);
        assertThat(history.state().ledger().nextProducerId()).isGreaterThan(1_000_000_000);
        assertThat(backups().unfilledOf(history.topicId(), 0))
                .hasValue(new PendingRestoreRange(POINT, 0, 100, Optional.empty()));
    }

    @Test
    void aRestoreRefusesAClusterWithTopics() {
        history.topic(Map.of(), 0);

        assertThat(refusal(takeOver(0, true))).contains("needs a cluster without topics");
    }

    @Test
    void anInterruptedRestoreContinuesOnlyAsItBegan() {
        ask(history, takeOver(0, false));

        assertThat(refusal(new BackupRequest.Begin())).contains("being restored");
        assertThat(refusal(restore(point(6), BackupRequest.Mode.TAKE_OVER, 0, true)))
                .contains("start a new cluster");
        assertThat(refusal(restore(POINT, BackupRequest.Mode.REHEARSAL, 0, true)))
                .contains("start a new cluster");
        assertThat(refusal(takeOver(0, true))).isEmpty();
        assertThat(refusal(new BackupRequest.Begin())).isEmpty();
    }

    @Test
    void aRepeatedStepCanRaiseAStartOnlyUntilThePresentLeaderHasFilledThePartition() {
        ask(history, takeOver(0, true));
        ask(history, takeOver(30, true));
        ask(history, takeOver(0, true));
        ask(history, filled(history.partition().leaderEpoch() - 1));
        assertThat(backups().unfilledOf(history.topicId(), 0))
                .hasValue(new PendingRestoreRange(POINT, 30, 100, Optional.empty()));

        ask(history, filled(history.partition().leaderEpoch()));

        assertThat(ask(history, takeOver(60, true)).changes()).isEmpty();
        assertThat(backups().unfilled()).isEmpty();
    }

    /** Returns the step that restores a topic, from a point that it lets the cluster take. */
    private BackupRequest undelete(Optional<String> copyOf, boolean isAwaited) {
        BackupPoint point = point(begin());
        ask(history, new BackupRequest.Commit(point));
        BackupRequest.Restore step =
                (BackupRequest.Restore) restore(point, BackupRequest.Mode.UNDELETE, 0, true);
        BackupRequest.Topic topic = step.topics().get(0);
        return new BackupRequest.Restore(
                point,
                step.mode(),
                step.storeId(),
                step.nextProducerId(),
                List.of(
                        new BackupRequest.Topic(
                                topic.entry(),
                                topic.tier(),
                                topic.partitions(),
                                copyOf,
                                isAwaited)),
                true);
    }

    @Test
    void aTopicWithReadersReturnsOnlyWhileItsIdIsAwaited() {
        BackupRequest step = undelete(Optional.empty(), true);
        ask(history, new BackupRequest.Await(new TopicId(9, 9)));
        ask(history, new BackupRequest.Await(new TopicId(8, 8)));
        assertThat(refusal(step)).contains("overtaken");

        ask(history, new BackupRequest.Await(new TopicId(9, 9)));

        assertThat(refusal(step)).isEmpty();
        assertThat(backups().awaited().topicId()).isEmpty();
    }

    @Test
    void anAbandonedRestoreIsNoLongerAwaitedAfterAnHour() {
        TopicId topicId = new TopicId(9, 9);
        ask(history, new BackupRequest.Await(topicId));
        begin();
        assertThat(backups().awaits(topicId)).isTrue();
        MetadataVersion at = History.at(history.commands().size());

        CommandResult later =
                history.state()
                        .decide(
                                new MetadataCommand.ChangeTiers(
                                        new TierRequest.Backup(new BackupRequest.Begin())),
                                at,
                                backups().awaited().sinceMs() + 3_600_001);

        assertThat(history.state().after(later, at).image().tiers().backups().awaits(topicId))
                .isFalse();
    }

    @Test
    void aCopyRemembersWhichTopicOfThePointItFetches() {
        assertThat(refusal(undelete(Optional.of("original"), false))).isEmpty();

        assertThat(backups().unfilledOf(history.topicId(), 0).flatMap(PendingRestoreRange::copyOf))
                .hasValue("original");
    }

    @Test
    void noTopicIsAwaitedWhileOlderNodesMayRun() {
        assertThat(
                        ask(
                                        new History(FeatureLevel.WHOLE_UNDELETE - 1),
                                        new BackupRequest.Await(new TopicId(9, 9)))
                                .refusal()
                                .map(LogFailure::error))
                .hasValue(LogError.FEATURE_LEVEL_TOO_LOW);
    }

    private BackupRequest filled(int leaderEpoch) {
        return new BackupRequest.Filled(
                List.of(new BackupRequest.Leadership(history.topicId(), 0, leaderEpoch)));
    }

    @Test
    void aDeletedTopicReturnsOnlyFromAKeptPointWhichThenStays() {
        long first = begin();
        BackupRequest undelete = restore(point(first), BackupRequest.Mode.UNDELETE, 0, true);
        assertThat(refusal(undelete)).contains("no longer keeps");
        ask(history, new BackupRequest.Commit(point(first)));
        long second = begin();
        ask(history, new BackupRequest.Commit(point(second)));

        assertThat(refusal(undelete)).isEmpty();
        ask(history, new BackupRequest.Expire(second));

        assertThat(backups().points()).containsOnlyKeys(first, second);
    }
}
