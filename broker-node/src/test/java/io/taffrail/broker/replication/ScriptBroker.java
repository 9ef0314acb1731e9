// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.replication.api.FlushObserver;
import io.taffrail.broker.replication.api.IsrProposals;
import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.HostMachine;
import io.taffrail.broker.state.directory.StrayLog;
import io.taffrail.broker.testing.NoHolds;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Broker of a {@link ReplicationScript}: the replicas of production on a simulated disk. Everything
 * runs in the caller's thread. Rounds of fsync can be delayed.
 */
final class ScriptBroker implements HostMachine, ReplicaFaults, IsrProposals {
    private record Asked(IsrProposal proposal, Consumer<ProposalAnswer> answer) {}

    private final int id;
    private final SimulatedClock clock;
    private final SimulatedDisk disk;
    private final Queue<Runnable> heldFsyncs = new ArrayDeque<>();
    private final List<Report> reports = new ArrayList<>();
    private final Deque<Asked> proposals = new ArrayDeque<>();
    private boolean holdsFsyncs;
    private boolean directoryFailed;
    private int boots = 1;
    private long brokerEpoch;
    private DataDirectory directory;
    private ReplicaSupervisor replicas; // null while the broker is down
    private ReplicationTarget target;

    ScriptBroker(int id, SimulatedClock clock) {
        this.id = id;
        this.clock = clock;
        this.disk = new SimulatedDisk(id);
    }

    int id() {
        return id;
    }

    // Start and stop

    /** Starts a process that is registered under {@code epoch} and has no metadata yet. */
    void start(long epoch) throws IOException {
        brokerEpoch = epoch;
        directory = DataDirectory.open(disk, Path.of("/data"), id, this, clock);
        ReplicaLogs logs =
                TestReplicas.logs(
                        disk,
                        clock,
                        this::fsync,
                        new DiskReserve(disk, directory.path(), clock, 0),
                        directory);
        directory.storeBrokerEpoch(epoch);
        replicas =
                new ReplicaSupervisor(
                        new ReplicaEnvironment(
                                id,
                                directory.directoryId(),
                                () -> brokerEpoch,
                                ReplicaStateFactory.PROTOCOL,
                                ReplicationScript.LAG,
                                clock,
                                Runnable::run,
                                Runnable::run,
                                this,
                                this,
                                streamed -> target = streamed,
                                FlushObserver.NONE,
                                MemoryPlan.ofThisProcess(),
                                TestReplicas.NO_TIERS,
                                TestReplicas.noBackups(),
                                new NoHolds()),
                        logs,
                        TopicDefaults.BUILT_IN);
    }

    boolean isRunning() {
        return replicas != null;
    }

    void powerCut(PowerCut kind) {
        stopped();
        boots++;
        disk.powerCut(kind);
    }

    void processCrash() {
        stopped();
        disk.processCrash();
    }

    void cleanStop() throws IOException {
        directory.writeCleanMark(
                new CleanShutdownMarker(brokerEpoch, replicas.close().orElseThrow()));
        processCrash();
    }

    private void stopped() {
        replicas = null;
        target = null;
        heldFsyncs.clear();
        holdsFsyncs = false;
        proposals.clear();
    }

    void hears(MetadataImage image) throws IOException {
        replicas.applyImage(image);
    }

    void hears(MetadataImage image, List<MetadataChange> changes) throws IOException {
        replicas.applyChanges(image, changes);
    }

    // Disk

    private void fsync(Runnable round) {
        if (holdsFsyncs) {
            heldFsyncs.add(round);
        } else {
            round.run();
        }
    }

    /** Delays fsyncs from now on, so that appended entries stay in the page cache. */
    void holdFsyncs() {
        holdsFsyncs = true;
    }

    void releaseFsyncs() {
        holdsFsyncs = false;
        while (!heldFsyncs.isEmpty()) {
            heldFsyncs.remove().run();
        }
    }

    SimulatedDisk disk() {
        return disk;
    }

    /** Returns the file of the first segment. */
    Path logFile() {
        return log().directory().resolve("00000000000000000000.log");
    }

    @Override
    public Closeable lock(Path path) {
        return () -> {};
    }

    @Override
    public Optional<String> bootId() {
        return Optional.of("boot " + boots);
    }

    @Override
    public UUID newId() {
        return new UUID(0, id);
    }

    DirectoryId directoryId() {
        return new DirectoryId(new UUID(0, id));
    }

    // Replica

    Optional<PartitionLog> openLog() {
        return isRunning() ? local().log() : Optional.empty();
    }

    PartitionLog log() {
        return local().log().orElseThrow();
    }

    LocalReplica local() {
        return replicas.replica(ReplicationScript.TOPIC, 0).orElseThrow();
    }

    boolean hasReplica() {
        return isRunning() && replicas.replica(ReplicationScript.TOPIC, 0).isPresent();
    }

    LeaderReplica leader() {
        return local().leader().orElseThrow();
    }

    boolean leads() {
        return hasReplica() && local().leader().isPresent();
    }

    ReplicationTarget target() {
        return target;
    }

    FollowerOpenRequest open() {
        return ReplicationScript.now(target.open());
    }

    // Reports and proposals

    @Override
    public void reported(Report report) {
        reports.add(report);
    }

    /** Returns what the broker reported about its replica, in order. */
    List<Report> reports() {
        return reports;
    }

    @Override
    public void directoryFull(TopicPartition partition, String message) {
        throw new AssertionError(message);
    }

    @Override
    public void directorySlow(TopicPartition partition, Duration duration) {
        throw new AssertionError(duration.toString());
    }

    @Override
    public void directoryFailed(TopicPartition partition, IOException cause) {
        directoryFailed = true;
    }

    @Override
    public void propose(IsrProposal proposal, Consumer<ProposalAnswer> answer) {
        proposals.add(new Asked(proposal, answer));
    }

    /** Returns whether a write or an fsync failed. */
    boolean hasFailedDirectory() {
        return directoryFailed;
    }

    /** Returns the newest proposal, if it has no answer yet. */
    Optional<IsrProposal> proposal() {
        return Optional.ofNullable(proposals.peekLast()).map(Asked::proposal);
    }

    void answer(ProposalAnswer answer) {
        proposals.removeLast().answer().accept(answer);
    }

    @Override
    public String toString() {
        return "broker " + id;
    }

    /** Does what the upkeep and the metadata thread do from time to time. */
    void tendRepairs() throws IOException {
        replicas.tendRepairs();
        completeMetadata();
    }

    void completeMetadata() throws IOException {
        if (!replicas.isComplete()) {
            replicas.complete();
        }
    }

    /** Deletes the strays that are due, and returns them. */
    List<StrayLog> deleteStrays(boolean lacksRoom) throws IOException {
        return directory.deleteStrays(replicas.strayRule(lacksRoom)::deletes);
    }

    void tickBusyLeaders() {
        replicas.tickBusyLeaders();
    }
}
