// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.DrainDecision;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.placement.DiskShortage;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the active controller proposes on its own, with a log that commits at once. */
class ClusterMaintenanceTest {
    private static final long MB = 1_000_000;
    private static final long STEP = Duration.ofMillis(50).toNanos();

    private final LocalLog log = new LocalLog();
    private final ReplicaAdmission admission =
            new ReplicaAdmission(
                    log,
                    1,
                    ReplicaLimits.fitting(192 << 20, 64 << 20),
                    new ReportedLimits(),
                    Runnable::run);
    private final ClusterMaintenance upkeep =
            new ClusterMaintenance(log, admission, (broker, image) -> measure(image));
    private final Map<Integer, Long> usableMb = new HashMap<>();
    private boolean silent;
    private long now = -7;
    private int incarnations;

    /** Log that commits and applies each command at once. */
    static final class LocalLog implements CommandProposer {
        int format = FeatureLevel.SERVED;
        final List<MetadataCommand> proposed = new ArrayList<>();
        CompletableFuture<Void> disk = CompletableFuture.completedFuture(null); // delays answers
        private ControllerState state = ControllerState.EMPTY;
        private long index;
        private boolean failNext;

        @Override
        public ControllerState state() {
            return state;
        }

        @Override
        public boolean active() {
            return true;
        }

        @Override
        public OptionalInt activeControllerId() {
            return OptionalInt.of(1);
        }

        @Override
        public Optional<HostPort> apiAddress(int controllerId) {
            return Optional.empty();
        }

        @Override
        public SortedMap<Integer, HostPort> controllers() {
            return new TreeMap<>();
        }

        @Override
        public int format() {
            return format;
        }

        @Override
        public long term() {
            return 3;
        }

        @Override
        public CompletableFuture<AppliedCommand> propose(MetadataCommand command) {
            if (failNext) {
                failNext = false;
                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            }
            proposed.add(command);
            index++;
            MetadataVersion at = new MetadataVersion(3, index);
            CommandResult decision = state.decide(command, at, 1000);
            assertThat(decision.refusal()).isEmpty();
            state = state.after(decision, at);
            return disk.thenApply(written -> new AppliedCommand(at, decision, state));
        }
    }

    /**
     * Otherwise the dead broker's partitions would have no leader for as long as this controller is
     * active.
     */
    @Test
    void aDeadBrokerIsFencedAfterAnError() {
        start(2);
        SimulatedClock clock = new SimulatedClock();
        BrokerSessionHandler duties =
                new BrokerSessionHandler(
                        () -> "cluster",
                        log,
                        clock,
                        new BrokerLivenessTracker(Duration.ofSeconds(1), Duration.ofSeconds(1)),
                        Runnable::run,
                        Runnable::run,
                        address -> false,
                        false);
        duties.begin();
        log.failNext = true;
        for (int i = 0; i < 30; i++) {
            clock.advance(Duration.ofMillis(50));
            duties.run(duties::tick);
        }
        assertThat(log.failNext).isFalse();
        assertThat(log.state.image().broker(2).orElseThrow().fenced()).isTrue();
    }

    private void apply(MetadataCommand command) {
        assertThat(log.propose(command)).isCompleted();
    }

    private void start(int brokerId) {
        incarnations++;
        apply(
                new MetadataCommand.RegisterBroker(
                        brokerId,
                        new UUID(1, incarnations),
                        List.of(
                                new Endpoint(
                                        Endpoint.Kind.API,
                                        new HostPort("127.0.0.1", 9000 + brokerId))),
                        Optional.empty(),
                        List.of(
                                new MetadataCommand.DirectoryClaim(
                                        new DirectoryId(new UUID(2, brokerId)),
                                        epoch(brokerId),
                                        OptionalLong.empty(),
                                        false)),
                        1,
                        FeatureLevel.MAX,
                        "test",
                        false,
                        OptionalLong.empty()));
        apply(new MetadataCommand.UnfenceBroker(brokerId, epoch(brokerId).orElseThrow(), 3));
    }

    private OptionalLong epoch(int brokerId) {
        return log.state
                .image()
                .broker(brokerId)
                .map(broker -> OptionalLong.of(broker.brokerEpoch()))
                .orElse(OptionalLong.empty());
    }

    private void topic(String name, Integer... brokerIds) {
        apply(
                new MetadataCommand.CreateTopic(
                        new TopicId(5, name.hashCode()),
                        name,
                        0,
                        0,
                        new TreeMap<>(),
                        List.of(List.of(brokerIds))));
    }

    private PartitionEntry partition(String name) {
        return log.state.image().topic(name).orElseThrow().partition(0).orElseThrow();
    }

    private void inSync(String name, Integer... brokerIds) {
        PartitionEntry partition = partition(name);
        List<MetadataCommand.IsrMember> isr = new ArrayList<>();
        for (int brokerId : brokerIds) {
            isr.add(new MetadataCommand.IsrMember(brokerId, epoch(brokerId).orElseThrow()));
        }
        int leader = partition.leader().orElseThrow();
        apply(
                new MetadataCommand.AlterPartition(
                        leader,
                        epoch(leader).orElseThrow(),
                        List.of(
                                new MetadataCommand.Proposal(
                                        partition.topicId(),
                                        0,
                                        partition.leaderEpoch(),
                                        partition.partitionEpoch(),
                                        isr,
                                        false)),
                        new TreeSet<>()));
    }

    private void pass(Duration time) {
        for (long end = now + time.toNanos(); now < end; now += STEP) {
            upkeep.tick(now);
        }
    }

    private void createWithoutAFactor(int partitions) {
        apply(new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, List.of()));
        AdministerRequest.Builder request = AdministerRequest.newBuilder();
        request.getCreateTopicBuilder().setTopic("t");
        apply(
                new TopicRequests(partitions, 0, TopicId::random)
                        .command(request.build(), log.state.image()));
    }

    /** P11. */
    @Test
    void aTopicWithoutAChosenFactorGrowsWhenBrokersJoin() {
        start(1);
        createWithoutAFactor(1);
        upkeep.begin(now);
        start(2);
        start(3);

        pass(Duration.ofSeconds(6));

        assertThat(partition("t").target()).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aGrowthBeyondTheLimitOfReplicasWaitsAndIsReported() {
        start(1);
        createWithoutAFactor(2);
        start(2);
        ClusterMaintenance limited =
                new ClusterMaintenance(
                        log,
                        new ReplicaAdmission(
                                log,
                                1,
                                new ReplicaLimits(3, 3),
                                new ReportedLimits(),
                                Runnable::run),
                        (broker, image) -> measure(image));

        limited.begin(now);
        limited.tick(now);

        assertThat(partition("t").target()).containsExactly(1);
        assertThat(limited.stuckGrowth().orElseThrow().toString()).contains("cluster.max.replicas");
    }

    /** P7. */
    @Test
    void leadershipGoesBackOnceTheBrokerHasBeenAliveForAMinute() {
        start(1);
        start(2);
        topic("t", 1, 2);
        start(1);
        assertThat(partition("t").isLedBy(2)).isTrue();
        upkeep.begin(now);
        inSync("t", 1, 2);
        pass(Duration.ofSeconds(59));
        assertThat(partition("t").isLedBy(2)).isTrue();
        start(1); // its minute starts again
        inSync("t", 1, 2);
        pass(Duration.ofSeconds(50));
        assertThat(partition("t").isLedBy(2)).isTrue();
        pass(Duration.ofSeconds(16));
        assertThat(partition("t").isLedBy(1)).isTrue();
    }

    @Test
    void aNewActiveControllerWaitsForAMinuteToo() {
        start(1);
        start(2);
        topic("t", 1, 2);
        start(1);
        inSync("t", 1, 2);
        upkeep.begin(now);
        pass(Duration.ofSeconds(58));
        upkeep.begin(now);
        pass(Duration.ofSeconds(58));
        assertThat(partition("t").isLedBy(2)).isTrue();
        pass(Duration.ofSeconds(8));
        assertThat(partition("t").isLedBy(1)).isTrue();
    }

    @Test
    void onlySoManyLeadershipsGoBackAtOnce() {
        start(1);
        start(2);
        for (int i = 0; i < 120; i++) {
            topic("t" + i, 1, 2);
        }
        start(1);
        for (int i = 0; i < 120; i++) {
            inSync("t" + i, 1, 2);
        }
        upkeep.begin(now);
        pass(Duration.ofSeconds(66));
        int returned = ledBy(1);
        assertThat(returned).isBetween(1, 100);
        pass(Duration.ofSeconds(10));
        assertThat(ledBy(1)).isEqualTo(120);
    }

    private int ledBy(int brokerId) {
        int[] led = new int[1];
        log.state.image().forEachPartition(each -> led[0] += each.isLedBy(brokerId) ? 1 : 0);
        return led[0];
    }

    @Test
    void aBrokerIsDrainedAlsoByTheNextActiveController() {
        start(1);
        start(2);
        start(3);
        topic("a", 1, 2);
        topic("b", 2, 1);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.of(1_000)));
        upkeep.begin(now);
        pass(Duration.ofSeconds(1));
        assertThat(partition("a").adding()).containsExactly(3);
        inSync("a", 1, 2, 3);
        ClusterMaintenance next =
                new ClusterMaintenance(log, admission, (broker, image) -> measure(image));
        next.begin(now);
        inSync("b", 1, 2, 3);
        next.tick(now);
        assertThat(partition("a").replicaOn(1)).isEmpty();
        assertThat(partition("b").replicaOn(1)).isEmpty();
        assertThat(log.state.image().moveThrottle()).as("no move is in progress").isEmpty();
    }

    /** Otherwise the log would grow for as long as a broker cannot be emptied. */
    @Test
    void nothingIsProposedThatChangesNothing() {
        start(1);
        start(2);
        topic("t", 1, 2);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.empty()));
        upkeep.begin(now);
        int before = log.proposed.size();
        pass(Duration.ofSeconds(100));
        assertThat(log.proposed).hasSize(before);
    }

    @Test
    void theThrottleLastsFromBeforeTheFirstMoveUntilTheBrokerIsEmpty() {
        start(1);
        for (int i = 100; i < 160; i++) {
            topic("t" + i, 1);
        }
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.of(1_000)));
        upkeep.begin(now);
        pass(Duration.ofSeconds(1));
        start(2);
        for (int i = 100; i < 160; i++) {
            if (!partition("t" + i).moving()) {
                upkeep.begin(now); // as after a change of the active controller
                pass(Duration.ofSeconds(1));
            }
            assertThat(log.state.image().moveThrottle()).hasValue(1_000);
            inSync("t" + i, 1, 2);
        }
        pass(Duration.ofSeconds(1));
        assertThat(log.state.image().moveThrottle()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTargetThatIsDeadOrFullForAMinuteIsReplaced(boolean full) {
        apply(new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, List.of()));
        start(1);
        start(2);
        topic("t", 1);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.empty()));
        upkeep.begin(now);
        pass(Duration.ofSeconds(1));
        start(3);
        long epoch = epoch(2).orElseThrow();
        apply(
                full
                        ? new MetadataCommand.ChangeBrokerState(
                                2, epoch, true, new TreeSet<>(), new TreeSet<>())
                        : new MetadataCommand.FenceBroker(2, epoch, 3));

        pass(Duration.ofSeconds(59));
        assertThat(partition("t").adding()).containsExactly(2);
        assertThat(DrainDecision.stuck(log.state, 1, 10, upkeep::mayGiveUp, upkeep.latestSizes()))
                .isEmpty();
        pass(Duration.ofSeconds(2));
        assertThat(partition("t").adding()).containsExactly(3);
    }

    @Test
    void aReplicaThatFitsNowhereDoesNotFillTheBrokersInTurnForEver() {
        apply(new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, List.of()));
        start(1);
        start(2);
        start(3);
        topic("t", 1);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.empty()));
        upkeep.begin(now);
        for (int round = 0; round < 2; round++) {
            pass(Duration.ofSeconds(1));
            int target = partition("t").adding().get(0);
            setFull(target, true);
            pass(Duration.ofSeconds(61));
            assertThat(partition("t").adding()).doesNotContain(target);
            setFull(target, false);
        }
        int last = partition("t").adding().get(0);
        setFull(last, true);
        pass(Duration.ofMinutes(2));
        assertThat(partition("t").adding()).containsExactly(last);
        assertThat(DrainDecision.stuck(log.state, 1, 10, upkeep::mayGiveUp, upkeep.latestSizes()))
                .hasSize(1);
    }

    @Test
    void controllerNamesADecommissioningUntilItCanStartAMove() {
        start(1);
        topic("t", 1);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.empty()));
        upkeep.begin(now);
        pass(Duration.ofSeconds(1));
        assertThat(upkeep.stuckDrains())
                .singleElement()
                .asString()
                .contains("decommission_stuck", "broker 1", "no other broker");

        start(2);
        pass(Duration.ofSeconds(2));

        assertThat(partition("t").adding()).containsExactly(2);
        assertThat(upkeep.stuckDrains()).isEmpty();
    }

    @Test
    void theThrottleOfADecommissioningAppliesOnlyWhileSomethingMoves() {
        start(1);
        topic("t", 1);
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.of(100)));
        upkeep.begin(now);
        pass(Duration.ofSeconds(1));
        assertThat(log.state.image().moveThrottleInEffect()).isEmpty();
        start(2);
        pass(Duration.ofSeconds(1));
        assertThat(log.state.image().moveThrottleInEffect()).hasValue(100);
    }

    @Test
    void aDecommissioningStartsOnlyWhatFitsAndContinuesWhenThereIsRoom() {
        usableMb.putAll(Map.of(2, 15L, 3, 25L));
        decommissionWithTopics("a", "b");
        pass(Duration.ofSeconds(5));

        assertThat(partition("a").adding()).containsExactly(3);
        List<PartitionEntry> stuck =
                DrainDecision.stuck(log.state, 1, 10, upkeep::mayGiveUp, upkeep.latestSizes());
        assertThat(stuck).containsExactly(partition("b")).noneMatch(PartitionEntry::moving);
        assertThat(DiskShortage.of(log.state.image(), upkeep.latestSizes(), stuck).orElseThrow())
                .startsWith("the disk of broker 2 has room for 5.0 MB of 10.0 MB");

        usableMb.put(2, 20L);
        pass(Duration.ofSeconds(1));
        assertThat(partition("b").adding()).containsExactly(2);
    }

    @Test
    void twoLeavingBrokersDoNotPlanWithTheSameSpace() {
        usableMb.put(3, 25L);
        decommissionWithTopics("a");
        topic("b", 2);
        apply(new MetadataCommand.DecommissionBroker(2, false, OptionalLong.empty()));
        pass(Duration.ofSeconds(5));

        assertThat(partition("a").moving()).isNotEqualTo(partition("b").moving());
    }

    @Test
    void aPausedCopyGetsAnotherTargetOnceOneHasRoom() {
        usableMb.put(3, 15L);
        decommissionWithTopics("a");
        pass(Duration.ofSeconds(1));
        usableMb.put(2, 5L);
        pass(Duration.ofSeconds(1));
        assertThat(partition("a").adding()).containsExactly(2);
        assertThat(DrainDecision.stuck(log.state, 1, 10, upkeep::mayGiveUp, upkeep.latestSizes()))
                .hasSize(1);

        usableMb.remove(3);
        pass(Duration.ofSeconds(1));
        assertThat(partition("a").adding()).containsExactly(3);
    }

    @Test
    void aDecommissioningWaitsForFiguresButNotForEver() {
        silent = true;
        decommissionWithTopics("a");
        pass(Duration.ofSeconds(30));
        assertThat(partition("a").moving()).isFalse();
        pass(Duration.ofSeconds(30));
        assertThat(partition("a").moving()).isTrue();
    }

    @Test
    void oneLostAnswerAfterALastingGapDoesNotDropAllFigures() {
        decommissionWithTopics("a");
        MeasuredSizes partial =
                new MeasuredSizes(Map.of(), Map.of(2, new MeasuredSizes.Disk(MB, 0)));
        DrainSurvey survey =
                new DrainSurvey((broker, image) ->
                        CompletableFuture.completedFuture(silent ? MeasuredSizes.NONE : partial));
        for (int i = 0; i < 9; i++) {
            assertThat(survey.poll(log.state.image(), now)).isEmpty();
        }
        assertThat(survey.poll(log.state.image(), now)).contains(partial);

        silent = true;
        assertThat(survey.poll(log.state.image(), now)).isEmpty();
    }

    private void decommissionWithTopics(String... names) {
        apply(new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, List.of()));
        start(1);
        start(2);
        start(3);
        for (String name : names) {
            topic(name, 1);
        }
        apply(new MetadataCommand.DecommissionBroker(1, false, OptionalLong.empty()));
        upkeep.begin(now);
    }

    /**
     * Reports partitions of 10 MB. The disks in {@link #usableMb} have 100 MB, and others are huge.
     */
    private CompletableFuture<MeasuredSizes> measure(MetadataImage image) {
        MeasuredSizes sizes = new MeasuredSizes(new HashMap<>(), new HashMap<>());
        List<Integer> adding = new ArrayList<>();
        image.forEachPartition(each -> {
            sizes.partitions()
                    .computeIfAbsent(each.topicId(), id -> new HashMap<>())
                    .put(each.partition(), 10 * MB);
            adding.addAll(each.adding());
        });
        for (BrokerEntry broker : image.brokers()) {
            int id = broker.brokerId();
            long usable = usableMb.getOrDefault(id, 1_000_000L) * MB;
            sizes.disks()
                    .put(
                            id,
                            new MeasuredSizes.Disk(
                                    Math.max(usable, 100 * MB),
                                    usable,
                                    10 * MB * Collections.frequency(adding, id)));
        }
        return silent ? new CompletableFuture<>() : CompletableFuture.completedFuture(sizes);
    }

    private void setFull(int brokerId, boolean full) {
        apply(
                new MetadataCommand.ChangeBrokerState(
                        brokerId,
                        epoch(brokerId).orElseThrow(),
                        full,
                        new TreeSet<>(),
                        new TreeSet<>()));
    }
}
