// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.ConsumerSettings.OutOfRangePolicy;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.testsupport.fake.FakeBroker;
import io.taffrail.testsupport.fake.FakeCluster;
import io.taffrail.testsupport.fake.FakeGroups;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a member commits all that it has processed, and no more. */
@Timeout(120)
class GroupProgressTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final GroupConsumerSettings AUTOMATIC = GroupConsumerSettings.defaults();
    private static final GroupConsumerSettings MANUAL = AUTOMATIC.withAutoCommit(false);

    private final FakeCluster cluster = new FakeCluster(3);
    private final FakeGroups groups = cluster.groups();
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrapOfAll());

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    /** Creates the topic with one batch, and returns a member that has not polled yet. */
    private GroupConsumer member(GroupConsumerSettings settings, int recordCount) {
        cluster.createTopic("t", 1);
        store(recordCount);
        return client.newGroupConsumer("g", List.of("t"), settings);
    }

    private void store(int recordCount) {
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        for (int n = 0; n < recordCount; n++) {
            batch.append(n, null, new byte[1], List.of());
        }
        cluster.partition("t", 0).store(batch.build(), 1);
        cluster.brokers().forEach(FakeBroker::pumpReaders);
    }

    private void pollUntilCommitted(GroupConsumer member, long offset) {
        Conditions.await(
                "position " + offset,
                () -> member.poll(SHORT).isEmpty() && groups.committed("t", 0) == offset);
    }

    static Stream<Named<java.util.function.Consumer<List<ConsumerRecord>>>> usesOfAList() {
        return Stream.of(
                Named.of("none", records -> {}),
                Named.of("index", records -> assertThat(records.get(3)).isNotNull()),
                Named.of("stream", records -> assertThat(records.stream().toList()).isNotEmpty()),
                Named.of("copy", records -> assertThat(new ArrayList<>(records)).isNotEmpty()));
    }

    @ParameterizedTest
    @MethodSource("usesOfAList")
    void closeCommitsNoRecordOfTheLastPoll(java.util.function.Consumer<List<ConsumerRecord>> use) {
        try (GroupConsumer member = member(AUTOMATIC, 5)) {
            member.poll(LONG);
            store(5);
            use.accept(member.poll(LONG));
        }

        assertThat(groups.committed("t", 0)).isEqualTo(5);
    }

    @Test
    void anInterruptedPollCommitsNothing() {
        try (GroupConsumer member = member(AUTOMATIC, 5)) {
            member.poll(LONG);
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> member.poll(LONG)).hasMessageContaining("interrupted");
        } finally {
            Thread.interrupted();
        }

        assertThat(groups.committed("t", 0)).isZero();
    }

    @Test
    void aRecordFromBeforeAResetCommitsNothing() {
        GroupConsumer member = member(MANUAL, 10);
        ConsumerRecord old = member.poll(LONG).get(8);
        groups.reset("t", 0, 0);
        ConsumerRecord again = member.poll(LONG).get(2);

        member.commit(old);
        assertThat(groups.committed("t", 0)).isZero();
        member.commit(again);
        assertThat(groups.committed("t", 0)).isEqualTo(3);
    }

    @Test
    void aRecordOfAClosedMemberCommitsNothing() {
        GroupConsumer first = member(MANUAL, 10);
        ConsumerRecord old = first.poll(LONG).get(8);
        first.close();
        GroupConsumer second = client.newGroupConsumer("g", List.of("t"), MANUAL);
        second.poll(LONG);

        second.commit(old);

        assertThat(groups.committed("t", 0)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void thePositionFollowsRetentionOnAQuietTopic(boolean autoCommit) {
        GroupConsumer member = member(AUTOMATIC.withAutoCommit(autoCommit), 100);
        cluster.partition("t", 0).deleteBefore(100);

        pollUntilCommitted(member, 100);
    }

    @Test
    void thePositionPassesAGapOnlyAfterTheRecordsBeforeIt() {
        GroupConsumer member = member(MANUAL, 10);
        cluster.partition("t", 0).addGap(5);
        List<ConsumerRecord> records = member.poll(LONG);
        Conditions.await(
                "the end of the gap",
                () ->
                        member.poll(SHORT).isEmpty()
                                && member.position(PartitionRef.of("t", 0)).offset().orElse(0)
                                        == 15);

        member.commit(records.get(8));
        member.poll(SHORT);
        member.commit(records.get(8));
        assertThat(groups.committed("t", 0)).isEqualTo(9);

        member.commit(records.get(9));
        pollUntilCommitted(member, 15);
    }

    @Test
    void readsOnFromAPositionWithAnEpochThatNeverExisted() {
        GroupConsumer member = member(MANUAL, 10);
        member.poll(LONG);

        groups.reset("t", 0, new LogPosition(5, OptionalInt.of(77)));

        assertThat(member.poll(LONG))
                .extracting(ConsumerRecord::offset)
                .containsExactly(5L, 6L, 7L, 8L, 9L);
    }

    @Test
    void lastFailureNamesATopicUntilItExists() {
        GroupConsumer member = client.newGroupConsumer("g", List.of("ordres"));

        Conditions.await(
                "a failure",
                () -> member.poll(SHORT).isEmpty() && member.lastFailure().isPresent());

        assertThat(member.lastFailure().orElseThrow()).hasMessageContaining("'ordres'");
        assertThat(member.lastFailure().orElseThrow().reason()).contains(LogError.UNKNOWN_TOPIC);
        cluster.createTopic("ordres", 1);
        Conditions.await("no failure", () -> member.lastFailure().isEmpty());
    }

    @Test
    void settingsForReadingChangeThePolicyOnlyIfItWasChosen() {
        ConsumerSettings plain = ConsumerSettings.defaults();

        assertThat(policyWith(plain.withMaxPollRecords(1))).isEqualTo(OutOfRangePolicy.NEAREST);
        assertThat(policyWith(plain.withOutOfRange(OutOfRangePolicy.FAIL).withMaxPollRecords(1)))
                .isEqualTo(OutOfRangePolicy.FAIL);
        assertThat(policyWith(new ConsumerSettings(1 << 20, 1, OutOfRangePolicy.FAIL, true)))
                .isEqualTo(OutOfRangePolicy.FAIL);
    }

    private static OutOfRangePolicy policyWith(ConsumerSettings reading) {
        return AUTOMATIC.withReading(reading).reading().outOfRange();
    }

    @Test
    void aSlowMemberGetsFewRecords() throws InterruptedException {
        GroupConsumer member = member(AUTOMATIC.withReleaseTimeout(Duration.ofSeconds(2)), 1000);

        assertThat(member.poll(LONG)).hasSize(10);
        Thread.sleep(10 * 30); // the work

        assertThat(member.poll(LONG)).hasSizeBetween(1, 3);
    }

    @Test
    void joinsAndCommitsThroughTheOnlyBrokerThatReachesTheCoordinator() {
        cluster.broker(0).misdeeds().reachesNoCoordinator = true;
        cluster.broker(1).misdeeds().reachesNoCoordinator = true;
        GroupConsumer member = member(MANUAL, 10);

        assertThat(member.poll(LONG)).hasSize(10);
        member.commit();

        assertThat(groups.committed("t", 0)).isEqualTo(10);
    }

    @Test
    void commitsThroughAnotherBrokerIfItsOwnIsCutOff() {

        GroupConsumer member = member(MANUAL, 10);
        member.poll(LONG);
        cluster.broker(0).misdeeds().reachesNoCoordinator = true;

        member.commit();

        assertThat(cluster.broker(0).misdeeds().refusedGroupCalls).hasValueLessThan(3);

        assertThat(groups.committed("t", 0)).isEqualTo(10);
    }
}
