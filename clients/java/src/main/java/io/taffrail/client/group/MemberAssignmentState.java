// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Tracks the partitions of a group consumer: those that the application was told about, and those
 * that are being fetched. Pure: it decides what a new assignment changes, and {@link
 * ReaderAssignment} acts. The monitor of that class guards it, except for the unannounced
 * partitions, which only the polling thread uses.
 */
final class MemberAssignmentState {
    /**
     * What the consumer must do after a new assignment. A partition with a new grant is both
     * stopped and started.
     *
     * @param lost partitions to report as lost
     * @param revoked partitions to report as revoked
     * @param stopped partitions that the reader must no longer fetch
     * @param started partitions that the reader must fetch then, with their first positions
     */
    record Change(
            Set<PartitionRef> lost,
            Set<PartitionRef> revoked,
            List<PartitionRef> stopped,
            Map<PartitionRef, GrantedPosition> started) {}

    /** Partitions of which the application was informed, with their grants. */
    private final Map<PartitionRef, GrantedPosition> assigned = new LinkedHashMap<>();

    /** Partitions that are revoked. Their returned records can still be committed. */
    private final Map<PartitionRef, GrantedPosition> revoked = new LinkedHashMap<>();

    /** Partitions that the reader fetches, with the grants for which it does. */
    private final Map<PartitionRef, GrantedPosition> read = new LinkedHashMap<>();

    private final Set<PartitionRef> paused = new HashSet<>();

    /** Reasons why assigned partitions could not be read at the last attempt. */
    private final Map<PartitionRef, TaffrailException> unknown = new LinkedHashMap<>();

    /** Assigned partitions for which the listener has not returned yet. */
    private final Set<PartitionRef> unannounced = new LinkedHashSet<>();

    /** Takes on the coordinator's present assignment. */
    Change follow(MemberPositions.Assignment now) {
        Set<PartitionRef> lost = lose(now.lost());
        Map<PartitionRef, GrantedPosition> owned = new LinkedHashMap<>();
        now.owned().forEach(each -> owned.put(ref(each), each));
        Set<PartitionRef> newlyRevoked = revokeAllBut(owned);
        Set<PartitionRef> newlyAssigned = addMissing(owned, assigned).keySet();
        paused.retainAll(assigned.keySet());
        paused.removeAll(newlyAssigned);
        unannounced.retainAll(assigned.keySet());
        unannounced.addAll(newlyAssigned);
        unknown.keySet().retainAll(assigned.keySet());
        Map<PartitionRef, GrantedPosition> wanted = now.mayProcess() ? owned : Map.of();
        List<PartitionRef> stopped = stopAllBut(wanted);
        return new Change(lost, newlyRevoked, stopped, addMissing(wanted, read));
    }

    /** Returns the partitions to report as lost. */
    Set<PartitionRef> lose(List<GrantedPosition> grants) {
        Set<PartitionRef> lost = new LinkedHashSet<>();
        for (GrantedPosition each : grants) {
            PartitionRef partition = ref(each);
            if (isSame(assigned.get(partition), each)) {
                assigned.remove(partition);
                lost.add(partition);
            } else if (isSame(revoked.get(partition), each)) {
                revoked.remove(partition);
                lost.add(partition);
            }
        }
        return lost;
    }

    private Set<PartitionRef> revokeAllBut(Map<PartitionRef, GrantedPosition> owned) {
        Set<PartitionRef> newlyRevoked = new LinkedHashSet<>();
        for (GrantedPosition each : List.copyOf(assigned.values())) {
            PartitionRef partition = ref(each);
            if (!isSame(owned.get(partition), each)) {
                assigned.remove(partition);
                revoked.put(partition, each);
                newlyRevoked.add(partition);
            }
        }
        return newlyRevoked;
    }

    private List<PartitionRef> stopAllBut(Map<PartitionRef, GrantedPosition> wanted) {
        List<PartitionRef> stopped = new ArrayList<>();
        for (GrantedPosition each : List.copyOf(read.values())) {
            if (!isSame(wanted.get(ref(each)), each)) {
                read.remove(ref(each));
                stopped.add(ref(each));
            }
        }
        return stopped;
    }

    /** Adds the partitions that {@code target} lacks, and returns them. */
    private static Map<PartitionRef, GrantedPosition> addMissing(
            Map<PartitionRef, GrantedPosition> wanted, Map<PartitionRef, GrantedPosition> target) {
        Map<PartitionRef, GrantedPosition> added = new LinkedHashMap<>();
        wanted.forEach((partition, position) -> {
            if (target.putIfAbsent(partition, position) == null) {
                added.put(partition, position);
            }
        });
        return added;
    }

    Map<PartitionRef, GrantedPosition> assigned() {
        return Collections.unmodifiableMap(assigned);
    }

    GrantedPosition requireAssigned(PartitionRef partition) {
        GrantedPosition grant = assigned.get(partition);
        if (grant == null) {
            throw new IllegalStateException(partition + " is not assigned to this consumer");
        }
        return grant;
    }

    /** Returns the newest grant under which the application received records of a partition. */
    Optional<GrantedPosition> newestGrant(PartitionRef partition) {
        return Optional.ofNullable(assigned.getOrDefault(partition, revoked.get(partition)));
    }

    Set<PartitionRef> unannounced() {
        return Collections.unmodifiableSet(unannounced);
    }

    /** Notes that the listener has returned for all assigned partitions. */
    void announced() {
        unannounced.clear();
    }

    Set<PartitionRef> paused() {
        return Collections.unmodifiableSet(paused);
    }

    void pause(Collection<PartitionRef> partitions) {
        partitions.forEach(this::requireAssigned);
        paused.addAll(partitions);
    }

    void resume(Collection<PartitionRef> partitions) {
        partitions.forEach(this::requireAssigned);
        paused.removeAll(partitions);
    }

    void markUnknown(PartitionRef partition, TaffrailException why) {
        unknown.put(partition, why);
    }

    /** Returns why a partition cannot be read. Forgets the reasons of those that work again. */
    Optional<TaffrailException> firstUnknown(Predicate<PartitionRef> worksAgain) {
        unknown.keySet().removeIf(worksAgain);
        return unknown.values().stream().findFirst();
    }

    Map<PartitionRef, GrantedPosition> read() {
        return Collections.unmodifiableMap(read);
    }

    boolean isRead(PartitionRef partition) {
        return read.containsKey(partition);
    }

    /** Returns whether the partition was read. The next {@link #follow} may start it again. */
    boolean stopReading(PartitionRef partition) {
        return read.remove(partition) != null;
    }

    /** Returns whether the reader has started a partition at or before one of these positions. */
    boolean readsAgain(Collection<GrantedPosition> positions) {
        for (GrantedPosition each : positions) {
            GrantedPosition start = read.get(ref(each));
            if (start != null && start.position().offset() <= each.position().offset()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the records with the reader's grants, without those of stopped partitions. */
    List<ConsumerRecord> withGrants(List<ConsumerRecord> records) {
        List<ConsumerRecord> granted = new ArrayList<>(records.size());
        for (ConsumerRecord record : records) {
            GrantedPosition grant = read.get(record.partitionRef());
            if (grant != null) {
                granted.add(record.withGrant(grant));
            }
        }
        return granted;
    }

    /** Returns the position after the last record of each partition, under the reader's grants. */
    List<GrantedPosition> positionsAfter(List<ConsumerRecord> records) {
        Map<PartitionRef, GrantedPosition> positions = new LinkedHashMap<>();
        for (int n = 0; n < records.size(); n++) {
            ConsumerRecord record = records.get(n);
            boolean isLastOfRun =
                    n + 1 == records.size()
                            || !records.get(n + 1).partitionRef().equals(record.partitionRef());
            GrantedPosition grant = isLastOfRun ? read.get(record.partitionRef()) : null;
            if (grant != null) {
                positions.put(record.partitionRef(), grant.at(after(record)));
            }
        }
        return List.copyOf(positions.values());
    }

    static LogPosition after(ConsumerRecord record) {
        return new LogPosition(record.offset() + 1, OptionalInt.of(record.leaderEpoch()));
    }

    static PartitionRef ref(GrantedPosition position) {
        TopicPartition partition = position.partition();
        return PartitionRef.of(partition.topic(), partition.partition());
    }

    /** Returns whether both have the same partition and grant. {@code one} may be null. */
    static boolean isSame(GrantedPosition one, GrantedPosition other) {
        return one != null
                && one.grant() == other.grant()
                && one.partition().equals(other.partition());
    }
}
