// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicPartition;
import io.taffrail.simulation.DiskCopy;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimNode;
import io.taffrail.testsupport.PowerCut;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Faults that damage or remove a stored copy while another copy is complete. Each method runs
 * {@code happened} once its fault has taken place.
 */
final class CopyHarm {
    private static final Duration LONGEST_AGO = Duration.ofSeconds(4);
    private static final Duration ALL_ARE_FENCED = Duration.ofSeconds(2);

    private final SimCluster cluster;
    private final SimChance chance;

    CopyHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    /** Flips a bit in a stored segment. */
    void flipBit(Runnable happened) {
        SimBroker broker = chance.oneOf(cluster.brokers());
        Optional<PartitionLog> log = log(broker);
        if (log.isPresent() && cluster.copies().canSpare(broker)) {
            flipBit(broker, log.get(), happened);
        }
    }

    private Optional<PartitionLog> log(SimBroker broker) {
        List<PartitionLog> logs = logs(broker);
        return logs.isEmpty() ? Optional.empty() : Optional.of(chance.oneOf(logs));
    }

    private List<PartitionLog> logs(SimBroker broker) {
        List<PartitionLog> logs = new ArrayList<>();
        cluster.image().forEachPartition(entry -> broker.log(entry).ifPresent(logs::add));
        return logs;
    }

    private void flipBit(SimBroker broker, PartitionLog log, Runnable happened) {
        List<Path> segments = new ArrayList<>(broker.segments(log));
        segments.removeIf(file ->
                broker.disk().contents(file).length == 0
                        || cluster.copies().isFlipped(broker, file));
        if (!segments.isEmpty()) {
            Path file = chance.oneOf(segments);
            int at = chance.random().nextInt(broker.disk().contents(file).length);
            cluster.copies().flip(broker, log, file, at, chance.random().nextInt(Byte.SIZE));
            happened.run();
        }
    }

    /** Replaces the disk of a broker by an empty one. */
    void loseDisk(Runnable happened) {
        SimBroker broker = chance.oneOf(cluster.brokers());
        if (cluster.copies().canSpare(broker)) {
            broker.loseDisk();
            cluster.copies().lost(broker);
            happened.run();
            chance.undo(broker::start);
        }
    }

    /**
     * Stops all brokers, and first starts one whose disk was set back to an old copy. That broker
     * does not know that it lacks records.
     */
    void setDiskBack(Runnable happened) {
        SimBroker broker = chance.oneOf(cluster.brokers());
        if (!broker.isReady()) {
            return;
        }
        try {
            DiskCopy copy = broker.copyDisk();
            Map<TopicPartition, Long> ends = new HashMap<>();
            logs(broker).forEach(log -> ends.put(log.partition(), log.logEndOffset()));
            int life = broker.lives();
            cluster.world()
                    .scheduler()
                    .after(
                            chance.some(LONGEST_AGO),
                            () -> {
                                if (broker.isReady()
                                        && broker.lives() == life
                                        && cluster.copies().areAllWhole()
                                        && allCouldContradict(broker, ends)) {
                                    setDiskBack(broker, copy, happened);
                                }
                            });
        } catch (IOException e) {
            cluster.world().note("no copy of the disk of " + broker + ": " + e.getMessage());
        }
    }

    /**
     * Returns whether each other replica knows of a committed record that the copy lacks, if it
     * lacks any. I6 does not protect records whose commit a follower has not learned yet.
     *
     * @param ends log ends in the copy
     */
    private boolean allCouldContradict(SimBroker old, Map<TopicPartition, Long> ends) {
        return cluster.brokers().stream()
                .filter(other -> other != old)
                .flatMap(other -> logs(other).stream())
                .allMatch(log -> couldContradict(log, ends.getOrDefault(log.partition(), 0L)));
    }

    private boolean couldContradict(PartitionLog log, long oldEnd) {
        TopicPartition partition = log.partition();
        return log.highWatermark() > oldEnd
                || cluster.invariants().committedEnd(partition.topicId(), partition.partition())
                        <= oldEnd;
    }

    /**
     * Sets the disk back. The other brokers first store their high watermarks, as they do from time
     * to time, so that they can prove that more was committed.
     */
    private void setDiskBack(SimBroker broker, DiskCopy copy, Runnable happened) {
        try {
            for (SimBroker each : cluster.brokers()) {
                for (PartitionLog log : logs(each)) {
                    log.noteHighWatermark();
                }
            }
            cluster.brokers().forEach(SimNode::kill);
            broker.setDiskBack(copy);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cluster.copies().setBack(broker);
        happened.run();
        cluster.world()
                .scheduler()
                .after(
                        ALL_ARE_FENCED, // earlier, the restart alone would remove it from the ISR
                        () -> {
                            broker.start();
                            cluster.brokers().forEach(each -> chance.undo(each::start));
                        });
    }

    /** Cuts the power of one broker, so that it loses what was only in memory. */
    void cutPower(Runnable happened) {
        SimBroker broker = chance.oneOf(cluster.brokers());
        if (cluster.copies().canSpare(broker)) {
            broker.cutPower(chance.oneOf(List.of(PowerCut.values())));
            cluster.copies().lost(broker);
            happened.run();
            chance.undo(broker::start);
        }
    }
}
