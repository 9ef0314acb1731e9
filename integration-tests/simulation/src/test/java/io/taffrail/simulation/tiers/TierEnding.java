// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import com.google.common.util.concurrent.ListenableFuture;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.state.directory.StoppedDirectory;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.RecoveryDecision;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.SurvivingNodeReport;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.simulation.RecordForm;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimHistory;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimProducer;
import io.taffrail.simulation.StoredRecord;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.TierDeletion;
import io.taffrail.tier.write.TierRemoval;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Last part of a run with tiered topics, after the cluster has healed and settled. */
public final class TierEnding {
    private static final Duration AGAIN = Duration.ofMillis(300);
    private static final Duration SWEPT_WITHIN = Duration.ofSeconds(30);
    private static final String SETTING = "segment.ms";

    private final SimCluster cluster;
    private final SimTiers tiers;
    private final TierInvariants invariants;
    private final BooleanSupplier enough;
    private int changes;

    /**
     * @param enough whether the run has found what it looks for, and need not wait
     */
    public TierEnding(SimCluster cluster, BooleanSupplier enough) {
        this.cluster = cluster;
        this.tiers = SimTiers.of(cluster);
        this.invariants = tiers.invariants();
        this.enough = enough;
    }

    /**
     * @param old state of the controllers from the middle of the run
     */
    void run(ControllerState old) throws IOException {
        readEverything();
        requireNoGarbage();
        if (enough.getAsBoolean()) {
            return;
        }
        switch (cluster.options().tier().orElseThrow().ending()) {
            case DELETION -> delete();
            case RESTORE -> restore();
            case RECOVERY -> recover(old);
        }
    }

    private void await(String what, BooleanSupplier condition) {
        cluster.settle(what, condition, enough);
    }

    /** Repeats a request until it is answered, or {@code isDone} holds. */
    private <R> void ask(
            String what,
            Function<AdminServiceGrpc.AdminServiceFutureStub, ListenableFuture<R>> call,
            BooleanSupplier isDone) {
        AtomicBoolean ended = new AtomicBoolean();
        repeat(what, call, isDone, ended);
        await(what, ended::get);
    }

    private <R> void repeat(
            String what,
            Function<AdminServiceGrpc.AdminServiceFutureStub, ListenableFuture<R>> call,
            BooleanSupplier isDone,
            AtomicBoolean ended) {
        if (isDone.getAsBoolean()) {
            ended.set(true);
            return;
        }
        cluster.admin()
                .ask(
                        what,
                        call,
                        answer -> ended.set(true),
                        failure ->
                                cluster.world()
                                        .scheduler()
                                        .after(AGAIN, () -> repeat(what, call, isDone, ended)));
    }

    private List<String> topics() {
        return invariants.partitions().stream().map(invariants::nameOf).distinct().toList();
    }

    private void readEverything() {
        for (PartitionEntry entry : invariants.partitions()) {
            AtomicBoolean ended = new AtomicBoolean();
            readOn(cluster.clients().door(), entry, 0, invariants.logOf(entry).endOffset(), ended);
            await("all uploaded records can be read", ended::get);
        }
    }

    private void readOn(
            SimDoor door, PartitionEntry entry, long next, long end, AtomicBoolean ended) {
        long offset = Math.max(next, invariants.logOf(entry).startOffset());
        if (offset >= end || cluster.image().topic(entry.topicId()).isEmpty()) {
            ended.set(true);
            return;
        }
        new TierQuery(
                        cluster,
                        door,
                        entry,
                        after ->
                                cluster.world()
                                        .scheduler()
                                        .after(
                                                after > offset ? Duration.ZERO : AGAIN,
                                                () ->
                                                        readOn(
                                                                door,
                                                                entry,
                                                                Math.max(offset, after),
                                                                end,
                                                                ended)))
                .readFrom(offset);
    }

    /** Changes a setting of all tiered topics, so that each leader writes a manifest. */
    private String changeSetting() {
        String value = "" + (1_500 + ++changes);
        for (String topic : topics()) {
            AlterTopicConfigRequest request =
                    AlterTopicConfigRequest.newBuilder()
                            .setTopic(topic)
                            .putConfigs(SETTING, value)
                            .build();
            ask("another setting of " + topic, stub -> stub.alterTopicConfig(request), () -> false);
        }
        return value;
    }

    /** Checks invariant 4. */
    void requireNoGarbage() throws StoreException {
        String value = changeSetting();
        await(
                "each partition commits a manifest",
                () -> invariants.allManifestsHave(SETTING, value));
        tiers.lateCommits().repeat(); // their manifests end at the same offsets, and are replaced
        cluster.runFor(Duration.ofSeconds(1));
        deleteKeptLatePuts();
        requireSwept();
    }

    /**
     * Acts as the operator whom health tells of late PUTs that look like a backup (S6, S7). All
     * other garbage is left to the brokers.
     */
    private void deleteKeptLatePuts() throws StoreException {
        SimBucket bucket = tiers.bucket();
        for (ObjectKey key :
                bucket.lateKeys().stream().flatMap(key -> ObjectKey.parse(key).stream()).toList()) {
            if (isKept(key.name().tierId())) {
                TierRemoval.run(bucket, key.name().tierId(), List.of());
            } else if (key.kind() == ObjectKey.Kind.DATA && isCleared(key)) {
                bucket.delete(key.toString());
            }
        }
    }

    private boolean isKept(TierId tierId) throws StoreException {
        Long retiredMs = cluster.image().tiers().retired().get(tierId);
        return retiredMs != null
                && new TierDeletion(tiers.bucket().snapshot(), tierId, retiredMs)
                        .look()
                        .equals(Optional.of(TierDeletion.State.KEPT));
    }

    private boolean isCleared(ObjectKey data) throws StoreException {
        long offset = invariants.clearedOffsetAfter(data);
        if (offset == 0) {
            return false;
        }
        ObjectStore store = tiers.bucket().snapshot();
        int bytes = store.getWhole(data.toString(), Integer.MAX_VALUE).remaining();
        return new PartitionObjects(store, data.partition())
                .nodeOf(data, bytes)
                .filter(node -> node.getExtent().getEndOffset() <= offset)
                .isPresent();
    }

    private void requireSwept() {
        if (invariants.garbage().isEmpty()) {
            return;
        }
        if (!cluster.image().tiers().retired().isEmpty()) {
            stepClocks(Duration.ofHours(3)); // retired tiers are listed after growing pauses
        }
        if (!cluster.runUntil(
                () -> enough.getAsBoolean() || invariants.garbage().isEmpty(), SWEPT_WITHIN)) {
            invariants.violated("4: no manifest needs " + invariants.garbage());
        }
    }

    private void stepClocks(Duration by) {
        cluster.nodes().forEach(node -> node.clock().step(by));
    }

    private void delete() {
        tiers.bucket().holdPuts(true);
        changeSetting();
        await("a PUT is late", tiers.bucket()::hasHeldPuts);
        cluster.clients().stopReading();
        for (String topic : topics()) {
            DeleteTopicRequest request = DeleteTopicRequest.newBuilder().setTopic(topic).build();
            ask(
                    "no topic " + topic,
                    stub -> stub.deleteTopic(request),
                    () -> cluster.image().topic(topic).isEmpty());
        }
        requireSwept();
        cluster.runFor(Duration.ofSeconds(2));
        tiers.bucket().heal();
        stepClocks(TieredStorageMetadata.RETIREMENT.plusHours(3));
        await("the tiers are forgotten", () -> cluster.image().tiers().retired().isEmpty());
        requireSwept();
        tiers.count(TierEffect.TIER_EMPTIED);
    }

    /** Starts a producer for each partition of the main topic, and lets them work for a while. */
    private List<SimProducer> produce(String name, SimHistory history) {
        List<SimProducer> producers = new ArrayList<>();
        for (int partition = 0; partition < cluster.options().partitions(); partition++) {
            producers.add(
                    cluster.clients()
                            .producer(
                                    name + partition,
                                    SimCluster.TOPIC,
                                    partition,
                                    history,
                                    RecordForm.PLAIN));
        }
        producers.forEach(SimProducer::start);
        cluster.runFor(Duration.ofMillis(1_500 + cluster.world().random().nextInt(1_000)));
        producers.forEach(SimProducer::stop);
        return producers;
    }

    private void awaitAnswers(List<SimProducer> producers) {
        await(
                "all that was sent is answered",
                () -> producers.stream().allMatch(SimProducer::isIdle));
    }

    private void stopAllNodes() {
        cluster.nodes().forEach(SimNode::kill);
        cluster.runFor(Duration.ofSeconds(1)); // for the messages in flight
    }

    private void succeedWith(String clusterId, ControllerState first) {
        cluster.world().note("another cluster begins");
        cluster.succeedWith(clusterId, first);
        invariants.onSuccession(first.image());
        cluster.nodes().forEach(SimNode::start);
        await(
                "every broker is ready",
                () -> cluster.brokers().stream().allMatch(SimBroker::isReady));
    }

    private void restore() throws StoreException {
        SimHistory history = cluster.clients().history();
        awaitAnswers(produce("last", history)); // so that uploads are in progress
        List<String> topics = topics();
        cluster.clients().stopReading();
        history.allowLoss();
        stopAllNodes();
        cluster.brokers().forEach(SimBroker::loseDisk);
        succeedWith(cluster.world().newId().toString(), ControllerState.EMPTY);
        boolean takesOver = cluster.world().random().nextBoolean();
        for (String topic : topics) {
            RestoreTopicRequest request =
                    RestoreTopicRequest.newBuilder().setTopic(topic).setTakeOver(takesOver).build();
            ask(
                    "a restore of " + topic,
                    stub -> stub.restoreTopic(request),
                    () -> cluster.image().topic(topic).isPresent());
        }
        await("every partition is whole", cluster::isWhole);
        readEverything();
        invariants.partitions().stream()
                .filter(entry -> invariants.nameOf(entry).equals(SimCluster.TOPIC))
                .forEach(this::appendWithFormerId);
        continueTopic(history);
        tiers.count(TierEffect.RESTORED);
    }

    /** Sends the first batch of a producer whose id the former cluster has used (S14). */
    private void appendWithFormerId(PartitionEntry entry) {
        UploadedLog log = invariants.logOf(entry);
        long end = log.endOffset();
        Optional<StoredRecord> last = log.at(end - 1);
        if (last.isEmpty()) {
            return;
        }
        SimHistory history = new SimHistory(cluster::committedEnd);
        SimProducer producer =
                cluster.clients()
                        .producer(
                                "again",
                                SimCluster.TOPIC,
                                entry.partition(),
                                history,
                                RecordForm.PLAIN);
        producer.startAs(last.get().batch().producerId(), last.get().batch().producerEpoch());
        await(
                "a producer with a former id is answered",
                () -> history.acknowledgedCount() > 0 || !history.anomalies().isEmpty());
        producer.stop();
        if (!history.anomalies().isEmpty()
                || !new SimHistory.Place(entry.partition(), end)
                        .equals(history.acknowledged().get("again-0"))) {
            invariants.violated(
                    "1: expected the first record after a restore at offset %d, found %s %s"
                            .formatted(end, history.acknowledged(), history.anomalies()));
        }
        awaitAnswers(List.of(producer));
    }

    private void continueTopic(SimHistory history) throws StoreException {
        awaitAnswers(produce("new", history));
        requireNoGarbage();
        readEverything();
    }

    /** Replaces the cluster by one that is recovered from this state. */
    public void startRecovered(ControllerState old) throws IOException {
        stopAllNodes();
        List<SurvivingNodeReport> survivors = new ArrayList<>();
        survivors.add(cluster.controllers().get(0).report(cluster.clusterId(), old.image()));
        for (SimBroker broker : cluster.brokers()) {
            try (StoppedDirectory directory = broker.stoppedDirectory()) {
                survivors.add(directory.report(Optional.empty(), broker.clock().wallMs()));
            }
        }
        RecoveryRequest request = new RecoveryRequest(survivors);
        for (SimBroker broker : cluster.brokers()) {
            try (StoppedDirectory directory = broker.stoppedDirectory()) {
                directory.moveTo(request.newClusterId(), Optional.empty());
            }
        }
        ControllerState first =
                RecoveryDecision.decide(
                                old,
                                request,
                                new RecoveryDecision.GroupsTopic(
                                        GroupTopic.PARTITIONS, GroupTopic.CONFIGS))
                        .state();

        succeedWith(
                request.newClusterId().toString(),
                cluster.options().tier().orElseThrow().bug().recovered(old, first));
    }

    private void recover(ControllerState old) throws IOException {
        boolean isBehind = !old.image().tiers().equals(cluster.image().tiers());
        startRecovered(old);
        await("every partition is whole", cluster::isWhole);
        readEverything();
        continueTopic(cluster.clients().history());
        cluster.clients().readAnew(SimCluster.TOPIC);
        await("all that was acknowledged can be read", cluster.clients()::allRead);
        if (isBehind) {
            tiers.count(TierEffect.RECOVERED);
        }
    }
}
