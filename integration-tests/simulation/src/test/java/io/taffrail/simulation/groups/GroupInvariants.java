// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.StoredGroups;
import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.decide.GroupChecks;
import io.taffrail.broker.coordinator.decide.GroupChecks.Batch;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.BrokenInvariantException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;

/**
 * Checks of invariants 1 to 5 and 7 of docs/internals/groups.md in a cluster. They compare the
 * committed log of the group, as replicas store it, with the decisions of coordinators and the
 * actions of members. Only the first violation is reported.
 */
public final class GroupInvariants {
    private record Written(long offset, List<GroupRecord> records) {}

    private record Decided(Batch batch, GroupTable table) {}

    /**
     * Check of a member's action. It waits until the log is read as far as it was committed then.
     */
    private record Action(long committedEnd, Runnable check) {}

    private record Processor(SimMember member, long grant, long sinceMs) {}

    private final SimCluster cluster;
    private final GroupChecks checks = new GroupChecks(this::exists);
    private final Map<Written, Decided> decisions = new HashMap<>();
    private final List<Batch> log = new ArrayList<>();
    private final Queue<Action> actions = new ArrayDeque<>();
    private final Map<PartitionId, Processor> newest = new HashMap<>();
    private final Set<Long> reportedLost = new HashSet<>(); // grants
    private Optional<GroupProgress> progress = Optional.empty();
    private long readEnd;
    private boolean violated;

    GroupInvariants(SimCluster cluster) {
        this.cluster = cluster;
    }

    private boolean exists(PartitionId id) {
        return cluster.image().partition(id.topicId(), id.partition()).isPresent();
    }

    /** Returns the group's partition of {@code __groups}, once that topic exists. */
    Optional<PartitionEntry> partition() {
        return cluster.image()
                .topic(TopicEntry.GROUPS)
                .flatMap(topic -> topic.partition(SimOptions.GROUP_PARTITION));
    }

    /** Returns the committed state of the group's partitions. */
    Map<PartitionId, GroupPartitionEntry> claims() {
        return checks.table().claims(SimGroup.NAME);
    }

    /** Returns the committed batches. */
    public List<Batch> log() {
        return log;
    }

    /** Adds the time limits of invariants 5 and 7, for faults that stop no process. */
    public void requireProgress() {
        progress = Optional.of(new GroupProgress());
    }

    private long nowMs() {
        return SimGroup.of(cluster).nowMs();
    }

    // Coordinators

    /** Returns the same rules, and notes their decisions. */
    CoordinatorRules observed(CoordinatorRules rules, SimBroker broker) {
        return new CoordinatorRules() {
            @Override
            public CoordinatorState begin(
                    GroupTable table,
                    int leaderEpoch,
                    MetadataImage metadata,
                    DecisionTime now,
                    GroupTimeouts timeouts) {
                return rules.begin(table, leaderEpoch, metadata, now, timeouts);
            }

            @Override
            public CoordinatorResult decide(
                    CoordinatorState state,
                    List<CoordinatorEvent> events,
                    DecisionTime now,
                    GroupTimeouts timeouts,
                    CoordinatorMemoryBudget room) {
                CoordinatorResult decision = rules.decide(state, events, now, timeouts, room);
                decided(broker, events, decision);
                return decision;
            }
        };
    }

    private void decided(
            SimBroker broker, List<CoordinatorEvent> events, CoordinatorResult decision) {
        for (MemberMessage message : decision.messages()) {
            if (message instanceof MemberMessage.Changed changed && changed.joined().isEmpty()) {
                changed.lost().forEach(lost -> reportedLost.add(lost.grant()));
            }
        }
        if (!decision.records().isEmpty()) {
            Decided decided = new Decided(Batch.of(events, decision), decision.next().table());
            partition()
                    .flatMap(broker::log)
                    .map(own -> new Written(own.logEndOffset(), decision.records()))
                    .ifPresent(written -> decisions.put(written, decided));
        }
    }

    // Members

    void assigned(GrantedPosition position) {
        later(() -> checks.assigned(progress(position)));
    }

    /** Called when a member has processed the record at an offset, or knows that it is deleted. */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    void processed(SimMember member, GrantedPosition under, long offset) {
        PartitionId partition = progress(under).partition();
        later(() -> checks.processed(partition, under.grant(), offset));
        Processor before = newest.get(partition);
        if (before == null || before.grant() < under.grant()) {
            newest.put(partition, new Processor(member, under.grant(), nowMs()));
        } else if (before.member() != member) {
            boolean allowed =
                    before.grant() > under.grant()
                            && (progress.isEmpty()
                                    || nowMs() - before.sinceMs() <= SimGroup.SESSION_MS)
                            && (member.mayBeReplaced() || reportedLost.contains(under.grant()));
            later(() -> check(allowed, "%s processes %s after %s", member, under, before));
        }
    }

    void acknowledged(GrantedPosition position) {
        GroupPartitionPosition progress = progress(position);
        later(() -> {
            GroupPartitionEntry claim = claims().get(progress.partition());
            if (claim == null || claim.grant() == progress.grant()) { // else it may have been reset
                checks.acknowledged(SimGroup.NAME, progress);
            }
        });
    }

    private static GroupPartitionPosition progress(GrantedPosition position) {
        TopicPartition partition = position.partition();
        return new GroupPartitionPosition(
                partition.topic(),
                new PartitionId(partition.topicId(), partition.partition()),
                position.grant(),
                position.position(),
                "");
    }

    private void later(Runnable check) {
        PartitionEntry entry = partition().orElseThrow();
        actions.add(
                new Action(
                        cluster.invariants().committedEnd(entry.topicId(), entry.partition()),
                        check));
    }

    // The log

    /** Checks the batches that were committed since the last call, and the actions between them. */
    void checkStep() {
        if (violated) {
            return;
        }
        try {
            do {
                while (!actions.isEmpty() && actions.peek().committedEnd() <= readEnd) {
                    actions.remove().check().run();
                }
            } while (checkNextBatch());
            progress.ifPresent(this::checkProgress);
        } catch (BrokenInvariantException e) {
            violated = true;
            cluster.world().failed("invariant of groups", e);
        }
    }

    private void checkProgress(GroupProgress required) {
        for (var claim : claims().entrySet()) {
            PartitionId id = claim.getKey();
            long end = cluster.invariants().committedEnd(id.topicId(), id.partition());
            required.checkStep(id, claim.getValue(), end, nowMs());
        }
    }

    private boolean checkNextBatch() {
        Optional<List<GroupRecord>> records = partition().flatMap(this::nextBatch);
        if (records.isEmpty()) {
            return false;
        }
        Decided decided = decisions.remove(new Written(readEnd, records.get()));
        check(decided != null, "no coordinator decided the stored records %s", records.get());
        readEnd += records.get().size();
        log.add(decided.batch());
        checks.committed(decided.batch());
        check(
                checks.table().equals(decided.table()),
                "G5: replay up to offset %d differs from the coordinator's state",
                readEnd);
        return true;
    }

    private Optional<List<GroupRecord>> nextBatch(PartitionEntry entry) {
        return cluster.brokers().stream()
                .flatMap(broker -> broker.log(entry).stream())
                .filter(replica -> replica.highWatermark() > readEnd)
                .flatMap(replica -> StoredGroups.batchAt(replica, readEnd).stream())
                .findFirst();
    }
}
