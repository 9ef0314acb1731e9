// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.broker.replication.decide.FollowerState;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.broker.replication.decide.LeadershipStart;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.BrokenInvariantException;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.tier.PendingRestoreRange;
import io.taffrail.simulation.raft.Decisions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks what must hold at every moment, seen from outside of all nodes. Each epoch has one leader
 * (I1, P1). Every broker that may be elected has all records below the high watermark, which does
 * not move below the min ISR (I3, I5). Logs are equal (I2). Reports only the first violation,
 * because others may follow from it.
 */
public final class SimInvariants {
    private static final int READ_BYTES = 1 << 20;
    private static final int STORED_EVERY = 5; // checks; this one takes as long as all others
    private static final int LOGS_EVERY = 10; // steps

    private record PartitionKey(TopicId topicId, int partition) {}

    /**
     * Partition in the present image, with what its check needs after every step.
     *
     * @param leaderships by leader epoch; later ones appear in it too
     * @param mayLead members of the ISR and the ELR
     * @param restoredStart offset at which a restore lets the logs begin, until they are filled
     */
    private record Watched(
            PartitionEntry entry,
            Map<Integer, Leadership> leaderships,
            List<Integer> mayLead,
            long restoredStart) {}

    /** Replica on a disk that was set back. */
    private record OldCopy(TopicId topicId, int partition, int brokerId) {
        static OldCopy of(PartitionEntry entry, int brokerId) {
            return new OldCopy(entry.topicId(), entry.partition(), brokerId);
        }
    }

    /** Leadership with its state at the last check. */
    private static final class Leadership {
        private final SimBroker broker;
        private final int life;
        private final LeaderState state;
        private long highWatermark;
        private long partitionEpoch = -1;

        Leadership(SimBroker broker, LeaderState state) {
            this.broker = broker;
            this.life = broker.lives();
            this.state = state;
            this.highWatermark = state.highWatermark();
        }

        boolean isAlive() {
            return broker.isUp() && broker.lives() == life;
        }

        @Override
        public String toString() {
            return broker + "#" + life;
        }
    }

    private final SimWorld world;
    private final Map<PartitionKey, NavigableMap<Integer, Leadership>> leaderships =
            new HashMap<>();
    private final Set<OldCopy> oldCopies = new HashSet<>();
    private final StoredDataInvariants stored = new StoredDataInvariants(this::violated);
    private final List<Watched> inUse = new ArrayList<>();
    private MetadataImage listed = MetadataImage.EMPTY;
    private int looks;
    private int logLooks;
    private boolean violated;

    SimInvariants(SimWorld world) {
        this.world = world;
    }

    private void violated(String what) {
        if (!violated) {
            violated = true;
            world.failed("invariant", new AssertionError(what));
        }
    }

    /** Returns the same decisions, and checks each of them. */
    Decisions observed(Decisions decisions) {
        return new ControlInvariants(this::violated).observed(decisions);
    }

    /** Returns the same rules, and checks the leaders that they create. */
    ReplicaStateFactory observed(ReplicaStateFactory rules, SimBroker broker) {
        return new ReplicaStateFactory() {
            @Override
            public LeaderState leader(LeadershipStart start) {
                LeaderState state = rules.leader(start);
                begun(start.partition(), new Leadership(broker, state));
                return state;
            }

            @Override
            public FollowerState follower(int brokerId, int leaderEpoch) {
                return rules.follower(brokerId, leaderEpoch);
            }
        };
    }

    /** Returns all leaderships that a partition has had, by leader epoch. */
    private NavigableMap<Integer, Leadership> leadershipsOf(TopicId topicId, int partition) {
        return leaderships.computeIfAbsent(
                new PartitionKey(topicId, partition), any -> new TreeMap<>());
    }

    private NavigableMap<Integer, Leadership> leadershipsOf(PartitionEntry entry) {
        return leadershipsOf(entry.topicId(), entry.partition());
    }

    private void begun(PartitionEntry entry, Leadership leadership) {
        Leadership before = leadershipsOf(entry).put(entry.leaderEpoch(), leadership);
        if (before != null
                && (before.broker != leadership.broker || before.life != leadership.life)) {
            violated("I1, P1: %s led in %s, and so does %s".formatted(before, entry, leadership));
        }
    }

    /** Returns the exclusive end of what any leader has ever committed. */
    public long committedEnd(TopicId topicId, int partition) {
        long end = 0;
        for (Leadership each : leadershipsOf(topicId, partition).values()) {
            end = Math.max(end, each.state.highWatermark());
        }
        return end;
    }

    /** Returns the log of the leader in this entry, once that leader has taken its role. */
    public Optional<PartitionLog> leadersLog(PartitionEntry entry) {
        return Optional.ofNullable(leadershipsOf(entry).get(entry.leaderEpoch()))
                .filter(Leadership::isAlive)
                .flatMap(leadership -> leadership.broker.log(entry));
    }

    /** Returns whether the newest leader has that replica in its ISR. */
    boolean isInSync(PartitionEntry entry, int brokerId) {
        return Optional.ofNullable(leadershipsOf(entry).lastEntry())
                .filter(each -> each.getValue().state.partition().isr().contains(brokerId))
                .isPresent();
    }

    /** Called when a disk was set back. Its replicas lack committed records until refilled. */
    void setBack(MetadataImage image, int brokerId) {
        image.forEachPartition(entry -> oldCopies.add(OldCopy.of(entry, brokerId)));
    }

    /** Checks all partitions, as the controllers know them now. */
    void check(MetadataImage image, List<SimBroker> brokers) {
        if (!violated) {
            List<Watched> partitions = inUse(image);
            partitions.forEach(each -> check(each, brokers));
            if (looks++ % STORED_EVERY == 0) {
                partitions.forEach(each -> stored.check(each.entry, brokers));
            }
        }
    }

    /** Lets each open log check its own invariants. They also hold if records may be lost. */
    void checkEachLog(MetadataImage image, List<SimBroker> brokers) {
        if (violated || logLooks++ % LOGS_EVERY != 0) {
            return;
        }
        for (Watched each : inUse(image)) {
            PartitionEntry entry = each.entry;
            for (SimBroker broker : brokers) {
                try {
                    broker.log(entry).ifPresent(PartitionLog::checkInvariants);
                } catch (BrokenInvariantException e) {
                    violated("the log on %s: %s: %s".formatted(broker, e.getMessage(), entry));
                }
            }
        }
    }

    /** Returns all partitions except the 31 of {@code __groups} that stay empty. */
    private List<Watched> inUse(MetadataImage image) {
        if (!image.version().equals(listed.version())) {
            listed = image;
            inUse.clear();
            image.forEachPartition(entry -> {
                if (entry.partition() == SimOptions.GROUP_PARTITION
                        || !image.topic(entry.topicId()).orElseThrow().topic().internal()) {
                    inUse.add(watched(entry));
                }
            });
        }
        return inUse;
    }

    private Watched watched(PartitionEntry entry) {
        List<Integer> mayLead = new ArrayList<>(entry.isr());
        mayLead.addAll(entry.elr());
        return new Watched(
                entry,
                leadershipsOf(entry),
                mayLead,
                listed.tiers()
                        .backups()
                        .unfilledOf(entry.topicId(), entry.partition())
                        .map(PendingRestoreRange::startOffset)
                        .orElse(0L));
    }

    private void check(Watched partition, List<SimBroker> brokers) {
        PartitionEntry entry = partition.entry;
        Leadership leadership = partition.leaderships.get(entry.leaderEpoch());
        if (leadership == null || !leadership.isAlive()) {
            return;
        }
        long before = leadership.highWatermark;
        long now = leadership.state.highWatermark();
        leadership.highWatermark = now;
        if (now < before) {
            violated("I3: the high watermark fell from %d to %d".formatted(before, now));
        }
        checkMinimum(leadership, now > before);
        // A leader on an old copy knows a lower high watermark than the leaders before it.
        long everCommitted =
                oldCopies.isEmpty() ? 0 : committedEnd(entry.topicId(), entry.partition());
        for (int id : partition.mayLead) {
            Optional<PartitionLog> held = logOf(entry, brokers.get(id));
            if (held.isEmpty()) {
                continue;
            }
            long end = held.get().durableEndOffset();
            if (!oldCopies.isEmpty() && end >= everCommitted) {
                oldCopies.remove(OldCopy.of(entry, id));
            }
            if (Math.max(end, partition.restoredStart) < now
                    && !oldCopies.contains(OldCopy.of(entry, id))) {
                violated(
                        "I3, I5: %s counts %d as committed, and broker %d has %d: %s"
                                .formatted(leadership, now, id, end, entry));
            }
        }
    }

    private void checkMinimum(Leadership leadership, boolean moved) {
        PartitionEntry known = leadership.state.partition();
        boolean sameState = known.partitionEpoch() == leadership.partitionEpoch;
        leadership.partitionEpoch = known.partitionEpoch();
        if (moved && sameState && known.isr().size() < known.effectiveMinIsr()) {
            violated("I3: the high watermark of %s moved below the min ISR".formatted(leadership));
        }
    }

    private static Optional<PartitionLog> logOf(PartitionEntry entry, SimBroker broker) {
        return broker.log(entry);
    }

    /**
     * Checks the logs once the cluster has settled. Committed entries are equal on all replicas,
     * byte for byte (I2), and none is stored twice (I9).
     *
     * @param which partitions to check; not compacted ones, because each replica compacts its own
     *     log
     */
    void checkLogs(MetadataImage image, Predicate<PartitionEntry> which, List<SimBroker> brokers) {
        image.forEachPartition(entry -> {
            if (which.test(entry)) {
                checkLogs(entry, brokers);
            }
        });
    }

    private void checkLogs(PartitionEntry entry, List<SimBroker> brokers) {
        List<PartitionLog> logs =
                entry.replicas().stream()
                        .flatMap(replica -> brokers.get(replica.brokerId()).log(entry).stream())
                        .toList();
        // Each replica compacts the topic of the coordinators at its own time.
        long from =
                logs.stream()
                        .mapToLong(log -> Math.max(log.logStartOffset(), log.compactedEndOffset()))
                        .max()
                        .orElse(0);
        byte[] first = null;
        for (PartitionLog log : logs) {
            byte[] bytes = committed(entry, log, from, brokers);
            if (first != null && !Arrays.equals(first, bytes)) {
                violated("I2: the logs of %s differ".formatted(entry));
            }
            first = bytes;
            stored.checkBatches(entry, ByteBuffer.wrap(bytes));
        }
    }

    private static byte[] committed(
            PartitionEntry entry, PartitionLog log, long from, List<SimBroker> brokers) {
        long end =
                logOf(entry, brokers.get(entry.leader().orElseThrow()))
                        .orElseThrow()
                        .highWatermark();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            long offset = from;
            while (offset < end) {
                LogReadResult read = log.read(offset, end, READ_BYTES);
                if (!(read instanceof LogSlice slice) || slice.nextOffset() <= offset) {
                    bytes.writeBytes(new byte[] {-1}); // fewer bytes than the other replicas
                    break;
                }
                try (slice) {
                    bytes.write(slice.copy().array());
                    offset = slice.nextOffset();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }
}
