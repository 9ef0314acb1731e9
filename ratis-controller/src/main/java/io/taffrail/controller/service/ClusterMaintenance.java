// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.HealthKind;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.MisplacedLeaders;
import io.taffrail.controller.decide.MoveDecision;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the periodic work of the active controller, a little at a time. It returns leaderships to
 * preferred leaders (P7), moves replicas off brokers that are being decommissioned, adds replicas
 * to growing topics (P11), and ends a throttle when its moves have ended. It only proposes
 * commands, which are decided against the state at the time when they are applied. Runs on the
 * controller's thread; times in nanoseconds.
 */
final class ClusterMaintenance {
    private static final Logger log = LoggerFactory.getLogger(ClusterMaintenance.class);
    private static final long LOOK_EVERY = Duration.ofMillis(500).toNanos();
    private static final long BALANCE_EVERY = Duration.ofSeconds(5).toNanos();
    private static final long SETTLED_AFTER = Duration.ofSeconds(60).toNanos();
    private static final int LEADERS_AT_ONCE = 50;
    private static final int MOVES_AT_ONCE = 50;

    /**
     * Time that a decommissioning waits for a target, so that a restart does not waste its copy.
     */
    private static final long GIVE_UP_AFTER = Duration.ofSeconds(60).toNanos();

    /**
     * Registration of a living broker, and the time since when this controller has seen it alive.
     */
    private record Alive(long brokerEpoch, long since) {}

    /** Input of a search for misplaced leaders. */
    private record Search(MetadataVersion version, List<Integer> settledBrokers) {}

    private final CommandProposer proposer;
    private final ReplicaAdmission admission;
    private final DrainSurvey survey;
    private final SortedMap<Integer, Alive> alive = new TreeMap<>();
    private final SortedMap<Integer, Long> unableSince = new TreeMap<>(); // to take replicas
    private final Set<Integer> givenUpAsFull = new HashSet<>();
    private final Set<Integer> filledBefore = ConcurrentHashMap.newKeySet();
    private CompletableFuture<?> asked = CompletableFuture.completedFuture(null);
    private volatile String lastRefusal = ""; // empty once moves start again
    private volatile List<HealthProblem> stuckDrains = List.of();
    private volatile Optional<HealthProblem> stuckGrowth = Optional.empty();
    private int drainTurn;
    private long nextLook;
    private long nextBalance;
    private Optional<Search> foundNothing = Optional.empty();

    ClusterMaintenance(CommandProposer proposer, ReplicaAdmission admission, SizeSource sizes) {
        this.proposer = proposer;
        this.admission = admission;
        this.survey = new DrainSurvey(sizes);
    }

    /**
     * Starts again. Called when this controller has become the active one, because it does not know
     * how long brokers have been alive.
     */
    void begin(long now) {
        alive.clear();
        survey.reset();
        unableSince.clear();
        nextLook = now;
        nextBalance = now;
    }

    /** Ends the work, because this controller is no longer the active one. */
    void end() {
        stuckDrains = List.of();
        stuckGrowth = Optional.empty();
        lastRefusal = "";
        survey.reset();
    }

    /** Returns the figures by which replicas were last placed. Any thread. */
    MeasuredSizes latestSizes() {
        return survey.latest();
    }

    /** Returns a notice for each decommissioning that can start no further move. Any thread. */
    List<HealthProblem> stuckDrains() {
        return stuckDrains;
    }

    /** Returns a notice if topics cannot get the replicas that they want. Any thread. */
    Optional<HealthProblem> stuckGrowth() {
        return stuckGrowth;
    }

    /** Proposes the work that is due. Must be called often. */
    void tick(long now) {
        if ((now - nextLook < 0 && !survey.hasAnswer()) || !asked.isDone()) {
            return;
        }
        nextLook = now + LOOK_EVERY;
        ControllerState state = proposer.state();
        watch(state, now);
        List<MetadataCommand> commands = new ArrayList<>();
        if (state.image().moveThrottle().isPresent()
                && !MoveDecision.areMovesToCome(state.image())) {
            commands.add(new MetadataCommand.EndMoveThrottle());
        }
        if (now - nextBalance >= 0) {
            nextBalance = now + BALANCE_EVERY;
            commands.addAll(handBacks(state, now));
            MetadataCommand growth = new MetadataCommand.GrowTopics(MOVES_AT_ONCE);
            if (changesAnything(state, growth)) {
                commands.add(growth);
            } else {
                stuckGrowth = Optional.empty();
            }
        }
        commands.removeIf(command -> !changesAnything(state, command));
        commands.addAll(0, drains(state, now));
        asked =
                CompletableFuture.allOf(
                                commands.stream()
                                        .map(this::propose)
                                        .toArray(CompletableFuture<?>[]::new))
                        .exceptionally(this::tryAgainLater);
    }

    private CompletableFuture<?> propose(MetadataCommand command) {
        CompletableFuture<?> applied = admission.propose(command);
        if (command instanceof MetadataCommand.GrowTopics) {
            return applied.handle((done, failure) -> onGrowth(failure));
        }
        return command instanceof MetadataCommand.DrainBroker
                ? applied.thenRun(() -> lastRefusal = "")
                : applied;
    }

    /** Notes the result of a growth, whose failure is null if it has started. */
    private Void onGrowth(Throwable failure) {
        stuckGrowth =
                Optional.ofNullable(failure)
                        .flatMap(ClusterMaintenance::lackOfRoom)
                        .map(why ->
                                HealthKind.MOVES_STALLED.problem(
                                        "some topics cannot get replicas on the brokers that have joined",
                                        why));
        if (failure != null) {
            log.debug("topics could not grow; this will be repeated", failure);
        }
        return null;
    }

    private static Optional<String> lackOfRoom(Throwable failure) {
        return StatusTranslator.fromException(failure)
                .filter(refusal -> refusal.error() == LogError.TOO_MANY_REPLICAS)
                .map(LogFailure::message);
    }

    private Void tryAgainLater(Throwable failure) {
        Optional<String> noRoom = lackOfRoom(failure);
        if (noRoom.isPresent() && !lastRefusal.equals(noRoom.get())) {
            lastRefusal = noRoom.get();
            log.warn("the decommissioning of a broker waits: {}", lastRefusal);
        }
        log.debug("the controller's periodic work failed; it will be repeated", failure);
        return null;
    }

    private void watch(ControllerState state, long now) {
        alive.keySet().removeIf(id -> state.image().broker(id).isEmpty());
        for (BrokerEntry broker : state.image().brokers()) {
            Alive seen = alive.get(broker.brokerId());
            if (!broker.active()) {
                alive.remove(broker.brokerId());
            } else if (seen == null || seen.brokerEpoch() != broker.brokerEpoch()) {
                alive.put(broker.brokerId(), new Alive(broker.brokerEpoch(), now));
            }
        }
    }

    /**
     * Returns whether a command would change anything. If not, it is not proposed. Otherwise the
     * log would grow while a broker waits that cannot be emptied.
     */
    private boolean changesAnything(ControllerState state, MetadataCommand command) {
        MetadataVersion next =
                new MetadataVersion(proposer.term(), state.image().version().index() + 1);
        return !state.decide(command, next, state.ledger().lastTimeMs()).changes().isEmpty();
    }

    /** Returns the brokers that have been down, full or without a disk for long. */
    private List<Integer> givenUp(ControllerState state, long now) {
        List<Integer> unable =
                state.image().brokers().stream()
                        .filter(ClusterMaintenance::isUnable)
                        .map(BrokerEntry::brokerId)
                        .toList();
        unableSince.keySet().retainAll(unable);
        unable.forEach(id -> unableSince.putIfAbsent(id, now));
        if (state.image().brokers().stream().noneMatch(BrokerEntry::decommissioning)) {
            givenUpAsFull.clear();
            filledBefore.clear();
            lastRefusal = "";
        }
        givenUpAsFull.stream().filter(id -> !unable.contains(id)).forEach(filledBefore::add);
        List<Integer> givenUp = new ArrayList<>();
        for (int id : unable) {
            BrokerEntry broker = state.image().broker(id).orElseThrow();
            if (now - unableSince.get(id) >= GIVE_UP_AFTER && mayGiveUp(broker)) {
                givenUp.add(id);
                if (broker.readOnly()) {
                    givenUpAsFull.add(id);
                }
            }
        }
        return givenUp;
    }

    /**
     * Returns whether moves to a broker may get another target. Not if it has filled up for the
     * second time: a replica that fits nowhere would otherwise fill the brokers in turn, without
     * end. Any thread.
     */
    boolean mayGiveUp(BrokerEntry broker) {
        return !(broker.active() && broker.readOnly() && filledBefore.contains(broker.brokerId()));
    }

    private static boolean isUnable(BrokerEntry broker) {
        return !broker.active()
                || broker.readOnly()
                || broker.directories().stream().anyMatch(BrokerEntry.Directory::offline);
    }

    /**
     * Returns the commands that start moves. Figures serve only one, or two would plan with the
     * same free space. So leaving brokers take turns.
     */
    private List<MetadataCommand> drains(ControllerState state, long now) {
        List<Integer> givenUp = givenUp(state, now);
        Optional<MeasuredSizes> sizes = survey.poll(state.image(), now);
        if (sizes.isEmpty()) {
            return List.of();
        }
        List<MetadataCommand> drains = new ArrayList<>();
        List<HealthProblem> stuck = new ArrayList<>();
        for (BrokerEntry broker : state.image().brokers()) {
            if (!broker.decommissioning()) {
                continue;
            }
            MetadataCommand.DrainBroker drain =
                    new MetadataCommand.DrainBroker(
                            broker.brokerId(), MOVES_AT_ONCE, givenUp, sizes.get());
            if (changesAnything(state, drain)) {
                drains.add(drain);
                if (!lastRefusal.isEmpty()) {
                    stuck.add(StuckDrains.notice(drain, lastRefusal));
                }
            } else {
                StuckDrains.withoutTarget(state, drain, this::mayGiveUp).ifPresent(stuck::add);
            }
        }
        stuckDrains = List.copyOf(stuck);
        if (drains.isEmpty() || sizes.get().disks().isEmpty()) {
            return drains;
        }
        drainTurn = (drainTurn + 1) % drains.size();
        return List.of(drains.get(drainTurn));
    }

    private List<MetadataCommand> handBacks(ControllerState state, long now) {
        Optional<Search> search =
                Optional.of(
                        new Search(
                                state.image().version(),
                                alive.keySet().stream().filter(id -> isSettled(id, now)).toList()));
        if (search.equals(foundNothing)) {
            return List.of();
        }
        List<MetadataCommand> commands = new ArrayList<>();
        MisplacedLeaders.find(state, id -> isSettled(id, now), LEADERS_AT_ONCE)
                .forEach((leader, partitions) ->
                        commands.add(
                                new MetadataCommand.ElectLeaders(
                                        false, partitions, OptionalInt.of(leader))));
        foundNothing = commands.isEmpty() ? search : Optional.empty();
        return commands;
    }

    private boolean isSettled(int brokerId, long now) {
        Alive seen = alive.get(brokerId);
        return seen != null && now - seen.since() >= SETTLED_AFTER;
    }
}
