// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.ControlQueueRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DeleteQueueRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeQueueRequest;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.ListGroupsRequest;
import io.taffrail.api.v1.ListTasksRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.PutQueueRequest;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.QueueSettings;
import io.taffrail.api.v1.ResetQueueRequest;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.api.v1.TakeRequest;
import io.taffrail.broker.backups.take.BackupPlan;
import io.taffrail.broker.groups.service.GroupMetricsSource;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimFleet;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimWorld;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.testsupport.SimulatedStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests with three simulated brokers that age deletes nothing that a queue or a group needs (H1 to
 * H4).
 */
final class HoldScenarioTest {
    private static final String QUEUE = "mailer";
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Time in which retention looks at each log several times. */
    private static final Duration SOME_PASSES = Duration.ofSeconds(2);

    private final SimWorld world = new SimWorld(1);
    private final SimFleet fleet =
            new SimFleet(world, PlantedBug.NONE, PlantedBug.NONE.decisions());
    private final Map<Integer, ManagedChannel> channels = new HashMap<>();

    @BeforeEach
    void start() {
        SimulatedStore store = new SimulatedStore(new Random(1));
        fleet.controller().start();
        for (int i = 0; i < 3; i++) {
            SimBroker broker = fleet.addBroker();
            broker.configure(
                    List.of(
                            "retention.interval.ms=200",
                            "compaction.interval.ms=200",
                            "scrub.interval.ms=3600000"));
            broker.backUpTo(store, new BackupPlan());
            broker.start();
        }
        await("all are ready", () -> fleet.brokers().stream().allMatch(SimBroker::isReady));
    }

    @AfterEach
    void nothingHasFailed() {
        assertThat(world.failures()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPausedQueueKeepsItsJobsThroughAChangeOfTheLeader(boolean isTiered) {
        create("mail", Map.of("remote.storage.enable", "" + isTiered));
        create("clicks", Map.of("remote.storage.enable", "" + isTiered));
        createPausedQueue();
        for (int day = 0; day < 3; day++) {
            append("mail", "job", "x");
            append("clicks", "click", "x");
            pass(DAY);
        }
        pass(DAY.multipliedBy(8));
        assertThat(logStart("clicks")).isEqualTo(3);
        assertThat(logStart("mail")).isZero();
        assertThat(health())
                .contains("queue mailer holds back topic mail")
                .doesNotContain("clicks");

        SimBroker former = leader("mail");
        former.kill();
        await(
                "another broker leads",
                () -> entry("mail").leader().isPresent() && !leader("mail").equals(former));
        await("health names the queue again", () -> health().contains("holds back topic mail"));
        assertThat(logStart("mail")).isZero();

        ResetQueueRequest.Builder reset = ResetQueueRequest.newBuilder().setQueue(QUEUE);
        reset.getToBuilder().setAnchor(Anchor.ANCHOR_LATEST);
        call(() -> queues().resetQueue(reset.build()));
        reset.getToBuilder().setLastRecords(1);
        call(() -> queues().resetQueue(reset.build()));
        await("the finished jobs go", () -> logStart("mail") == 2);

        call(() -> queues().deleteQueue(DeleteQueueRequest.newBuilder().setQueue(QUEUE).build()));
        await("all go", () -> logStart("mail") == 3 && !health().contains("holds back"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aReminderStaysDelayedWhileOneClockIsAhead(int wrong) {
        scheduleForTomorrow();

        fleet.brokers().get(wrong).clock().step(DAY.multipliedBy(3));
        await("health names the clock", () -> health().contains("clock of broker " + wrong));

        requireDelayed();
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0", "1, 2", "2, 1"})
    void aReminderStaysDelayedIfTheWrongClockStartsBesideOnlyOneOther(int wrong, int missing) {
        scheduleForTomorrow();
        fleet.brokers().get(missing).kill();
        await("it is fenced", () -> fleet.image().broker(missing).orElseThrow().fenced());
        fleet.controller().kill(); // which forgets its vote
        fleet.controller().start();

        SimBroker broker = fleet.brokers().get(wrong);
        broker.kill();
        broker.clock().step(DAY.multipliedBy(3));
        broker.start();
        await("it is ready", broker::isReady);
        SimBroker other = fleet.brokers().get(3 - wrong - missing);
        other.kill(); // so that the wrong one coordinates
        await("it is fenced", () -> fleet.image().broker(other.id()).orElseThrow().fenced());
        other.start();
        await("it is ready", other::isReady);
        world.scheduler().runFor(SOME_PASSES);

        requireDelayed();
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "0, 2", "1, 0", "1, 2", "2, 0", "2, 1"})
    void aReminderStaysDelayedIfTheWrongClockStartsFirstAfterAnOutage(int wrong, int missing) {
        scheduleForTomorrow();
        SimBroker broker = fleet.brokers().get(wrong);
        SimBroker other = fleet.brokers().get(3 - wrong - missing);
        for (SimBroker each : List.of(fleet.brokers().get(missing), other, broker)) {
            each.kill();
            await("it is fenced", () -> fleet.image().broker(each.id()).orElseThrow().fenced());
        }
        fleet.controller().kill(); // which forgets all votes
        fleet.controller().start();

        broker.clock().step(DAY.multipliedBy(3));
        broker.start();
        await("it is ready", broker::isReady);
        world.scheduler().runFor(SOME_PASSES);
        other.start();
        await("it is ready", other::isReady);
        world.scheduler().runFor(SOME_PASSES);

        requireDelayed();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void theRepairOfAClockThatWasBehindRunsNoReminder(int wrong) {
        scheduleForTomorrow();
        fleet.brokers().get(wrong).clock().step(DAY.multipliedBy(-3));
        await("health names the clock", () -> health().contains("clock of broker " + wrong));
        requireDelayed();
        TakeRequest take = TakeRequest.newBuilder().setQueue(QUEUE).setWaitMs(5_000).build();
        var waiting = queues().take(take);
        world.scheduler().runFor(SOME_PASSES);

        fleet.brokers().get(wrong).clock().step(DAY.multipliedBy(3));

        await("the wait ends", waiting::isDone);
        assertThat(call(() -> waiting).getTasksList()).isEmpty();
    }

    private void scheduleForTomorrow() {
        create("mail", Map.of());
        createPausedQueue();
        String dueMs = Long.toString(fleet.brokers().getFirst().clock().wallMs() + DAY.toMillis());
        AppendRequest.Builder reminder =
                AppendRequest.newBuilder().setTopic("mail").setPartition(0);
        reminder.addRecordsBuilder()
                .addHeadersBuilder()
                .setKey("taffrail-deliver-at")
                .setValue(ByteString.copyFromUtf8(dueMs));
        call(() -> LogServiceGrpc.newFutureStub(channel()).append(reminder.build()));
    }

    private void requireDelayed() {
        assertThat(
                        call(() ->
                                        queues().listTasks(
                                                        ListTasksRequest.newBuilder()
                                                                .setQueue(QUEUE)
                                                                .build()))
                                .getTasks(0)
                                .hasDueTimeMs())
                .isTrue();
        ControlQueueRequest resume =
                ControlQueueRequest.newBuilder().setQueue(QUEUE).setPaused(false).build();
        call(() -> queues().controlQueue(resume));
        TakeRequest take = TakeRequest.newBuilder().setQueue(QUEUE).setWaitMs(2_000).build();
        assertThat(call(() -> queues().take(take)).getTasksList()).isEmpty();
    }

    @Test
    void ageWaitsWhileACoordinatorIsDownButSizeDoesNot() {
        createOnBrokerZero("mail", Map.of("retention.bytes", "1500", "segment.bytes", "1024"));
        createOnBrokerZero("clicks", Map.of());
        createPausedQueue();
        append("clicks", "click", "x");
        append("mail", "job", "x".repeat(900));
        SimBroker survivor = leader("mail");
        List<SimBroker> others =
                fleet.brokers().stream().filter(each -> !each.equals(survivor)).toList();
        others.forEach(
                SimBroker::kill); // at once, so that their partitions of __groups get no leader
        pass(DAY.multipliedBy(8));
        assertThat(List.of(logStart("mail"), logStart("clicks"))).containsOnly(0L);

        append("mail", "job", "x".repeat(900));
        append("mail", "job", "x".repeat(900));
        await("the size limit applies", () -> logStart("mail") == 1);
        world.scheduler().runFor(Duration.ofMinutes(1));
        assertThat(health()).contains("cannot ask whether a queue needs them");

        others.forEach(SimBroker::start);
        await("age applies again", () -> logStart("clicks") == 1);
        await(
                "the job is counted",
                () ->
                        call(() ->
                                        queues().describeQueue(
                                                        DescribeQueueRequest.newBuilder()
                                                                .setQueue(QUEUE)
                                                                .build()))
                                        .getQueue()
                                        .getExpiredTotal()
                                == 1);
        assertThat(health()).doesNotContain("cannot ask");
    }

    @ParameterizedTest
    @CsvSource({"controller, false", "controller, true", "coordinators, false"})
    void anOutageDoesNotCountAsAge(String cause, boolean restartsDuringIt) {
        createOnBrokerZero("clicks", Map.of());
        create("mail", Map.of());
        createPausedQueue();
        append("clicks", "click", "x");
        pass(DAY.multipliedBy(2));
        SimBroker survivor = leader("clicks");
        List<? extends SimNode> down =
                cause.equals("controller")
                        ? List.of(fleet.controller())
                        : fleet.brokers().subList(1, 3);

        down.forEach(SimNode::kill);
        passUnread(DAY.multipliedBy(30));
        if (restartsDuringIt) {
            survivor.kill();
            survivor.start();
        }
        down.forEach(SimNode::start);

        requireFiveMoreDays("clicks");
    }

    @Test
    void aPartitionWithoutALeaderDoesNotAgeAtItsFollowerAndStopsNoOther() {
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder().setTopic("mail");
        request.addAssignmentsBuilder().addBrokerIds(1).addBrokerIds(0);
        request.putConfigs("min.insync.replicas", "1");
        call(() -> admin().createTopic(request.build()));
        createOnBrokerZero("clicks", Map.of());
        append("mail", "job", "x");
        append("clicks", "click", "x");
        pass(DAY.multipliedBy(2));
        SimBroker follower = fleet.brokers().get(0);
        SimBroker former = fleet.brokers().get(1);
        follower.kill();
        await("one replica is in sync", () -> entry("mail").isr().size() == 1);
        former.kill();
        follower.start();

        passUnread(DAY.multipliedBy(30));
        assertThat(entry("mail").leader()).isEmpty();
        assertThat(logStart("clicks")).isOne();
        former.start();
        await("both are in sync", () -> entry("mail").isr().size() == 2);
        former.kill();
        await("the follower leads", () -> entry("mail").isLedBy(follower.id()));

        requireFiveMoreDays("mail");
    }

    /** Gives the brokers time to notice an outage, and to store how long it has lasted. */
    private void passUnread(Duration time) {
        world.scheduler().runFor(Duration.ofSeconds(75)); // a shorter one counts as age
        fleet.leap(time);
        world.scheduler().runFor(Duration.ofSeconds(65));
    }

    /** Checks that a record which has had two of its seven days gets the others. */
    private void requireFiveMoreDays(String topic) {
        world.scheduler().runFor(PATIENCE);
        pass(DAY.multipliedBy(4));
        assertThat(logStart(topic)).isZero();
        pass(DAY.multipliedBy(2));
        await("the record expires", () -> logStart(topic) == 1);
    }

    private void createOnBrokerZero(String topic, Map<String, String> configs) {
        CreateTopicRequest.Builder request =
                CreateTopicRequest.newBuilder().setTopic(topic).putAllConfigs(configs);
        request.addAssignmentsBuilder().addBrokerIds(0);
        call(() -> admin().createTopic(request.build()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeldTopicRefusesWritesFirst(boolean isFollowersDisk) throws IOException {
        create("mail", Map.of());
        create("clicks", Map.of());
        createPausedQueue();
        append("mail", "job", "x");
        pass(DAY.multipliedBy(8));
        append("mail", "job", "x");

        SimBroker tight =
                fleet.brokers().stream()
                        .filter(each -> each.equals(leader("mail")) != isFollowersDisk)
                        .findFirst()
                        .orElseThrow();
        leaveATwentiethFree(tight);
        await(
                "health says why",
                () -> health().contains("holds back topic mail, which refuses writes"));
        assertThat(verdict().getHealthy()).isFalse();
        assertThat(refusalOfAppend("mail", "job", "x").orElseThrow())
                .contains("the disk of broker " + tight.id() + " is nearly full");
        append("clicks", "click", "x");

        call(() -> queues().deleteQueue(DeleteQueueRequest.newBuilder().setQueue(QUEUE).build()));
        await("it takes writes again", () -> refusalOfAppend("mail", "job", "x").isEmpty());
    }

    private static void leaveATwentiethFree(SimBroker broker) throws IOException {
        try (LogFile ballast = broker.disk().open(Path.of("/ballast"), OpenMode.CREATE)) {
            ballast.write(0, ByteBuffer.allocate(38 << 20));
        }
        broker.disk()
                .setCapacityBytes(
                        broker.disk().totalBytes(SimBroker.DATA)
                                - broker.disk().usableBytes(SimBroker.DATA)
                                + (2 << 20));
    }

    @Test
    void retentionFreesADiskOnWhichCoordinatorsCannotWrite() {
        create("mail", Map.of());
        create("clicks", Map.of());
        createPausedQueue();
        append("clicks", "click", "x");
        pass(DAY);
        append("mail", "job", "x"); // the queue has a new end to store
        fleet.brokers().forEach(SimBroker::fillDisk);

        pass(DAY.multipliedBy(8));
        await("old records go", () -> logStart("clicks") == 1);
        assertThat(logStart("mail")).isZero();
    }

    @Test
    void queueCommandsWorkAfterARestartOnDisksAtTheirReserve() {
        restartWithAQueueOnFullDisks(broker -> broker.leaveRoom(0));

        StartPosition end = StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_LATEST).build();
        atOnce(queues().describeQueue(DescribeQueueRequest.newBuilder().setQueue(QUEUE).build()));
        atOnce(
                queues().resetQueue(
                                ResetQueueRequest.newBuilder().setQueue(QUEUE).setTo(end).build()));
        await("the dropped jobs go", () -> logStart("mail") == 2);
        fleet.brokers().forEach(broker -> broker.leaveRoom(0));
        atOnce(queues().deleteQueue(DeleteQueueRequest.newBuilder().setQueue(QUEUE).build()));
    }

    @Test
    void queueCommandsFailAtOnceIfTheReserveIsUsedUp() {
        restartWithAQueueOnFullDisks(SimBroker::fillDisk);
        ControlQueueRequest resume =
                ControlQueueRequest.newBuilder().setQueue(QUEUE).setPaused(false).build();
        DescribeQueueRequest describe = DescribeQueueRequest.newBuilder().setQueue(QUEUE).build();

        assertThatThrownBy(() -> atOnce(queues().controlQueue(resume)))
                .hasMessageContaining("is full");
        atOnce(queues().describeQueue(describe)); // the refusal has left nothing to write
    }

    private void restartWithAQueueOnFullDisks(Consumer<SimBroker> fill) {
        create("mail", Map.of());
        createPausedQueue();
        for (int job = 0; job < 2; job++) {
            append("mail", "job", "x");
            pass(DAY.multipliedBy(8));
        }
        fleet.brokers().forEach(fill);
        fleet.brokers().forEach(SimBroker::kill);
        fleet.brokers().forEach(SimBroker::start);
        world.scheduler().runFor(PATIENCE);
    }

    private void atOnce(ListenableFuture<?> answer) {
        world.scheduler().runUntil(answer::isDone, Duration.ofSeconds(3));
        assertThat(answer.isDone()).as("the call has ended").isTrue();
        Futures.getUnchecked(answer);
    }

    @Test
    void tombstonesWaitForAStoppedGroupAtEveryReplica() {
        create("table", Map.of("cleanup.policy", "compact"));
        append("table", "ada", "Paris");
        append("table", "bob", "Oslo");
        append("table", "ada", null);
        commit("table", 3);
        append("table", "bob", null);
        append("table", "eve", "Rome");
        for (int i = 0; i < 6; i++) {
            pass(DAY.multipliedBy(8));
        }
        assertThat(horizons()).as("only the one that the group has read is gone").containsOnly(3L);

        commit("table", 5);
        await("the other one goes", () -> horizons().stream().allMatch(horizon -> horizon == 4));
    }

    private List<Long> horizons() {
        return fleet.brokers().stream()
                .map(broker -> broker.log(entry("table")).orElseThrow().tombstoneHorizon())
                .toList();
    }

    @Test
    void aSlowGroupShowsHowNearRetentionIsAndStaysUntilThatHasPassedIt() {
        create("aged", Map.of("retention.ms", "" + DAY.multipliedBy(100).toMillis()));
        append("aged", "a", "x");
        commit("aged", 0);
        pass(DAY.multipliedBy(60));
        await("60 of 100 days are used", () -> Math.abs(retentionUsed() - 0.6) < 0.01);
        world.scheduler().runFor(Duration.ofSeconds(61)); // a clean-up of groups
        assertThat(groups()).containsExactly("billing");

        create("sized", Map.of("retention.ms", "-1", "retention.bytes", "1250"));
        commit("sized", 0);
        append("sized", "a", "x".repeat(900));
        await("most of the size is used", () -> retentionUsed() > 0.75 && retentionUsed() < 0.9);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void coordinatorsGoByTheTimeOfMostBrokers(int wrong) {
        create("mail", Map.of());
        fleet.brokers().get(wrong).clock().step(DAY.multipliedBy(-40));
        await("health names it", () -> health().contains("the clock of broker " + wrong));

        commit("mail", 0);

        DescribeGroupRequest describe =
                DescribeGroupRequest.newBuilder().setGroupId("billing").build();
        assertThat(
                        call(() -> groupService().describeGroup(describe))
                                        .getPartitions(0)
                                        .getCommitTime()
                                        .getSeconds()
                                * 1000)
                .isCloseTo(fleet.controller().clock().wallMs(), within(60_000L));
    }

    private double retentionUsed() {
        return fleet.brokers().stream()
                .flatMap(each -> each.broker().stream())
                .flatMap(broker -> broker.groupFigures().latest().retentionUsed().stream())
                .mapToDouble(GroupMetricsSource.RetentionUsed::ratio)
                .max()
                .orElse(0);
    }

    private List<String> groups() {
        return call(() -> groupService().listGroups(ListGroupsRequest.getDefaultInstance()))
                .getGroupsList()
                .stream()
                .map(GroupSummary::getGroupId)
                .toList();
    }

    // Steps

    private void create(String topic, Map<String, String> configs) {
        call(() ->
                admin().createTopic(
                                CreateTopicRequest.newBuilder()
                                        .setTopic(topic)
                                        .setPartitionCount(1)
                                        .setReplicationFactor(3)
                                        .putConfigs("segment.ms", "60000")
                                        .putAllConfigs(configs)
                                        .build()));
    }

    private void createPausedQueue() {
        call(() ->
                queues().putQueue(
                                PutQueueRequest.newBuilder()
                                        .setQueue(QUEUE)
                                        .setSettings(QueueSettings.newBuilder().setTopic("mail"))
                                        .build()));
        call(() ->
                queues().controlQueue(
                                ControlQueueRequest.newBuilder()
                                        .setQueue(QUEUE)
                                        .setPaused(true)
                                        .build()));
    }

    private void append(String topic, String key, String value) {
        await("a record is stored", () -> refusalOfAppend(topic, key, value).isEmpty());
    }

    private Optional<String> refusalOfAppend(String topic, String key, String value) {
        NewRecord.Builder record = NewRecord.newBuilder().setKey(ByteString.copyFromUtf8(key));
        if (value != null) {
            record.setValue(ByteString.copyFromUtf8(value));
        }
        Future<AppendResponse> answer =
                LogServiceGrpc.newFutureStub(channel())
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(topic)
                                        .setPartition(0)
                                        .addRecords(record)
                                        .build());
        world.scheduler().runUntil(answer::isDone, PATIENCE);
        try {
            assertThat(Futures.getDone(answer).getFailedCount()).isZero();
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(e.getMessage());
        }
    }

    private void commit(String topic, long offset) {
        CommitRequest.Builder request = CommitRequest.newBuilder().setGroupId("billing");
        request.addPositionsBuilder()
                .setTopic(topic)
                .setTopicId(entry(topic).topicId().toString())
                .getPositionBuilder()
                .setOffset(offset);
        assertThat(call(() -> groupService().commit(request.build())).getResults(0).getMessage())
                .isEmpty();
    }

    private void pass(Duration time) {
        fleet.leap(time);
        world.scheduler().runFor(SOME_PASSES);
    }

    private void await(String what, BooleanSupplier condition) {
        long endNanos = world.scheduler().nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(world.scheduler().nanoTime()).as(what).isLessThan(endNanos);
            world.scheduler().runFor(Duration.ofMillis(200));
        }
    }

    // State

    private PartitionEntry entry(String topic) {
        return fleet.image().topic(topic).orElseThrow().partitions().get(0);
    }

    private SimBroker leader(String topic) {
        return fleet.brokers().get(entry(topic).leader().orElseThrow());
    }

    private long logStart(String topic) {
        PartitionEntry entry = entry(topic);
        return fleet.image().tiers().of(entry.topicId()).isPresent()
                ? fleet.image().tiers().stateOf(entry.topicId(), 0).logStartOffset()
                : leader(topic).log(entry).orElseThrow().logStartOffset();
    }

    private HealthVerdict verdict() {
        DescribeClusterRequest request =
                DescribeClusterRequest.newBuilder().setIncludeVerdict(true).build();
        return call(() -> admin().describeCluster(request)).getVerdict();
    }

    private String health() {
        HealthVerdict verdict = verdict();
        return Stream.concat(verdict.getProblemsList().stream(), verdict.getNoticesList().stream())
                .map(HealthProblem::getSummary)
                .collect(Collectors.joining("\n"));
    }

    // Calls

    private AdminServiceGrpc.AdminServiceFutureStub admin() {
        return AdminServiceGrpc.newFutureStub(channel());
    }

    private QueueServiceGrpc.QueueServiceFutureStub queues() {
        return QueueServiceGrpc.newFutureStub(channel());
    }

    private GroupServiceGrpc.GroupServiceFutureStub groupService() {
        return GroupServiceGrpc.newFutureStub(channel());
    }

    private ManagedChannel channel() {
        SimBroker broker =
                fleet.brokers().stream().filter(SimBroker::isUp).findFirst().orElseThrow();
        return channels.computeIfAbsent(
                broker.id(), id -> fleet.channels().open(broker.host().address()));
    }

    /** Repeats a call until it is answered. */
    private <R> R call(Supplier<ListenableFuture<R>> request) {
        for (int attempt = 1; ; attempt++) {
            ListenableFuture<R> answer = request.get();
            world.scheduler().runUntil(answer::isDone, PATIENCE);
            try {
                return Futures.getDone(answer);
            } catch (ExecutionException e) {
                if (attempt == 30) {
                    throw new AssertionError("the call keeps failing", e);
                }
                world.scheduler().runFor(Duration.ofMillis(500));
            }
        }
    }
}
