// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.testsupport.fake.FakeBroker;
import io.taffrail.testsupport.fake.FakeCluster;
import io.taffrail.testsupport.fake.FakeGroups;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class GroupConsumerTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final PartitionRef P0 = PartitionRef.of("t", 0);
    private static final PartitionRef P1 = PartitionRef.of("t", 1);

    private final FakeCluster cluster = new FakeCluster(2);
    private final FakeGroups groups = cluster.groups();
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrapOfAll());
    private final List<String> events = new ArrayList<>();
    private final AssignmentListener listener =
            new AssignmentListener() {
                @Override
                public void onAssigned(Set<PartitionRef> partitions) {
                    events.add("assigned " + sorted(partitions));
                }

                @Override
                public void onRevoked(Set<PartitionRef> partitions) {
                    events.add("revoked " + sorted(partitions));
                }

                @Override
                public void onLost(Set<PartitionRef> partitions) {
                    events.add("lost " + sorted(partitions));
                }
            };

    private static List<String> sorted(Set<PartitionRef> partitions) {
        return partitions.stream().map(PartitionRef::toString).sorted().toList();
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    private static GroupConsumerSettings manual() {
        return GroupConsumerSettings.defaults().withAutoCommit(false);
    }

    private GroupConsumer consumer(GroupConsumerSettings settings) {
        return client.newGroupConsumer("g", List.of("t"), settings);
    }

    private static List<String> values(int from, int end) {
        return IntStream.range(from, end).mapToObj(n -> "v" + n).toList();
    }

    /** Stores the values {@code v<from>} to {@code v<end - 1>} in one batch. */
    private void store(PartitionRef where, int from, int end) {
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        for (int n = from; n < end; n++) {
            batch.append(n, null, ("v" + n).getBytes(StandardCharsets.UTF_8), List.of());
        }
        cluster.partition(where.topic(), where.partition()).store(batch.build(), 1);
        cluster.brokers().forEach(FakeBroker::pumpReaders);
    }

    private static String value(ConsumerRecord record) {
        return new String(record.value(), StandardCharsets.UTF_8);
    }

    private static List<String> read(GroupConsumer consumer, int count) {
        List<String> read = new ArrayList<>();
        while (read.size() < count) {
            List<ConsumerRecord> polled = consumer.poll(LONG);
            assertThat(polled).as("after %d of %d records", read.size(), count).isNotEmpty();
            polled.forEach(record -> read.add(value(record)));
        }
        return read;
    }

    /** Polls until the condition holds, and returns the values that arrived. */
    private static List<String> pollUntil(
            String what, java.util.function.BooleanSupplier condition, GroupConsumer consumer) {
        List<String> read = new ArrayList<>();
        Conditions.await(
                what,
                () -> {
                    consumer.poll(SHORT).forEach(record -> read.add(value(record)));
                    return condition.getAsBoolean();
                });
        return read;
    }

    @Test
    void commitsRecordsWithTheNextPoll() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());

        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
        assertThat(groups.committed("t", 0)).isLessThan(10);
        assertThat(consumer.poll(SHORT)).isEmpty();

        Conditions.await("a commit", () -> groups.committed("t", 0) == 10);
        assertThat(consumer.assignment()).containsExactly(P0);
        assertThat(consumer.memberId()).contains("~1");
    }

    @Test
    void mergesTheCommitsOfQuickPollsAndStoresTheLastWithoutAnotherPoll() {
        cluster.createTopic("t", 1);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        store(P0, 0, 1);
        read(consumer, 1);

        long startNanos = System.nanoTime();
        for (int n = 1; n < 200; n++) {
            store(P0, n, n + 1);
            read(consumer, 1);
        }
        assertThat(consumer.poll(Duration.ZERO)).isEmpty();

        Conditions.await("the last commit", () -> groups.committed("t", 0) == 200);
        long intervals =
                Duration.ofNanos(System.nanoTime() - startNanos).dividedBy(Duration.ofMillis(100));
        assertThat((long) groups.commitCalls.get()).isLessThanOrEqualTo(intervals + 2);
    }

    @Test
    void aWakeupEndsOnlyOneCollectingPoll() {
        cluster.createTopic("t", 1);
        store(P0, 0, 30);
        GroupConsumer consumer = consumer(manual());
        assertThat(consumer.poll(10, LONG)).hasSize(10);

        consumer.wakeup();

        assertThat(consumer.poll(100, Duration.ofDays(1))).isNotEmpty();
        assertThat(consumer.poll(10, LONG)).hasSize(10);
    }

    @Test
    void sharesPartitionsWithANewMember() {
        cluster.createTopic("t", 2);
        GroupConsumer first = consumer(GroupConsumerSettings.defaults().withListener(listener));
        store(P0, 0, 5);
        store(P1, 5, 10);
        assertThat(read(first, 10)).containsExactlyInAnyOrderElementsOf(values(0, 10));

        GroupConsumer second = consumer(GroupConsumerSettings.defaults());
        second.poll(SHORT);
        pollUntil("a release", () -> first.assignment().size() == 1, first);
        pollUntil("an assignment", () -> second.assignment().size() == 1, second);
        store(P0, 10, 15);
        store(P1, 15, 20);

        assertThat(read(first, 5)).isEqualTo(values(10, 15));
        assertThat(read(second, 5)).isEqualTo(values(15, 20));
        second.commit();
        second.close();
        assertThat(groups.committed("t", 1)).isEqualTo(10);
        pollUntil("both partitions", () -> first.assignment().size() == 2, first);
        assertThat(events)
                .containsExactly("assigned [t-0, t-1]", "revoked [t-1]", "assigned [t-1]");
    }

    @Test
    void closeCommitsNothingAfterAnException() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);

        assertThatThrownBy(
                        () -> {
                            try (GroupConsumer consumer =
                                    consumer(GroupConsumerSettings.defaults())) {
                                for (ConsumerRecord record : consumer.poll(LONG)) {
                                    if (record.offset() == 4) {
                                        throw new IllegalStateException("bad record");
                                    }
                                }
                            }
                        })
                .hasMessage("bad record");

        assertThat(groups.committed("t", 0)).isZero();
        assertThat(groups.members()).isEmpty();
    }

    @Test
    void aCommitAfterTheLoopStoresTheLastRecords() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);

        try (GroupConsumer consumer = consumer(GroupConsumerSettings.defaults())) {
            assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
            consumer.commit();
        }

        assertThat(groups.committed("t", 0)).isEqualTo(10);
    }

    @Test
    void commitsOnlyOnRequestIfSetSo() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        groups.failingCommits.set(2);

        try (GroupConsumer consumer = consumer(manual())) {
            List<ConsumerRecord> records = consumer.poll(LONG);
            consumer.poll(SHORT);
            assertThat(groups.committed("t", 0)).isZero();
            consumer.commit(records.get(3));
            assertThat(groups.committed("t", 0)).isEqualTo(4);
            consumer.commitAsync(records.get(2)).join();
            assertThat(groups.committed("t", 0)).as("after an older one").isEqualTo(4);
        }
        assertThat(groups.committed("t", 0)).isEqualTo(4);
        try (GroupConsumer consumer = consumer(manual())) {
            assertThat(read(consumer, 6)).isEqualTo(values(4, 10));
            consumer.commit();
        }
        assertThat(groups.committed("t", 0)).isEqualTo(10);
    }

    @Test
    void releasesAPartitionWhenItsRecordsAreCommitted() {
        cluster.createTopic("t", 2);
        store(P1, 0, 10);
        GroupConsumer first = consumer(manual().withListener(listener));
        List<ConsumerRecord> records = first.poll(LONG);
        GroupConsumer second = consumer(manual());
        second.poll(SHORT);

        pollUntil("a revocation", () -> events.contains("revoked [t-1]"), first);
        first.commit(records.get(7));
        second.poll(SHORT);
        assertThat(second.assignment()).as("while records are in progress").isEmpty();
        first.commit(records.get(9));

        pollUntil("an assignment", () -> second.assignment().contains(P1), second);
        assertThat(second.position(P1).offset()).hasValue(10);
    }

    @Test
    void startsAgainAfterAResetAndIgnoresLateCommits() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(manual().withListener(listener));
        List<ConsumerRecord> records = consumer.poll(LONG);
        consumer.commit(records.get(7));

        groups.reset("t", 0, 2);
        consumer.commit();
        assertThat(groups.committed("t", 0)).isEqualTo(2);

        assertThat(read(consumer, 8)).isEqualTo(values(2, 10));
        assertThat(events).containsExactly("assigned [t-0]", "lost [t-0]", "assigned [t-0]");
    }

    @Test
    void reportsPartitionsThatWereTakenAway() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(manual().withListener(listener));
        consumer.poll(LONG);

        groups.takeAll("~1");
        pollUntil("a loss", () -> events.size() == 2, consumer);

        assertThat(events).containsExactly("assigned [t-0]", "lost [t-0]");
        consumer.commit();
        assertThat(groups.committed("t", 0)).isZero();
        groups.share();
        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
    }

    @Test
    void closeDoesNotRevokeAPartitionThatWasLostAfterTheLastPoll() throws Exception {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(manual().withListener(listener));
        consumer.poll(LONG);
        groups.takeAll("~1");
        Conditions.await("the loss", () -> consumer.stats().lostPartitions() == 1);

        consumer.close();

        assertThat(events).containsExactly("assigned [t-0]", "lost [t-0]");
    }

    @Test
    void closeAfterASessionTimeoutLosesWhatWasNotHandedOver() {
        cluster.createTopic("t", 2);
        GroupConsumer consumer = consumer(manual().withListener(listener));
        pollUntil("an assignment", () -> !consumer.assignment().isEmpty(), consumer);
        GroupConsumer second = consumer(manual());
        second.poll(SHORT);
        pollUntil("a revocation", () -> events.contains("revoked [t-1]"), consumer);
        pollUntil("the handover", () -> second.assignment().contains(P1), second);
        events.clear();
        groups.sessionTimeoutMs = 300;
        groups.breakStreams();
        Conditions.await("a first timeout", () -> consumer.stats().partitions().isEmpty());
        Conditions.await("the rejoin", () -> !consumer.stats().partitions().isEmpty());

        CompletableFuture<Void> closed;
        synchronized (groups) { // so that the member cannot rejoin
            Conditions.await("the timeout", () -> consumer.stats().partitions().isEmpty());
            closed = CompletableFuture.runAsync(consumer::close);
            Conditions.await("the callback", () -> !events.isEmpty());
            groups.sessionTimeoutMs = 10_000;
        }

        closed.join();
        assertThat(events).containsExactly("lost [t-0]");
    }

    @Test
    void keepsItsPartitionsWhenStreamsBreak() {
        cluster.createTopic("t", 2);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults().withListener(listener));
        List<String> read = new ArrayList<>();
        for (int n = 0; n < 30; n += 10) {
            store(P0, n, n + 5);
            store(P1, n + 5, n + 10);
            read.addAll(read(consumer, 10));
            groups.breakStreams();
            cluster.brokers().forEach(FakeBroker::breakStreams);
        }
        cluster.moveLeader("t", 0, 1);
        cluster.broker(0).stop();
        store(P0, 30, 35);
        read.addAll(read(consumer, 5));

        assertThat(read).containsExactlyInAnyOrderElementsOf(values(0, 35));
        assertThat(events).containsExactly("assigned [t-0, t-1]");
        pollUntil("a commit", () -> groups.committed("t", 0) == 20, consumer);
        cluster.broker(0).startAgain();
    }

    @Test
    void answersHeartbeatsWhileRecordsAreProcessed() {
        cluster.createTopic("t", 1);
        store(P0, 0, 1);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        consumer.poll(LONG);

        groups.sendHeartbeats();
        groups.sendHeartbeats();

        Conditions.await("answers", () -> groups.heartbeatAnswers.get() == 2);
    }

    @Test
    void stopsReadingAfterASessionTimeoutUntilItHasRejoined() throws InterruptedException {
        cluster.createTopic("t", 1);
        groups.sessionTimeoutMs = 100;
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults().withListener(listener));
        pollUntil("an assignment", () -> !consumer.assignment().isEmpty(), consumer);
        Thread.sleep(150);
        store(P0, 0, 10);

        assertThat(consumer.poll(SHORT)).isEmpty();
        groups.sessionTimeoutMs = 10_000;
        groups.breakStreams();

        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
        assertThat(events).containsExactly("assigned [t-0]");
    }

    /** After a pause of the process, such a heartbeat may have waited in the socket (G4). */
    @Test
    void aHeartbeatAfterASessionTimeoutDoesNotReplaceARejoin() {
        cluster.createTopic("t", 1);
        groups.sessionTimeoutMs = 300;
        GroupConsumer consumer = consumer(manual());
        pollUntil("an assignment", () -> !consumer.assignment().isEmpty(), consumer);

        synchronized (groups) { // so that the member cannot rejoin
            Conditions.await("the timeout", () -> consumer.stats().partitions().isEmpty());
            store(P0, 0, 10);
            groups.sendHeartbeats();

            assertThat(consumer.poll(Duration.ofMillis(500))).isEmpty();
            groups.sessionTimeoutMs = 10_000;
        }

        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
    }

    @Test
    void reportsThatAnotherProcessHasItsId() {
        cluster.createTopic("t", 1);
        GroupConsumer first = consumer(manual().withMemberId("a"));
        first.poll(SHORT);
        Conditions.await("a member", () -> groups.members().equals(List.of("a")));
        GroupConsumer second = consumer(manual().withMemberId("a"));

        assertThatThrownBy(() -> second.poll(LONG))
                .isInstanceOfSatisfying(
                        TaffrailException.class,
                        e -> assertThat(e.is(LogError.MEMBER_EXISTS)).isTrue())
                .hasMessageContaining("choose another id");
        first.close();
        store(P0, 0, 1);
        Conditions.await("an assignment", () -> isAssigned(second));
    }

    private static boolean isAssigned(GroupConsumer consumer) {
        try {
            consumer.poll(SHORT);
        } catch (TaffrailException e) {
            assertThat(e.is(LogError.MEMBER_EXISTS)).isTrue(); // it was refused twice before
        }
        return !consumer.assignment().isEmpty();
    }

    @Test
    void continuesAtAFailedRecordAfterASeek() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        assertThat(consumer.poll(LONG)).hasSize(10);

        consumer.seek(P0, StartFrom.offset(6));

        assertThat(read(consumer, 4)).isEqualTo(values(6, 10));
        Conditions.await("a commit", () -> groups.committed("t", 0) == 6);
        consumer.seek(P0, StartFrom.lastRecords(1));
        assertThat(read(consumer, 1)).isEqualTo(values(9, 10));
        consumer.seek(P0, StartFrom.earliest());
        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
    }

    @Test
    void returnsNoRecordsOfPausedPartitions() {
        cluster.createTopic("t", 2);
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        pollUntil("an assignment", () -> consumer.assignment().size() == 2, consumer);
        consumer.pause(Set.of(P0));
        store(P0, 0, 5);
        store(P1, 5, 10);

        assertThat(read(consumer, 5)).isEqualTo(values(5, 10));
        assertThat(consumer.poll(SHORT)).isEmpty();
        assertThat(consumer.paused()).containsExactly(P0);
        consumer.resume(Set.of(P0));
        assertThat(read(consumer, 5)).isEqualTo(values(0, 5));
        assertThatThrownBy(() -> consumer.pause(Set.of(PartitionRef.of("t", 7))))
                .hasMessageContaining("t-7 is not assigned");
    }

    @Test
    void readsTopicsThatAreCreatedOrGrowLater() {
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        assertThat(consumer.poll(SHORT)).isEmpty();
        cluster.createTopic("t", 1);
        groups.share();
        store(P0, 0, 5);
        assertThat(read(consumer, 5)).isEqualTo(values(0, 5));

        cluster.addPartitions("t", 1);
        store(P1, 5, 10);
        groups.share();

        assertThat(read(consumer, 5)).isEqualTo(values(5, 10));
    }

    @Test
    void continuesAtTheNearestRecordIfThePositionIsDeleted() {
        cluster.createTopic("t", 1);
        store(P0, 0, 5);
        store(P0, 5, 10);
        cluster.partition("t", 0).deleteBefore(5);

        assertThat(read(consumer(GroupConsumerSettings.defaults()), 5)).isEqualTo(values(5, 10));
    }

    @Test
    void wakeupInterruptsPoll() {
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        CompletableFuture<List<ConsumerRecord>> polled =
                CompletableFuture.supplyAsync(() -> consumer.poll(Duration.ofMinutes(5)));

        consumer.wakeup();

        assertThat(polled.join()).isEmpty();
    }

    @Test
    void closeEndsAWaitingPoll() {
        GroupConsumer consumer = consumer(GroupConsumerSettings.defaults());
        CompletableFuture<List<ConsumerRecord>> polled =
                CompletableFuture.supplyAsync(() -> consumer.poll(Duration.ofMinutes(5)));
        Conditions.await("a member", () -> !groups.members().isEmpty());

        consumer.close();

        assertThat(polled.join()).isEmpty();
        assertThat(groups.members()).isEmpty();
        assertThatThrownBy(() -> consumer.poll(SHORT)).hasMessage("the consumer is closed");
        assertThatThrownBy(consumer::commit).hasMessage("the consumer is closed");
    }

    @Test
    void refusesInvalidSettings() {
        GroupConsumerSettings settings = GroupConsumerSettings.defaults();

        assertThatThrownBy(() -> settings.withMemberId("~1")).hasMessageContaining("memberId");
        assertThatThrownBy(() -> settings.withStart(StartFrom.offset(5)))
                .hasMessageContaining("start is an offset");
        assertThatThrownBy(() -> settings.withRejoinTimeout(Duration.ofHours(1)))
                .hasMessageContaining("allowed is 1 ms to 1800 s");
        assertThatThrownBy(() -> client.newGroupConsumer("", List.of("t")))
                .hasMessage("groupId is empty");
        assertThatThrownBy(() -> client.newGroupConsumer("g", List.of()))
                .hasMessageContaining("topics");
    }

    private GroupConsumer consumerAfterTenRecords() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        GroupConsumer consumer = consumer(manual());
        read(consumer, 10);
        return consumer;
    }

    @Test
    void aSeekBeyondTheEndFailsAndCommitsNothing() {
        GroupConsumer consumer = consumerAfterTenRecords();

        assertThatThrownBy(() -> consumer.seek(P0, StartFrom.offset(11)))
                .hasMessageContaining("it ends at 10");

        consumer.commit();
        assertThat(groups.committed("t", 0)).isEqualTo(10);
    }

    @Test
    void aSeekToAnOffsetOfAnotherTopicFails() {
        GroupConsumer consumer = consumerAfterTenRecords();
        TopicId other = TopicId.parse("00000000-0000-0000-0000-000000000042");

        assertThatThrownBy(() -> consumer.seek(P0, StartFrom.offset(5, 0, other)))
                .hasMessageContaining("earlier topic");
    }

    @Test
    void aSeekThatNoBrokerCanCheckFails() {
        GroupConsumer consumer = consumerAfterTenRecords();
        cluster.brokers().forEach(FakeBroker::stop);
        Conditions.await(
                "the outage", () -> consumer.lastFailure().toString().contains("cannot join"));
        store(P0, 10, 20);

        assertThatThrownBy(() -> consumer.seek(P0, StartFrom.offset(15)))
                .hasMessageContaining("cannot seek to offset 15");

        cluster.brokers().forEach(FakeBroker::startAgain);
        assertThat(read(consumer, 10)).isEqualTo(values(10, 20));
    }

    @Test
    void aCommitOfARecordThatWasNeverReturnedIsReported() {
        GroupConsumer consumer = consumerAfterTenRecords();

        assertThatThrownBy(() -> consumer.commit(recordAt(PartitionRef.of("other", 0), 0)))
                .isInstanceOf(IllegalArgumentException.class);
        consumer.commit(recordAt(P0, 4));
        assertThat(LoggedHealth.during(() -> consumer.commit(recordAt(P0, 10))))
                .anyMatch(line -> line.contains("t-0@10 has no effect"));
        assertThat(groups.committed("t", 0)).isEqualTo(5);
    }

    private static ConsumerRecord recordAt(PartitionRef partition, long offset) {
        return new ConsumerRecord(partition, offset, 0, 0, 0, null, null, List.of());
    }

    @Test
    void theAssignmentCanBeResumedAfterASessionTimeout() {
        cluster.createTopic("t", 1);
        groups.sessionTimeoutMs = 100;
        GroupConsumer consumer = consumer(manual().withListener(listener));
        pollUntil("an assignment", () -> !events.isEmpty(), consumer);
        consumer.pause(Set.of(P0));
        Conditions.await("the timeout", () -> consumer.stats().partitions().isEmpty());

        consumer.resume(consumer.assignment());

        assertThat(consumer.paused()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, 10, 10", "false, -1, 11", "true, -1, 10"})
    void aCommitDuringCloseLeavesOutAPollWhoseWorkMayHaveFailed(
            boolean collects, long failing, long committed) {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        AtomicReference<GroupConsumer> member = new AtomicReference<>();
        AssignmentListener committing =
                new AssignmentListener() {
                    @Override
                    public void onRevoked(Set<PartitionRef> partitions) {
                        member.get().commit();
                    }
                };

        try (GroupConsumer consumer = consumer(manual().withListener(committing))) {
            member.set(consumer);
            read(consumer, 10);
            store(P0, 10, 11);
            for (ConsumerRecord record : collects ? consumer.poll(1, LONG) : consumer.poll(LONG)) {
                if (record.offset() == failing) {
                    break;
                }
            }
        }

        assertThat(groups.committed("t", 0)).isEqualTo(committed);
    }

    @Test
    void noRecordComesBeforeOnAssignedHasReturned() {
        cluster.createTopic("t", 1);
        store(P0, 0, 10);
        AssignmentListener failingOnce =
                new AssignmentListener() {
                    @Override
                    public void onAssigned(Set<PartitionRef> partitions) {
                        listener.onAssigned(partitions);
                        if (events.size() == 1) {
                            throw new RetryLaterException();
                        }
                    }
                };
        GroupConsumer consumer = consumer(manual().withListener(failingOnce));

        assertThatThrownBy(() -> consumer.poll(LONG)).isInstanceOf(RetryLaterException.class);

        assertThat(read(consumer, 10)).isEqualTo(values(0, 10));
        assertThat(events).containsExactly("assigned [t-0]", "assigned [t-0]");
    }

    @Test
    void recordsBelowTheCommittedPositionAreLagAfterASeek() {
        GroupConsumer consumer = consumerAfterTenRecords();
        consumer.commit();

        consumer.seek(P0, StartFrom.offset(2));
        read(consumer, 8);

        assertThat(consumer.stats().lag()).isEqualTo(8);
        consumer.commit(recordAt(P0, 4));
        assertThat(consumer.stats().lag()).isEqualTo(5);
        consumer.commit();
        assertThat(consumer.stats().lag()).isZero();
    }
}
