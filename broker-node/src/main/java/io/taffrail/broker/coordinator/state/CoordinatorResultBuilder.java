// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.state.CoordinatorState.StreamOwner;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.pcollections.PMap;

/**
 * Builds a {@link CoordinatorResult} while the coordinator decides about a list of events. It holds
 * the state with all changes so far, so each event sees the effects of the earlier ones. It also
 * collects the records to append, the messages to send and the questions for leaders.
 */
public final class CoordinatorResultBuilder {
    private final DecisionTime now;
    private final GroupTimeouts timeouts;
    private final CoordinatorMemoryBudget room;

    /**
     * The last record of each key, in the order of the last changes.
     *
     * <p>Invariant: applied to the table from before the decision, they give the content of {@link
     * #table}. Only {@link #write} changes either. A grant that the same decision replaces thus has
     * no record of its own. It may still be sent, because the record that ends it is committed by
     * then (G6).
     */
    private final Map<Object, GroupRecord> records = new LinkedHashMap<>();

    private final List<MemberMessage> messages = new ArrayList<>();
    private final List<Long> heartbeats = new ArrayList<>();
    private final List<StartQuery> queries = new ArrayList<>();
    private final Set<String> touched = new LinkedHashSet<>();
    private final Set<String> withChangedTopics = new LinkedHashSet<>();
    private GroupTable table;
    private PMap<String, GroupRoster> rosters;
    private PMap<String, GroupLeaseRenewal> renewals;
    private PMap<Long, StreamOwner> seats;
    private MetadataImage metadata;
    private long memberBytes;
    private long soughtBytes; // room for the positions that this decision asks leaders for
    private long lastGrant;
    private long cleanUpMs;

    public CoordinatorResultBuilder(
            CoordinatorState state,
            DecisionTime now,
            GroupTimeouts timeouts,
            CoordinatorMemoryBudget room) {
        this.now = now;
        this.timeouts = timeouts;
        this.room = room;
        table = state.table();
        rosters = state.rosters();
        renewals = state.renewals();
        memberBytes = state.memberBytes();
        seats = state.seats();
        metadata = state.metadata();
        lastGrant = state.lastGrant();
        cleanUpMs = state.cleanUpMs();
    }

    public CoordinatorResult decided(List<CoordinatorReply> replies) {
        return new CoordinatorResult(
                new CoordinatorState(
                        table,
                        rosters,
                        renewals,
                        memberBytes,
                        seats,
                        metadata,
                        lastGrant,
                        cleanUpMs),
                List.copyOf(records.values()),
                messages,
                replies,
                heartbeats,
                queries);
    }

    public DecisionTime now() {
        return now;
    }

    public GroupTimeouts timeouts() {
        return timeouts;
    }

    public GroupLimits limits() {
        return room.limits();
    }

    public long storedBytesOfBroker() {
        return room.otherStoredBytes() + table.bytes() + soughtBytes;
    }

    public long writerBytesOfBroker() {
        return room.otherWriterBytes() + table.writers().bytes();
    }

    long memberBytesOfBroker() {
        return room.otherMemberBytes() + memberBytes;
    }

    // Stored state

    public GroupTable table() {
        return table;
    }

    public int leaderEpoch() {
        return (int) (lastGrant >>> 32);
    }

    /** Returns a number for a grant or lease that was never used before (G1). */
    public long nextGrant() {
        check((int) lastGrant != -1, "this leader epoch has no grant left after %d", lastGrant);
        return ++lastGrant;
    }

    /** Creates a group, unless it exists. Deletes what is left of an earlier one of this name. */
    public void create(String groupId, OptionalLong idleSinceMs) {
        if (table.group(groupId).isEmpty()) {
            deletePartitions(groupId);
            put(groupId, GroupEntry.created(idleSinceMs));
        }
    }

    public void put(String groupId, GroupEntry entry) {
        if (!table.group(groupId).equals(Optional.of(entry))) {
            write(new GroupRecord.OfGroup(groupId, Optional.of(entry)));
        }
    }

    /** Stores a claim. Writes nothing if it is unchanged, which keeps the log small (G15). */
    public void put(String groupId, PartitionId partition, GroupPartitionEntry wanted) {
        Optional<GroupPartitionEntry> before = table.claim(groupId, partition);
        boolean stays =
                before.isPresent()
                        && before.get().position().offset() == wanted.position().offset();
        GroupPartitionEntry claim = stays ? wanted : TombstoneHoldDecisions.held(this, wanted);
        if (before.isEmpty()) {
            topicsChanged(groupId);
        }
        if (!before.equals(Optional.of(claim))) {
            write(new GroupRecord.OfPartition(groupId, partition, Optional.of(claim)));
        }
    }

    public void delete(String groupId, PartitionId partition) {
        write(new GroupRecord.OfPartition(groupId, partition, Optional.empty()));
    }

    /** Deletes a group. Its own record is deleted last, so that this can be repeated. */
    public void delete(String groupId) {
        deletePartitions(groupId);
        write(new GroupRecord.OfGroup(groupId, Optional.empty()));
        forget(groupId);
    }

    private void deletePartitions(String groupId) {
        List.copyOf(table.recorded(groupId)).forEach(partition -> delete(groupId, partition));
    }

    public void put(long writerId, WriterEntry writer) {
        if (!table.writers().find(writerId).equals(Optional.of(writer))) {
            write(new GroupRecord.OfWriter(writerId, Optional.of(writer)));
        }
    }

    /** Deletes a writer. Writes a record even if there is none. */
    public void forgetWriter(long writerId) {
        write(new GroupRecord.OfWriter(writerId, Optional.empty()));
    }

    /** Writes a record, even if it changes nothing. */
    public void write(GroupRecord record) {
        table = table.apply(record);
        records.remove(record.key()); // so that the order is that of the last changes
        records.put(record.key(), record);
    }

    /** Notes that the group may read, or wait for, topics whose names it has not stored. */
    public void topicsChanged(String groupId) {
        withChangedTopics.add(groupId);
    }

    public Set<String> withChangedTopics() {
        return withChangedTopics;
    }

    // State in memory

    public Set<String> groupsWithMembers() {
        return rosters.keySet();
    }

    public GroupRoster roster(String groupId) {
        return rosters.getOrDefault(groupId, GroupRoster.EMPTY);
    }

    public void put(String groupId, GroupRoster roster) {
        memberBytes += roster.bytes() - roster(groupId).bytes();
        rosters = rosters.plus(groupId, roster);
        touched.add(groupId);
    }

    /** Marks the group for a new assignment, if it has members. */
    public void share(String groupId, GroupRoster.RebalanceNeed when) {
        if (!roster(groupId).members().isEmpty()) {
            put(groupId, roster(groupId).toShare(when));
        }
    }

    /** Drops the roster of a group from memory. */
    public void forget(String groupId) {
        memberBytes -= roster(groupId).bytes();
        rosters = rosters.minus(groupId);
    }

    /** Returns the groups whose rosters were changed by this decision. */
    public Set<String> touched() {
        return touched;
    }

    /** Returns the last renewal of each lease. Later changes do not affect the result. */
    public Map<String, GroupLeaseRenewal> renewals() {
        return renewals;
    }

    public Optional<LeaseReport> report(String groupId) {
        return Optional.ofNullable(renewals.get(groupId)).map(GroupLeaseRenewal::report);
    }

    long leaseBytes(String groupId) {
        return renewals.containsKey(groupId) ? renewals.get(groupId).bytes() : 0;
    }

    public void put(String groupId, GroupLeaseRenewal renewal) {
        memberBytes += renewal.bytes() - leaseBytes(groupId);
        renewals = renewals.plus(groupId, renewal);
    }

    public void forgetRenewal(String groupId) {
        memberBytes -= leaseBytes(groupId);
        renewals = renewals.minus(groupId);
    }

    /** Returns the member that uses a stream, or empty if the stream was replaced or has ended. */
    public Optional<StreamOwner> seat(long stream) {
        return Optional.ofNullable(seats.get(stream));
    }

    public void seat(long stream, StreamOwner seat) {
        seats = seats.plus(stream, seat);
    }

    public void leave(long stream) {
        seats = seats.minus(stream);
    }

    public MetadataImage metadata() {
        return metadata;
    }

    /** Returns whether this broker knows a partition. */
    public boolean exists(PartitionId partition) {
        return metadata.partition(partition.topicId(), partition.partition()).isPresent();
    }

    /**
     * Returns the name of a partition's topic, or an empty text if this broker does not know it.
     */
    public String topicName(PartitionId partition) {
        return metadata.topic(partition.topicId()).map(topic -> topic.topic().name()).orElse("");
    }

    public void metadata(MetadataImage newer) {
        metadata = newer;
    }

    /** Returns whether the periodic clean-up is due, and if so schedules the next one. */
    public boolean takeCleanUp() {
        if (now.ms() < cleanUpMs) {
            return false;
        }
        cleanUpMs = now.ms() + timeouts.cleanUpMs();
        return true;
    }

    // Actions

    public void send(MemberMessage message) {
        messages.add(message);
    }

    /** Ends a stream, which no longer counts from now on. */
    public void end(long stream, Optional<LogFailure> why) {
        leave(stream);
        send(new MemberMessage.End(stream, why));
    }

    public void heartbeat(long stream) {
        heartbeats.add(stream);
    }

    public void ask(StartQuery query) {
        queries.add(query);
        soughtBytes += query.bytes();
    }

    /** Returns the form in which members receive a partition. */
    public GroupPartitionPosition progress(PartitionId partition, GroupPartitionEntry claim) {
        return new GroupPartitionPosition(
                topicName(partition), partition, claim.grant(), claim.position(), claim.metadata());
    }
}
