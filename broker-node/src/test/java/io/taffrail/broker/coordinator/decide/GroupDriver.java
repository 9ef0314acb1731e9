// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupHeapSizes;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.StartQuery;
import io.taffrail.broker.groups.decide.OffsetExpiryDecisions;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.group.Assignor;
import io.taffrail.testsupport.TestImages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Coordinator with a log that accepts and commits everything at once. Members do what they are
 * asked to, except releasing partitions. After each decision, a replay of the log must give the
 * live table.
 */
public final class GroupDriver {
    public static final String GROUP = "billing";
    public static final int REJOIN_MS = 500;
    public static final int RELEASE_MS = 60_000;
    public static final GroupTimeouts TIMEOUTS = GroupTimeouts.DEFAULT;

    private static final long STEP_MS = 100;

    /** Stream of a member, with everything that the member has received. */
    public static final class Connection {
        public final long stream;
        public final Map<PartitionId, GroupPartitionPosition> owned = new TreeMap<>();
        public final Set<PartitionId> revoked = new TreeSet<>();
        public Optional<String> joined = Optional.empty();
        public boolean ended;
        public Optional<LogFailure> endedBecause = Optional.empty();
        public boolean answers = true;

        private Connection(long stream) {
            this.stream = stream;
        }

        public GroupPartitionPosition progress(PartitionId partition, long offset) {
            return new GroupPartitionPosition(
                    "", partition, owned.get(partition).grant(), at(offset), "");
        }

        public List<GroupPartitionPosition> list() {
            return List.copyOf(owned.values());
        }

        private void receive(MemberMessage.Changed changes) {
            joined = joined.or(changes::joined);
            changes.lost().forEach(this::lose);
            changes.revoked().forEach(revocation -> revoked.add(revocation.partition()));
            changes.assigned().forEach(grant -> owned.put(grant.partition(), grant));
        }

        private void lose(GroupPartitionPosition lost) {
            GroupPartitionPosition present = owned.get(lost.partition());
            if (present != null && present.grant() == lost.grant()) {
                owned.remove(lost.partition());
                revoked.remove(lost.partition());
            }
        }
    }

    public final List<GroupRecord> log = new ArrayList<>();
    public final List<StartQuery> openQueries = new ArrayList<>();
    public boolean leadersAnswer = true;
    public long startOffset;

    /** Start of all logs. At first, retention has passed every position. */
    public OptionalLong logStart = OptionalLong.of(Long.MAX_VALUE);

    public CoordinatorMemoryBudget room =
            new CoordinatorMemoryBudget(new GroupLimits(Long.MAX_VALUE), 0, 0, 0);
    public long wallMs = 1_000_000_000_000L;
    public CoordinatorState state;
    public CoordinatorResult last;
    public long nowMs;
    private MetadataImage image = MetadataImage.EMPTY;
    private final Map<Long, Connection> connections = new HashMap<>();
    private int epoch = 1;
    private long streams;

    public GroupDriver() {
        state = CoordinatorState.begin(GroupTable.EMPTY, epoch, image, moment(), TIMEOUTS);
    }

    public static LogPosition at(long offset) {
        return new LogPosition(offset, OptionalInt.empty());
    }

    public static LogPosition at(long offset, int leaderEpoch) {
        return new LogPosition(offset, OptionalInt.of(leaderEpoch));
    }

    private DecisionTime moment() {
        return new DecisionTime(nowMs, wallMs + nowMs, OptionalLong.of(wallMs + nowMs));
    }

    // Topics

    /** Creates a topic, or adds partitions to it. Returns its id. */
    public TopicId topic(String name, int partitions) {
        TopicId id =
                image.topic(name).map(topic -> topic.topic().topicId()).orElseGet(TopicId::random);
        for (MetadataChange change : TestImages.topic(name, id, partitions, 1)) {
            image = image.apply(change);
        }
        decide(new CoordinatorEvent.MetadataChanged(image, true));
        return id;
    }

    public void configure(TopicId id, String setting, String value) {
        change(
                new MetadataChange.TopicChanged(
                        image.topic(id)
                                .orElseThrow()
                                .topic()
                                .withConfigs(new TreeMap<>(Map.of(setting, value)))));
    }

    public void finalizeLevel() {
        change(new MetadataChange.FeatureLevelChanged(FeatureLevel.MAX));
    }

    public void change(MetadataChange change) {
        image = image.apply(change);
        decide(new CoordinatorEvent.MetadataChanged(image, false));
    }

    public void deleteTopic(TopicId id) {
        image = image.apply(new MetadataChange.TopicDeleted(id));
        decide(new CoordinatorEvent.MetadataChanged(image, true));
    }

    // Members

    public Connection join(String memberId, String... topics) {
        return join(memberId, terms(GroupStart.EARLIEST, topics), List.of());
    }

    public Connection join(
            String memberId, MemberJoinOptions terms, List<GroupPartitionPosition> owned) {
        Connection connection = new Connection(++streams);
        connections.put(connection.stream, connection);
        owned.forEach(partition -> connection.owned.put(partition.partition(), partition));
        decide(new CoordinatorEvent.Opened(connection.stream, GROUP, memberId, terms, owned));
        return connection;
    }

    public static MemberJoinOptions terms(GroupStart start, String... topics) {
        return terms(Optional.empty(), start, topics);
    }

    public static MemberJoinOptions terms(
            Optional<String> principal, GroupStart start, String... topics) {
        return new MemberJoinOptions(
                new TreeSet<>(Set.of(topics)),
                REJOIN_MS,
                RELEASE_MS,
                start,
                Assignor.UNIFORM,
                "test",
                "127.0.0.1:1234",
                principal);
    }

    /** Releases the partitions that a member was asked to release, all at one position. */
    public void releaseRevoked(Connection member, long offset) {
        List<GroupPartitionPosition> released = new ArrayList<>();
        for (PartitionId partition : member.revoked) {
            released.add(member.progress(partition, offset));
            member.owned.remove(partition);
        }
        member.revoked.clear();
        decide(new CoordinatorEvent.Heard(member.stream, released, false));
    }

    public void leave(Connection member) {
        decide(new CoordinatorEvent.Heard(member.stream, List.of(), true));
    }

    /** Ends a connection, as that of a killed process does. */
    public void disconnect(Connection member) {
        member.answers = false;
        decide(new CoordinatorEvent.Ended(member.stream, false));
    }

    /** Ends a stream whose forwarding broker was lost. */
    public void loseBroker(Connection member) {
        member.answers = false;
        decide(new CoordinatorEvent.Ended(member.stream, true));
    }

    // Clients

    public Optional<LogFailure> commit(GroupPartitionPosition progress) {
        return commit(progress, Optional.empty());
    }

    public Optional<LogFailure> commit(
            GroupPartitionPosition progress, Optional<String> principal) {
        decide(new CoordinatorEvent.Commit(GROUP, List.of(progress), principal));
        return ((CoordinatorReply.Committed) last.replies().get(0)).results().get(0);
    }

    public CoordinatorReply ask(CoordinatorEvent event) {
        decide(event);
        return last.replies().get(0);
    }

    public LogPosition position(PartitionId partition) {
        return state.table().claim(GROUP, partition).orElseThrow().position();
    }

    // The coordinator

    /** Passes time. Connected members answer heartbeats. */
    public void pass(long ms) {
        for (long endMs = nowMs + ms; nowMs < endMs; ) {
            nowMs += Math.min(STEP_MS, endMs - nowMs);
            long cleanUpMs = state.cleanUpMs();
            decide(new CoordinatorEvent.Tick());
            for (long stream : last.heartbeats()) {
                if (connections.get(stream).answers) {
                    decide(new CoordinatorEvent.Heard(stream, List.of(), false));
                }
            }
            if (state.cleanUpMs() != cleanUpMs) {
                reportLogStarts();
            }
        }
    }

    private void reportLogStarts() {
        Map<PartitionId, Long> starts = new TreeMap<>();
        logStart.ifPresent(offset ->
                OffsetExpiryDecisions.overdue(state, moment(), TIMEOUTS, room)
                        .forEach(partition -> starts.put(partition, offset)));
        if (!starts.isEmpty()) {
            decide(new CoordinatorEvent.LogStarts(starts));
        }
    }

    /** Replaces the coordinator. All streams end. */
    public void failOver() {
        failOver(1);
    }

    public void failOver(int epochs) {
        epoch += epochs;
        beginAgain();
    }

    /** Starts the coordinator again in its leader epoch. All streams end. */
    public void beginAgain() {
        connections.clear();
        openQueries.clear();
        state = CoordinatorState.begin(replay(), epoch, image, moment(), TIMEOUTS);
    }

    public void decide(CoordinatorEvent... events) {
        last = CoordinatorDecisions.decide(state, List.of(events), moment(), TIMEOUTS, room);
        state = last.next();
        log.addAll(last.records());
        assertThat(new HashSet<>(last.records().stream().map(GroupRecord::key).toList()))
                .hasSameSizeAs(last.records());
        assertThat(replay()).isEqualTo(state.table());
        assertThat(state.memberBytes())
                .isEqualTo(
                        state.rosters().values().stream()
                                        .flatMap(roster -> roster.all().stream())
                                        .mapToLong(
                                                member -> GroupHeapSizes.ofMember(member.terms()))
                                        .sum()
                                + state.renewals().values().stream()
                                        .mapToLong(
                                                renewal -> GroupHeapSizes.ofLease(renewal.report()))
                                        .sum());
        assertThat(state.renewals().keySet())
                .containsExactlyInAnyOrderElementsOf(
                        state.table().groupIds().stream()
                                .filter(id ->
                                        state.group(id).flatMap(GroupEntry::lease).isPresent())
                                .toList());
        CoordinatorResult decision = last;
        decision.messages().forEach(this::deliver);
        openQueries.addAll(decision.queries());
        if (leadersAnswer && !openQueries.isEmpty()) {
            answer();
            last = decision;
        }
    }

    /** Answers all questions to leaders. */
    public void answer() {
        List<StartQuery> queries = List.copyOf(openQueries);
        openQueries.clear();
        for (StartQuery query : queries) {
            Map<Integer, Optional<LogPosition>> found = new HashMap<>();
            query.partitions()
                    .forEach(partition -> found.put(partition, Optional.of(at(startOffset))));
            decide(new CoordinatorEvent.StartsFound(query, found));
        }
    }

    /** Reports that no leader has answered. */
    public void leadersAreSilent() {
        List<StartQuery> queries = List.copyOf(openQueries);
        openQueries.clear();
        queries.forEach(query -> decide(new CoordinatorEvent.StartsFound(query, Map.of())));
    }

    private void deliver(MemberMessage message) {
        Connection connection = connections.get(message.stream());
        if (message instanceof MemberMessage.Changed changes) {
            connection.receive(changes);
        } else {
            connection.ended = true;
            connection.endedBecause = ((MemberMessage.End) message).why();
        }
    }

    private GroupTable replay() {
        GroupTable table = GroupTable.EMPTY;
        for (GroupRecord record : log) {
            table = table.apply(record);
        }
        return table;
    }
}
