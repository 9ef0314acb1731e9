// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.api.internal.v1.ReplicaServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.CreateTopicResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.simulation.planted.NamelessEntries;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.simulation.raft.Decisions;
import io.taffrail.simulation.raft.SimRaft;
import io.taffrail.simulation.tiers.TierOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Whole cluster with its clients and {@link SimWorkload}s, on virtual time. The seed decides
 * everything. Tests get one from {@code SimClusterFactory}.
 */
public final class SimCluster {
    public static final String TOPIC = "orders";
    public static final Duration SETTLE_AT_MOST = Duration.ofMinutes(2);

    private static final int FIRST_CONTROLLER = 100;
    private static final Duration START_AT_MOST = Duration.ofMinutes(1);
    private static final Duration LONGEST_UNDO = Duration.ofSeconds(7);
    private static final Duration LOOK_EVERY = Duration.ofMillis(20);
    private static final Duration STEP = Duration.ofMillis(2);

    private final long seed;
    private final SimOptions options;
    private final PlantedBug bug;
    private final SimWorld world;
    private final List<SimController> controllers = new ArrayList<>();
    private final List<SimBroker> brokers = new ArrayList<>();
    private final SimInvariants invariants;
    private final SimClients clients;
    private final SimAdmin admin;
    private final SimTopicCycle topicCycle;
    private final BrokerFarewell farewell;
    private final SimTable table;
    private final List<SimWorkload> workloads;
    private final SimRaft raft;
    private final SimCopies copies = new SimCopies(this);
    private final List<Runnable> stepChecks = new ArrayList<>();
    private Decisions decisions;
    private boolean topicMade;
    private TopicId topicId;
    private MetadataImage newest = MetadataImage.EMPTY;

    SimCluster(
            long seed,
            SimOptions options,
            PlantedBug bug,
            Function<SimCluster, List<SimWorkload>> workloadsOf) {
        this.seed = seed;
        this.options = options;
        this.bug = bug;
        this.world = new SimWorld(seed);
        this.invariants = new SimInvariants(world);
        if (bug == PlantedBug.PRODUCERS_UNKNOWN_TO_FOLLOWERS) {
            world.network()
                    .rewrite(
                            ReplicaServiceGrpc.getReplicateMethod().getFullMethodName(),
                            new NamelessEntries(this::image));
        }
        if (bug == PlantedBug.READ_ENDS_AT_THE_FOLLOWERS_END) {
            world.network()
                    .rewrite(
                            LogServiceGrpc.getFetchMethod().getFullMethodName(),
                            PlantedBug::withoutLeadersEnd);
        }
        workloads = workloadsOf.apply(this);
        decisions = bug.decisions();
        raft =
                new SimRaft(
                        world.scheduler(),
                        world.network(),
                        world.newId().toString(),
                        invariants.observed((state, command, at, timeMs) ->
                                decisions.decide(state, command, at, timeMs)));
        for (int i = 0; i < options.controllers(); i++) {
            controllers.add(new SimController(world, raft, FIRST_CONTROLLER + i, bug));
        }
        String addresses =
                controllers.stream().map(SimCluster::listed).collect(Collectors.joining(","));
        for (int i = 0; i < options.brokers(); i++) {
            brokers.add(new SimBroker(world, i, addresses, bug, invariants));
        }
        List<HostPort> doors = brokers.stream().map(each -> each.host().address()).toList();
        RecordForm form = options.queue().isPresent() ? RecordForm.KEYED : RecordForm.PLAIN;
        clients = new SimClients(world, doors, new SimHistory(this::committedEnd), form);
        if (options.isLossy()) {
            clients.history().allowLoss();
        }
        admin = new SimAdmin(world, clients.door());
        topicCycle = new SimTopicCycle(this, admin, clients.door());
        farewell = new BrokerFarewell(this, admin);
        table = new SimTable(this);
        workloads.forEach(SimWorkload::attach);
    }

    static String listed(SimController controller) {
        HostPort api = controller.host().address();
        return "%d@%s:%d:%d".formatted(controller.id(), api.host(), api.port() + 1, api.port());
    }

    /** Starts every node, creates the topics, and starts the clients. */
    public void start() {
        nodes().forEach(SimNode::start);
        require("every broker is ready", () -> brokers.stream().allMatch(SimBroker::isReady));
        createTopic();
        if (!options.isLossy()) {
            table.create();
        }
        workloads.forEach(SimWorkload::createTopics);
        require(
                "the topics are made",
                () ->
                        topicMade
                                && (table.isMade() || options.isLossy())
                                && workloads.stream().allMatch(SimWorkload::hasTopics));
        topicId = image().topic(TOPIC).orElseThrow().topic().topicId();
        clients.work(TOPIC, options.partitions());
        if (!options.isLossy()) {
            clients.follow(TOPIC);
            table.work();
        }
        workloads.forEach(SimWorkload::start);
    }

    /** Replaces the decisions of the controllers, before the start. */
    public void decideWith(Decisions other) {
        decisions = other;
    }

    public void checkAfterEachStep(Runnable check) {
        stepChecks.add(check);
    }

    public long committedEnd(int partition) {
        return invariants.committedEnd(topicId, partition);
    }

    private void createTopic() {
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setPartitionCount(options.partitions())
                        .setReplicationFactor(options.replicationFactor())
                        .putConfigs("min.insync.replicas", "" + options.minIsr())
                        .putConfigs("flush", options.flush())
                        .putAllConfigs(options.tierConfigs())
                        .putAllConfigs(options.tier().map(TierOptions::limits).orElse(Map.of()))
                        .build();
        admin.<CreateTopicResponse>ask(
                "topic " + TOPIC,
                stub -> stub.createTopic(request),
                answer -> topicMade = true,
                failure -> world.scheduler().after(Duration.ofMillis(500), this::createTopic));
    }

    public void require(String what, BooleanSupplier condition) {
        if (!runUntil(condition, START_AT_MOST)) {
            throw new IllegalStateException("not within " + START_AT_MOST + ": " + what);
        }
    }

    /** Runs until {@code condition} holds, which is checked every {@link #LOOK_EVERY}. */
    public boolean runUntil(BooleanSupplier condition, Duration atMost) {
        long endNanos = world.scheduler().nanoTime() + atMost.toNanos();
        while (world.scheduler().nanoTime() <= endNanos) {
            if (condition.getAsBoolean()) {
                return true;
            }
            runFor(LOOK_EVERY);
        }
        return condition.getAsBoolean();
    }

    /** Runs for {@code time}, and checks the invariants every {@link #STEP}. */
    public void runFor(Duration time) {
        for (Duration left = time; !left.isZero() && !left.isNegative(); left = left.minus(STEP)) {
            world.scheduler().runFor(STEP);
            MetadataImage image = image();
            if (!clients.history().isLossy()) {
                invariants.check(image, brokers);
            }
            invariants.checkEachLog(image, brokers);
            workloads.forEach(SimWorkload::checkStep);
            stepChecks.forEach(Runnable::run);
        }
    }

    /**
     * Ends every fault, lets the producers finish, and reads all records again. The run fails if
     * the cluster does not recover.
     */
    public void healAndSettle() {
        healAndSettle(() -> false);
    }

    /** Does the same, but waits for nothing once {@code enough} holds. */
    public void healAndSettle(BooleanSupplier enough) {
        world.note("everything heals");
        world.network().mendAll();
        nodes().forEach(SimNode::resume);
        brokers.forEach(SimBroker::makeRoom);
        nodes().forEach(SimNode::start);
        world.scheduler().after(LONGEST_UNDO, () -> nodes().forEach(SimNode::start));
        workloads.forEach(SimWorkload::heal);
        clients.stopProducing();
        table.stop();
        workloads.forEach(SimWorkload::stop);
        settle(
                "all that was sent is answered",
                () -> clients.allAnswered() && table.isIdle(),
                enough);
        settle("no operator is at work", () -> topicCycle.isIdle() && farewell.isIdle(), enough);
        settle("every partition has its leader and all of its replicas", this::isWhole, enough);
        settle(
                "every flipped bit is found and mended",
                () -> copies.stillFlipped().isEmpty(),
                enough);
        settle("every partition is whole again", this::isWhole, enough);
        workloads.forEach(workload -> workload.settle(enough));
        invariants.checkLogs(image(), entry -> !isCompacted(entry), brokers);
        if (options.isLossy()) {
            return;
        }
        table.check(image());
        clients.readAnew(TOPIC);
        settle("all that was acknowledged can be read", clients::allRead, enough);
    }

    private boolean isCompacted(PartitionEntry entry) {
        return table.holds(entry) || workloads.stream().anyMatch(each -> each.compacts(entry));
    }

    public void settle(String what, BooleanSupplier condition, BooleanSupplier enough) {
        if (!runUntil(() -> enough.getAsBoolean() || condition.getAsBoolean(), SETTLE_AT_MOST)) {
            image().forEachPartition(entry -> world.note(entry.toString()));
            world.failed("stuck", new IllegalStateException("not so after the healing: " + what));
        }
    }

    public boolean isWhole() {
        MetadataImage image = image();
        boolean[] whole = {image.topic(TOPIC).isPresent()};
        image.forEachPartition(partition -> whole[0] &= isWhole(partition));
        return whole[0];
    }

    private boolean isWhole(PartitionEntry partition) {
        return partition.leader().isPresent()
                && !partition.moving()
                && partition.isr().size() == partition.replicas().size()
                && partition.replicas().stream().allMatch(replica -> isWhole(partition, replica));
    }

    /**
     * Returns whether a replica is undamaged and open. The metadata may not show yet that its
     * broker has just started.
     */
    private boolean isWhole(PartitionEntry partition, ReplicaEntry replica) {
        SimBroker broker = brokers.get(replica.brokerId());
        return replica.fault() == ReplicaFault.NONE
                && broker.isReady()
                && broker.log(partition).isPresent();
    }

    /**
     * Returns what is wrong with this run so far. Lost records are known only after {@link
     * #healAndSettle}, by {@link SimHistory#lost}.
     */
    public List<String> anomalies() {
        List<String> wrong = new ArrayList<>();
        world.failures().forEach(failure -> wrong.add(failure.toString()));
        wrong.addAll(clients.history().anomalies());
        wrong.addAll(table.anomalies());
        return wrong;
    }

    public long seed() {
        return seed;
    }

    public SimOptions options() {
        return options;
    }

    PlantedBug bug() {
        return bug;
    }

    public SimWorld world() {
        return world;
    }

    public List<SimController> controllers() {
        return controllers;
    }

    public List<SimBroker> brokers() {
        return brokers;
    }

    public List<SimNode> nodes() {
        List<SimNode> nodes = new ArrayList<>(controllers);
        nodes.addAll(brokers);
        return nodes;
    }

    public SimInvariants invariants() {
        return invariants;
    }

    /** Returns its workload of this class, if it has one. */
    public <W extends SimWorkload> Optional<W> workload(Class<W> type) {
        return workloads.stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    public SimRaft raft() {
        return raft;
    }

    public String clusterId() {
        return raft.clusterId();
    }

    /** Makes the controllers those of another cluster, while all nodes are down. */
    public void succeedWith(String clusterId, ControllerState first) {
        raft.rename(clusterId);
        controllers.forEach(controller -> controller.beginWith(first));
        newest = first.image();
    }

    public SimCopies copies() {
        return copies;
    }

    public SimClients clients() {
        return clients;
    }

    public SimAdmin admin() {
        return admin;
    }

    public SimTopicCycle topicCycle() {
        return topicCycle;
    }

    public BrokerFarewell farewell() {
        return farewell;
    }

    /**
     * Returns the newest metadata that any controller has applied. It is committed, even if all
     * controllers that know it are down.
     */
    public MetadataImage image() {
        for (SimController controller : controllers) {
            MetadataImage applied = controller.state().map(ControllerState::image).orElse(newest);
            if (applied.version().compareTo(newest.version()) > 0) {
                newest = applied;
            }
        }
        return newest;
    }
}
