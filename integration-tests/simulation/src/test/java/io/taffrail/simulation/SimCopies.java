// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.simulation.faults.FlippedBit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Knows which copies of the logs are complete, so that faults destroy no more copies than the
 * protocol can tolerate. Committed records survive as long as one replica in the ISR or ELR has
 * them. So a copy may be damaged or lost only while another replica is in sync, alive, connected
 * and complete. No copy may be lost while the controllers still count an earlier lost one as in
 * sync, nor while a min ISR of one is enough: the lost copies alone could then elect a leader.
 */
public final class SimCopies {
    private final SimCluster cluster;
    private final List<FlippedBit> flipped = new ArrayList<>();
    private final Map<Integer, Long> lostUnder = new HashMap<>(); // broker id → broker epoch
    private final Set<Integer> setBack = new HashSet<>(); // broker ids
    private int requestsForOneReplica; // for a min ISR of one, which may still take effect

    SimCopies(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Notes a request for a min ISR of one. Returns what must run once it has succeeded. */
    public Runnable askingForMinIsrOfOne() {
        requestsForOneReplica++;
        return () -> requestsForOneReplica--;
    }

    private boolean mayHarmCopies() {
        return cluster.image().topic(SimCluster.TOPIC).isPresent() && requestsForOneReplica == 0;
    }

    /** Returns whether every partition survives the loss of all copies on {@code broker}. */
    public boolean canSpare(SimBroker broker) {
        MetadataImage image = cluster.image();
        boolean[] spared = {mayHarmCopies()};
        image.forEachPartition(entry ->
                spared[0] &=
                        entry.replicaOn(broker.id()).isEmpty() || isSpared(entry, broker, image));
        return spared[0];
    }

    private boolean isSpared(PartitionEntry entry, SimBroker broker, MetadataImage image) {
        List<ReplicaEntry> others =
                entry.replicas().stream().filter(each -> each.brokerId() != broker.id()).toList();
        return entry.effectiveMinIsr() > 1 // else the lost copy alone could be elected
                && others.stream().anyMatch(each -> isWhole(entry, each))
                && others.stream().noneMatch(each -> isLostUnnoticed(entry, each, image));
    }

    /** Returns whether the controllers count on a replica that has lost its copy. */
    public boolean isAnyLostUnnoticed() {
        MetadataImage image = cluster.image();
        boolean[] any = {false};
        image.forEachPartition(entry ->
                any[0] |=
                        entry.replicas().stream()
                                .anyMatch(each -> isLostUnnoticed(entry, each, image)));
        return any[0];
    }

    /**
     * Returns whether the controllers may elect this replica although its copy is lost, damaged or
     * old.
     */
    private boolean isLostUnnoticed(
            PartitionEntry entry, ReplicaEntry replica, MetadataImage image) {
        int id = replica.brokerId();
        boolean mayLead = entry.isr().contains(id) || entry.elr().contains(id);
        SimBroker broker = cluster.brokers().get(id);
        return mayLead && (isLost(id, image) || isFlipped(broker, entry) || isOld(broker, entry));
    }

    /** Returns whether its log is an old copy that has not been refilled yet. */
    private boolean isOld(SimBroker broker, PartitionEntry entry) {
        return setBack.contains(broker.id())
                && broker.log(entry).filter(log -> isWhole(entry, broker, log)).isEmpty();
    }

    /** Returns whether the broker has lost its disk since it registered. */
    private boolean isLost(int brokerId, MetadataImage image) {
        return image.broker(brokerId)
                .filter(known -> known.brokerEpoch() <= lostUnder.getOrDefault(brokerId, -1L))
                .isPresent();
    }

    /**
     * Returns whether a replica is in sync, alive, connected, undamaged, and has every committed
     * record. A replica without connections does not count, because members that do not know yet of
     * the other losses are about to remove it from the ISR.
     */
    private boolean isWhole(PartitionEntry entry, ReplicaEntry replica) {
        SimBroker broker = cluster.brokers().get(replica.brokerId());
        return entry.isr().contains(broker.id())
                && replica.fault() == ReplicaFault.NONE
                && isInContact(broker)
                && broker.log(entry).filter(log -> isWhole(entry, broker, log)).isPresent();
    }

    private boolean isInContact(SimBroker broker) {
        return !broker.isPaused() && !cluster.world().network().isCutAnywhere(broker.host());
    }

    private boolean isWhole(PartitionEntry entry, SimBroker broker, PartitionLog log) {
        return log.damage().isEmpty()
                && cluster.invariants().isInSync(entry, broker.id())
                && log.durableEndOffset()
                        >= cluster.invariants().committedEnd(entry.topicId(), entry.partition())
                && !isFlipped(broker, entry);
    }

    private boolean isFlipped(SimBroker broker, PartitionEntry entry) {
        return flipped.stream().anyMatch(bit -> bit.isIn(broker, entry) && bit.isThere());
    }

    /**
     * Notes that {@code broker} has lost its copies. The controllers notice when it registers
     * again.
     */
    public void lost(SimBroker broker) {
        cluster.image()
                .broker(broker.id())
                .ifPresent(known -> lostUnder.put(broker.id(), known.brokerEpoch()));
    }

    /**
     * Returns whether all replicas of all partitions are complete, and no partition has a min ISR
     * of one.
     */
    public boolean areAllWhole() {
        boolean[] whole = {mayHarmCopies()};
        cluster.image()
                .forEachPartition(entry ->
                        whole[0] &=
                                entry.effectiveMinIsr() > 1
                                        && entry.replicas().stream()
                                                .allMatch(each -> isWhole(entry, each)));
        return whole[0];
    }

    /** Notes that {@code broker} now has old copies, which the controllers cannot see. */
    public void setBack(SimBroker broker) {
        setBack.add(broker.id());
        cluster.clients().history().diskSetBack();
        cluster.invariants().setBack(cluster.image(), broker.id());
    }

    /**
     * Returns whether a bit in that file is flipped already. Damage after it could not be told
     * apart.
     */
    public boolean isFlipped(SimBroker broker, Path file) {
        return flipped.stream().anyMatch(bit -> bit.broker() == broker && bit.file().equals(file));
    }

    /** Flips a bit in {@code file}. */
    public void flip(SimBroker broker, PartitionLog log, Path file, int at, int bit) {
        FlippedBit flip = FlippedBit.in(broker, log, file, at);
        broker.disk().flipBit(file, at, bit);
        cluster.world().note("a bit is flipped: " + flip);
        flipped.add(flip);
    }

    /** Returns a flipped bit that is not repaired yet, or empty if there is none. */
    Optional<String> stillFlipped() {
        return flipped.stream().filter(FlippedBit::isThere).map(FlippedBit::toString).findFirst();
    }
}
