// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.RecoveryReview;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests the first state of a recovered cluster (P24). The controller knows the topic t on the
 * brokers 0, 1 and 2.
 */
class RecoveryDecisionTest {
    private static final RecoveryDecision.GroupsTopic GROUPS =
            new RecoveryDecision.GroupsTopic(4, Map.of("cleanup.policy", "compact"));
    private static final TopicId OTHER = new TopicId(9, 9);
    private static final MetadataVersion LATER = new MetadataVersion(8, 5_000_000);
    private static final long LATER_EPOCH = 6_000_000;

    private final History history =
            new History().brokers(0, 1, 2).topic(Map.of("retention.ms", "1000"), 0, 1, 2);
    private ControllerState state;
    private RecoveryReview review;

    private SurvivingNodeReport.Log log(int lastEpoch, long endOffset) {
        return new SurvivingNodeReport.Log(
                new TopicPartition(History.TOPIC, history.topicId(), 0), 0, endOffset, lastEpoch);
    }

    private static SurvivingNodeReport.Log log(String topic, TopicId id, int partition) {
        return new SurvivingNodeReport.Log(new TopicPartition(topic, id, partition), 0, 10, 0);
    }

    private static SurvivingNodeReport broker(int id, SurvivingNodeReport.Log... logs) {
        return broker(id, LATER, logs);
    }

    private static SurvivingNodeReport broker(
            int id, MetadataVersion applied, SurvivingNodeReport.Log... logs) {
        return new SurvivingNodeReport(
                "c",
                id,
                History.directory(id),
                FeatureLevel.MAX,
                0,
                Optional.empty(),
                OptionalLong.of(LATER_EPOCH),
                applied,
                List.of(logs));
    }

    private void recover(SurvivingNodeReport... brokers) {
        recover(history.state(), brokers);
    }

    private void recover(ControllerState old, SurvivingNodeReport... brokers) {
        List<SurvivingNodeReport> all = new ArrayList<>(List.of(brokers));
        all.add(
                new SurvivingNodeReport(
                        "c",
                        100,
                        History.directory(100),
                        FeatureLevel.MIN,
                        0,
                        Optional.of(old.image().version()),
                        OptionalLong.empty(),
                        MetadataVersion.NONE,
                        List.of()));
        RecoveryDecision.Result result =
                RecoveryDecision.decide(old, new RecoveryRequest(all), GROUPS);
        state = result.state();
        review = result.review();
    }

    private CommandReply apply(MetadataCommand command) {
        MetadataVersion at =
                new MetadataVersion(
                        state.image().version().term(), state.image().version().index() + 1);
        CommandResult decision = state.decide(command, at, 0);
        assertThat(decision.refusal()).isEmpty();
        ControllerState after = state.after(decision, at);
        Rules.check(state.image(), after.image());
        state = after;
        return decision.reply();
    }

    private void start(int id) {
        start(id, History.directory(id), OptionalLong.of(LATER_EPOCH));
    }

    private void start(int id, DirectoryId directory, OptionalLong storedEpoch) {
        CommandReply reply =
                apply(
                        History.registration(
                                id,
                                new MetadataCommand.DirectoryClaim(
                                        directory, storedEpoch, OptionalLong.empty(), false),
                                false,
                                OptionalLong.empty(),
                                new UUID(2, id)));
        apply(
                new MetadataCommand.UnfenceBroker(
                        id,
                        ((CommandReply.Registered) reply).brokerEpoch(),
                        state.image().version().term()));
    }

    private TopicImage topic(String name) {
        return state.image().topic(name).orElseThrow();
    }

    private PartitionEntry partition() {
        return topic(History.TOPIC).partitions().get(0);
    }

    private List<String> findings() {
        return review.findings().stream()
                .map(each -> each.kind() + " " + each.topic() + " " + each.partitions())
                .toList();
    }

    @Test
    void onlyTheNewestLogLeadsWhateverTheControllerKnew() {
        recover(broker(0, log(3, 900)), broker(1, log(4, 499)), broker(2, log(4, 500)));

        start(0);
        start(1);
        assertThat(partition().leader()).isEmpty();
        start(2);

        assertThat(partition().leader()).hasValue(2);
        assertThat(partition().isr()).containsExactly(2);
        assertThat(partition().uncleanEpoch()).as("others keep committed records (I6)").isZero();
        assertThat(findings()).isEmpty();
    }

    @Test
    void aLossThatNoOperatorHasAcceptedOutlivesTheRecovery() {
        for (int id = 0; id < 3; id++) {
            history.register(id);
        }
        for (int id = 0; id < 3; id++) {
            history.report(
                    id,
                    ReplicaFault.SUSPECT,
                    new MetadataCommand.SuspectLog(OptionalInt.of(0), 7, true));
        }

        recover(broker(0, log(0, 7)), broker(1, log(0, 7)), broker(2, log(0, 7)));
        start(0);

        assertThat(findings()).containsExactly("DAMAGED_REPLICA t [0]");
        assertThat(partition().loss().orElseThrow().fromOffset()).hasValue(7);
    }

    @Test
    void eachOfEqualLogsMayLead() {
        recover(broker(0, log(4, 500)), broker(1, log(4, 20)), broker(2, log(4, 500)));

        assertThat(partition().elr()).containsExactly(0, 2);
    }

    @Test
    void aLogThatRetentionEmptiedIsNewerThanOneThatEndsBeforeIt() {
        recover(
                broker(0, log(3, 50)),
                broker(1, new SurvivingNodeReport.Log(log(0, 0).partition(), 700, 700, -1)));

        assertThat(partition().elr()).containsExactly(1);
    }

    @Test
    void noEpochIndexOrProducerIdIsUsedAgain() {
        history.apply(new MetadataCommand.AllocateProducerIds(1000));
        recover(broker(0, log(7_000_000, 1)));
        start(0);

        assertThat(partition().leaderEpoch()).isGreaterThan(7_000_000 + RecoveryDecision.MARGIN);
        assertThat(state.image().version().term()).isGreaterThan(LATER.term());
        assertThat(state.image().broker(0).orElseThrow().brokerEpoch())
                .isGreaterThan(LATER_EPOCH + RecoveryDecision.MARGIN);
        assertThat(apply(new MetadataCommand.AllocateProducerIds(1)))
                .isEqualTo(
                        new CommandReply.ProducerIds(
                                1001 + RecoveryDecision.PRODUCER_ID_MARGIN, 1));
    }

    @Test
    void aLostBrokerJoinsWithAnEmptyDiskAndDoesNotLead() {
        recover(broker(2, log(0, 5)));

        start(0, History.directory(50), OptionalLong.empty());
        assertThat(partition().leader()).isEmpty();
        start(2);

        assertThat(partition().leader()).hasValue(2);
        assertThat(review.lostBrokerIds()).containsExactly(0, 1);
        assertThat(findings()).containsExactly("MAY_LACK_RECORDS t [0]");
    }

    @Test
    void aCopyFromBeforeTheLastRegistrationIsNotRejectedAsOld() {
        recover(
                new SurvivingNodeReport(
                        "c",
                        0,
                        History.directory(0),
                        FeatureLevel.MAX,
                        0,
                        Optional.empty(),
                        OptionalLong.of(1),
                        MetadataVersion.NONE,
                        List.of(log(0, 5))));

        start(0, History.directory(0), OptionalLong.of(1));

        assertThat(partition().leader()).hasValue(0);
    }

    @Test
    void aDiskThatReplacedTheKnownOneKeepsItsLogs() {
        recover(
                new SurvivingNodeReport(
                        "c",
                        0,
                        History.directory(50),
                        FeatureLevel.MAX,
                        0,
                        Optional.empty(),
                        OptionalLong.of(LATER_EPOCH),
                        LATER,
                        List.of(log(0, 5))));

        start(0, History.directory(50), OptionalLong.of(LATER_EPOCH));

        assertThat(partition().leader()).hasValue(0);
    }

    @Test
    void aPartitionWithoutALogWaitsForTheOperator() {
        history.alter(Map.of("recovery", "last-leader"));
        recover(broker(0), broker(1));
        start(0);
        start(1);

        assertThat(partition().leader()).isEmpty();
        assertThat(findings()).containsExactly("NO_REPLICA t [0]");
    }

    @Test
    void aPartitionFollowsItsLogsToUnknownBrokers() {
        recover(broker(0), broker(7, log(2, 80)), broker(8, log(2, 70)));
        start(7);

        assertThat(partition().target()).containsExactly(7, 8, 0);
        assertThat(partition().leader()).hasValue(7);
    }

    @Test
    void anUnknownTopicIsCreatedAndDeletesNothing() {
        recover(
                broker(0, log(0, 1), log("late", OTHER, 0), log("late", OTHER, 2)),
                broker(1, log(0, 1), log("late", OTHER, 2)));
        start(0);

        assertThat(topic("late").topic().topicId()).isEqualTo(OTHER);
        assertThat(topic("late").topic().configs())
                .isEqualTo(
                        Map.of(
                                "cleanup.policy",
                                "delete",
                                "retention.ms",
                                "-1",
                                "retention.bytes",
                                "-1"));
        assertThat(topic("late").partitions())
                .extracting(PartitionEntry::leader)
                .containsExactly(OptionalInt.of(0), OptionalInt.empty(), OptionalInt.of(0));
        assertThat(findings())
                .containsExactly("UNKNOWN_TOPIC late [0, 1, 2]", "NO_REPLICA late [1]");
    }

    @Test
    void unknownPartitionsAreAddedAndTheTopicKeepsItsOtherSettings() {
        SurvivingNodeReport.Log added = log(History.TOPIC, history.topicId(), 1);
        history.apply(
                new MetadataCommand.AlterConfig(
                        History.TOPIC,
                        Optional.empty(),
                        new TreeMap<>(Map.of("flush", "os")),
                        new TreeSet<>()));
        recover(broker(0, log(0, 1), added), broker(1, log(0, 1), added));

        assertThat(topic(History.TOPIC).topic().configs())
                .isEqualTo(Map.of("flush", "os", "retention.ms", "-1", "retention.bytes", "-1"));
        assertThat(topic(History.TOPIC).partitions().get(1).target()).containsExactly(0, 1, 2);
        assertThat(findings()).containsExactly("UNKNOWN_PARTITIONS t [1]");
    }

    @Test
    void retentionStaysIfTheControllerHasAllKnownChanges() {
        TopicEntry before = history.state().image().topic(History.TOPIC).orElseThrow().topic();
        recover(broker(0, history.state().image().version(), log(0, 1)));

        assertThat(topic(History.TOPIC).topic()).isEqualTo(before);
        assertThat(review.formerRetention()).isEmpty();
    }

    @Test
    void retentionIsSwitchedOffIfABrokerHasSeenLaterChanges() {
        recover(broker(0, log(0, 1)));

        assertThat(topic(History.TOPIC).topic().configs())
                .isEqualTo(Map.of("retention.ms", "-1", "retention.bytes", "-1"));
        assertThat(review.formerRetention()).isEqualTo(Map.of("t", Map.of("retention.ms", "1000")));
    }

    @Test
    void theTopicOfGroupsGetsItsFixedShape() {
        recover(broker(0, log(TopicEntry.GROUPS, OTHER, 1)));

        assertThat(topic(TopicEntry.GROUPS).partitions()).hasSize(GROUPS.partitions());
        assertThat(topic(TopicEntry.GROUPS).topic().configs()).isEqualTo(GROUPS.configs());
    }

    @Test
    void theLaterOfTwoTopicsWithOneNameStays() {
        SurvivingNodeReport.Log other = log(History.TOPIC, OTHER, 0);
        MetadataVersion earlier = History.at(1);

        recover(broker(0, other), broker(1, history.state().image().version(), log(0, 1)));
        assertThat(partition().topicId()).as("created again later").isEqualTo(OTHER);
        assertThat(review.findings())
                .contains(
                        new RecoveryReview.Finding(
                                RecoveryReview.Kind.DELETED_TOPIC,
                                "t",
                                history.topicId(),
                                List.of(0)));

        recover(broker(0, other, log(0, 1)));
        assertThat(partition().topicId())
                .as("stopped while it deleted the known one")
                .isEqualTo(OTHER);

        recover(broker(0, earlier, other), broker(1, earlier, log(0, 1)));
        assertThat(partition().topicId())
                .as("deleted while the broker was down")
                .isEqualTo(history.topicId());
    }

    @Test
    void theFeatureLevelIsTheHighestThatANodeHasSeen() {
        recover(new History(FeatureLevel.MIN).state(), broker(0));

        assertThat(state.image().featureLevel()).isEqualTo(FeatureLevel.MAX);
    }

    @Test
    void theControllerWithTheHighestTermThenIndexIsTheNewest() {
        RecoveryRequest request =
                new RecoveryRequest(
                        List.of(
                                controller(0, 4, 90),
                                controller(1, 5, 10),
                                controller(2, 5, 11),
                                controller(3, 5, 11)));

        assertThat(request.newestController().nodeId()).isEqualTo(2);
    }

    private static SurvivingNodeReport controller(int id, long term, long index) {
        return new SurvivingNodeReport(
                "c",
                id,
                History.directory(id),
                1,
                0,
                Optional.of(new MetadataVersion(term, index)),
                OptionalLong.empty(),
                MetadataVersion.NONE,
                List.of());
    }
}
