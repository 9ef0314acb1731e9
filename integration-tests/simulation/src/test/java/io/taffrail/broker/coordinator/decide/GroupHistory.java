// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.decide.GroupChecks.Batch;
import io.taffrail.broker.coordinator.decide.GroupProcess.Hold;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorMemoryBudget;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupMemberSession;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.broker.coordinator.state.GroupStart.Kind;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.coordinator.state.MemberJoinOptions;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.StartQuery;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.group.Assignor;
import io.taffrail.testsupport.TestImages;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Random history of a group on the real coordinator: processes that join, work, stall and die,
 * coordinators that fail and lose uncommitted records, topics that grow and are created again. The
 * invariants of docs/internals/groups.md are checked after every step.
 */
final class GroupHistory {
    private static final String GROUP = "billing";
    private static final GroupTimeouts TIMEOUTS =
            new GroupTimeouts(3_000, 200, 500, Long.MAX_VALUE);
    private static final CoordinatorMemoryBudget ROOM =
            new CoordinatorMemoryBudget(new GroupLimits(Long.MAX_VALUE), 0, 0, 0);
    private static final int STEP_MS = 100;
    private static final int STEPS_WITH_FAULTS = 500;
    private static final int STEPS_TO_SETTLE = 150;

    /** A coordinator that was replaced serves its members for this long at most. */
    private static final int REPLACED_MS = 900;

    private record Outgoing(int needs, MemberMessage message) {}

    private record Acknowledgement(int needs, GroupPartitionPosition progress) {}

    private record Query(long answerMs, StartQuery query) {}

    private final Random random;
    private final GroupBug bug;
    private final BuggyCoordinator buggy;
    private final GroupStart start;

    /** Whether members differ in their topics and assignors. */
    private final boolean mixed;

    private final GroupChecks checks = new GroupChecks(this::exists);
    private final List<MetadataImage> images =
            new ArrayList<>(
                    List.of(
                            MetadataImage.EMPTY.apply(
                                    new MetadataChange.FeatureLevelChanged(FeatureLevel.MAX))));
    private final Map<PartitionId, List<Long>> topicLogs = new TreeMap<>();
    private final List<GroupProcess> processes = new ArrayList<>();
    private final Map<Long, GroupStream> streams = new LinkedHashMap<>();
    private final List<GroupPartitionPosition> commits = new ArrayList<>();
    private final Set<Long> lostGrants = new HashSet<>();
    private boolean faults = true;
    private boolean producing = true;
    private long nowMs;
    private long lastId;

    // The coordinator and its log
    private final List<Batch> log = new ArrayList<>();
    private final List<CoordinatorEvent> inbox = new ArrayList<>();
    private final List<Outgoing> outbox = new ArrayList<>();
    private final List<Acknowledgement> acknowledgements = new ArrayList<>();
    private final List<Query> queries = new ArrayList<>();
    private Optional<CoordinatorState> coordinator = Optional.empty();
    private int committed;
    private int epoch = 1;
    private long beginsMs;
    private int imageOfCoordinator;

    private GroupHistory(long seed, GroupBug bug) {
        random = new Random(seed);
        this.bug = bug;
        buggy = new BuggyCoordinator(bug);
        mixed = chance(25);
        start = chance(50) ? GroupStart.EARLIEST : new GroupStart(Kind.BEFORE_LATEST, 0);
    }

    /**
     * Runs a history.
     *
     * @throws io.taffrail.model.BrokenInvariantException if an invariant does not hold
     */
    static void run(long seed, GroupBug bug) {
        GroupHistory history = new GroupHistory(seed, bug);
        history.createTopic("orders", 1 + history.random.nextInt(4));
        for (int i = 0; i < 3; i++) {
            history.startProcess(history.chance(50) ? "name-" + i : "");
        }
        for (int step = 0; step < STEPS_WITH_FAULTS; step++) {
            history.step();
            history.fault();
        }
        history.settle();
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private <T> T any(Collection<T> of) {
        return of.stream().skip(random.nextInt(of.size())).findFirst().orElseThrow();
    }

    private void step() {
        nowMs += STEP_MS;
        produce();
        connect();
        work();
        transmit();
        coordinate();
        commitLog();
        checkOwners();
        if (nowMs % (50 * STEP_MS) == 0) {
            coordinator.ifPresent(
                    state -> check(replay(log.size()).equals(state.table()), "replay differs"));
        }
    }

    // Topics

    private MetadataImage image() {
        return images.get(images.size() - 1);
    }

    private boolean exists(PartitionId partition) {
        return image().partition(partition.topicId(), partition.partition()).isPresent();
    }

    private void createTopic(String name, int partitions) {
        TopicId id =
                image().topic(name)
                        .map(topic -> topic.topic().topicId())
                        .orElseGet(() -> new TopicId(++lastId, 0));
        MetadataImage next = image();
        for (MetadataChange change : TestImages.topic(name, id, partitions, 1)) {
            next = next.apply(change);
        }
        images.add(next);
        for (int partition = 0; partition < partitions; partition++) {
            topicLogs.computeIfAbsent(new PartitionId(id, partition), none -> new ArrayList<>());
        }
    }

    private void changeTopics() {
        String name = chance(60) ? "orders" : "bills";
        var topic = image().topic(name);
        if (topic.isPresent() && chance(40)) {
            images.add(
                    image().apply(new MetadataChange.TopicDeleted(topic.get().topic().topicId())));
        } else {
            createTopic(name, topic.map(present -> present.partitions().size()).orElse(0) + 1);
        }
    }

    private void produce() {
        for (List<Long> topicLog : topicLogs.values()) {
            if (producing && chance(30)) {
                topicLog.add(nowMs);
            }
        }
    }

    /** Returns the answer of a partition's leader, or empty if there is none. */
    private Optional<LogPosition> find(PartitionId partition, GroupStart place) {
        if (!exists(partition) || (faults && chance(20))) {
            return Optional.empty();
        }
        List<Long> topicLog = topicLogs.get(partition);
        return Optional.of(
                GroupProcess.at(
                        switch (place.kind()) {
                            case EARLIEST -> 0;
                            case AT_TIME ->
                                    topicLog.stream().filter(time -> time < place.value()).count();
                            case BEFORE_LATEST -> topicLog.size();
                        }));
    }

    // Processes

    private void startProcess(String name) {
        TreeSet<String> topics = new TreeSet<>(Set.of("orders", "bills"));
        if (mixed && chance(50)) {
            topics.remove(chance(50) ? "orders" : "bills");
        }
        MemberJoinOptions terms =
                new MemberJoinOptions(
                        topics,
                        300,
                        300 + random.nextInt(1_500),
                        start,
                        mixed && chance(50) ? Assignor.RANGE : Assignor.UNIFORM,
                        "",
                        "",
                        Optional.of("cert:" + name));
        processes.add(new GroupProcess(name, terms, nowMs));
    }

    private boolean isRunning(GroupProcess process) {
        return nowMs >= process.stalledUntilMs;
    }

    private boolean hasSession(GroupProcess process) {
        return nowMs - process.heardMs < TIMEOUTS.sessionMs();
    }

    private void connect() {
        for (GroupProcess process : processes) {
            if (!isRunning(process)) {
                continue;
            }
            if (!hasSession(process)) {
                process.stream
                        .filter(stream -> nowMs - stream.openedMs >= TIMEOUTS.sessionMs())
                        .ifPresent(stream -> breakStream(stream, false));
            }
            if (process.stream.isEmpty() && nowMs >= process.reconnectMs) {
                String memberId =
                        process.memberId.orElseGet(() -> GroupMemberSession.GENERATED + ++lastId);
                GroupStream stream = new GroupStream(++lastId, process, nowMs);
                stream.toCoordinator.add(
                        new CoordinatorEvent.Opened(
                                stream.id, GROUP, memberId, process.terms, process.owned()));
                streams.put(stream.id, stream);
                process.stream = Optional.of(stream);
            }
        }
    }

    private void work() {
        for (GroupProcess process : processes) {
            for (Hold hold : List.copyOf(process.holds.values())) {
                if (isRunning(process) && hasSession(process) && chance(50)) {
                    work(process, hold);
                }
            }
        }
        while (!commits.isEmpty() && (!faults || chance(80))) {
            GroupPartitionPosition commit = commits.remove(random.nextInt(commits.size()));
            if (coordinator.isPresent()) {
                inbox.add(new CoordinatorEvent.Commit(GROUP, List.of(commit), Optional.empty()));
            }
        }
    }

    private void work(GroupProcess process, Hold hold) {
        PartitionId partition = hold.assigned.partition();
        if (hold.revoked && process.stream.isPresent()) {
            process.holds.remove(partition);
            GroupStream stream = process.stream.get();
            stream.toCoordinator.add(
                    new CoordinatorEvent.Heard(stream.id, List.of(hold.progress()), false));
            return;
        }
        for (int i = 0; i < (faults ? 1 : 20); i++) {
            if (hold.next < topicLogs.get(partition).size()) {
                checks.processed(partition, hold.assigned.grant(), hold.next++);
                if (chance(50)) {
                    commits.add(hold.progress());
                }
            }
        }
    }

    // Streams

    private void transmit() {
        for (GroupStream stream : List.copyOf(streams.values())) {
            for (int i = 0; i < 3 && chance(70); i++) {
                if (!stream.toCoordinator.isEmpty() && !stream.stale && coordinator.isPresent()) {
                    inbox.add(stream.toCoordinator.remove());
                }
                if (!stream.toProcess.isEmpty() && isOpen(stream) && isRunning(stream.process)) {
                    receive(stream, stream.toProcess.remove());
                }
            }
            if (stream.stale && isOpen(stream) && isRunning(stream.process)) {
                stream.process.heardMs = nowMs; // heartbeats of the old coordinator
            }
            if (nowMs >= stream.endsForProcessMs && isOpen(stream)) {
                disconnected(stream.process, 400);
            }
            if (!isOpen(stream) && (stream.stale || nowMs >= stream.endsForCoordinatorMs)) {
                streams.remove(stream.id);
                if (!stream.stale && coordinator.isPresent()) {
                    inbox.addAll(stream.toCoordinator);
                    inbox.add(new CoordinatorEvent.Ended(stream.id, stream.brokerLost));
                }
            }
        }
    }

    private static boolean isOpen(GroupStream stream) {
        return stream.process.stream.filter(open -> open == stream).isPresent();
    }

    /** Returns whether the coordinator has ended a stream, and its process will hear of that. */
    private static boolean isEnding(GroupStream stream) {
        return stream.toProcess.stream()
                .flatMap(Optional::stream)
                .anyMatch(MemberMessage.End.class::isInstance);
    }

    private void disconnected(GroupProcess process, int backOffMs) {
        process.stream = Optional.empty();
        process.reconnectMs = nowMs + random.nextInt(backOffMs);
    }

    private void receive(GroupStream stream, Optional<MemberMessage> message) {
        GroupProcess process = stream.process;
        process.heardMs = nowMs;
        if (message.isEmpty()) {
            stream.toCoordinator.add(new CoordinatorEvent.Heard(stream.id, List.of(), false));
        } else if (message.get() instanceof MemberMessage.Changed changes) {
            process.mayLose &= stream.stale || changes.joined().isEmpty() || isEnding(stream);
            process.apply(changes).forEach(checks::assigned);
        } else {
            boolean refused =
                    ((MemberMessage.End) message.get())
                            .why()
                            .filter(why -> why.error() == LogError.MEMBER_EXISTS)
                            .isPresent();
            if (refused) {
                process.holds.clear();
            }
            stream.endsForCoordinatorMs = nowMs;
            disconnected(process, refused ? 1_000 : 200);
        }
    }

    /** Breaks a connection. The coordinator notices it after a while. */
    private void breakStream(GroupStream stream, boolean brokerLost) {
        if (chance(50)) {
            stream.toCoordinator.clear();
        }
        stream.brokerLost = brokerLost;
        stream.endsForCoordinatorMs = nowMs + random.nextInt(400);
        stream.process.mayLose = true;
        disconnected(stream.process, 600);
    }

    // The coordinator

    private void coordinate() {
        if (coordinator.isEmpty()) {
            if (nowMs < beginsMs) {
                return;
            }
            beginCoordinator();
        }
        if (imageOfCoordinator < images.size() - 1 && chance(30)) {
            imageOfCoordinator++;
            inbox.add(metadataChanged());
        }
        for (Query query : List.copyOf(queries)) {
            if (nowMs >= query.answerMs()) {
                queries.remove(query);
                inbox.add(answer(query.query()));
            }
        }
        inbox.add(new CoordinatorEvent.Tick());
        List<CoordinatorEvent> events = new ArrayList<>(inbox);
        inbox.clear();
        while (!events.isEmpty()) {
            int count = 1;
            while (count < events.size() && bug == GroupBug.NONE && chance(50)) {
                count++;
            }
            List<CoordinatorEvent> together = events.subList(0, count);
            decide(List.copyOf(together));
            together.clear();
        }
    }

    private CoordinatorEvent metadataChanged() {
        return new CoordinatorEvent.MetadataChanged(
                images.get(imageOfCoordinator),
                imageOfCoordinator == images.size() - 1
                        || bug == GroupBug.OLD_METADATA_DELETES_POSITIONS);
    }

    private void beginCoordinator() {
        while (committed < log.size()) {
            commitNext();
        }
        inbox.add(metadataChanged());
        int unread = bug == GroupBug.SERVES_BEFORE_ALL_IS_READ ? 2 : 0;
        coordinator =
                Optional.of(
                        buggy.begun(
                                CoordinatorState.begin(
                                        replay(Math.max(0, log.size() - unread)),
                                        epoch,
                                        images.get(imageOfCoordinator),
                                        moment(),
                                        bug == GroupBug.NO_WAIT_FOR_MISSING_MEMBERS
                                                ? new GroupTimeouts(0, 200, 500, Long.MAX_VALUE)
                                                : TIMEOUTS)));
    }

    private DecisionTime moment() {
        return new DecisionTime(nowMs, nowMs, OptionalLong.of(nowMs));
    }

    private CoordinatorEvent.StartsFound answer(StartQuery query) {
        Map<Integer, Optional<LogPosition>> found = new HashMap<>();
        for (int partition : query.partitions()) {
            found.put(partition, find(new PartitionId(query.topicId(), partition), query.start()));
        }
        return new CoordinatorEvent.StartsFound(query, found);
    }

    private void decide(List<CoordinatorEvent> events) {
        CoordinatorState state = coordinator.orElseThrow();
        CoordinatorResult decision =
                bug == GroupBug.NONE
                        ? CoordinatorDecisions.decide(state, events, moment(), TIMEOUTS, ROOM)
                        : buggy.decide(state, events.get(0), moment(), TIMEOUTS, ROOM);
        if (faults && !decision.records().isEmpty() && chance(3)) { // the log refuses the records
            events.stream()
                    .filter(event -> !(event instanceof CoordinatorEvent.Commit))
                    .filter(event -> !(event instanceof CoordinatorEvent.Reset))
                    .forEach(inbox::add);
            return;
        }
        coordinator = Optional.of(decision.next());
        if (!decision.records().isEmpty()) {
            log.add(Batch.of(events, decision));
        }
        int needs = bug == GroupBug.SENT_BEFORE_COMMITTED ? 0 : log.size();
        decision.messages().forEach(message -> outbox.add(new Outgoing(needs, message)));
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i) instanceof CoordinatorEvent.Commit commit
                    && events.stream().noneMatch(CoordinatorEvent.Reset.class::isInstance)
                    && GroupChecks.isStored(decision.replies().get(i))) {
                acknowledgements.add(new Acknowledgement(log.size(), commit.positions().get(0)));
            }
        }
        for (long stream : decision.heartbeats()) {
            if (streams.containsKey(stream) && streams.get(stream).joined) {
                streams.get(stream).toProcess.add(Optional.empty());
            }
        }
        for (StartQuery query : decision.queries()) {
            queries.add(new Query(nowMs + random.nextInt(500), query));
        }
    }

    // The log

    private void commitLog() {
        send();
        while (committed < log.size() && chance(60)) {
            commitNext();
        }
    }

    private void commitNext() {
        checks.committed(log.get(committed++));
        send();
    }

    /** Sends everything that waited for the records that are committed now. */
    private void send() {
        for (Acknowledgement acknowledgement : acknowledgements) {
            if (acknowledgement.needs() <= committed) {
                checks.acknowledged(GROUP, acknowledgement.progress());
            }
        }
        acknowledgements.removeIf(acknowledgement -> acknowledgement.needs() <= committed);
        for (Outgoing outgoing : outbox) {
            GroupStream stream = streams.get(outgoing.message().stream());
            if (outgoing.needs() <= committed && stream != null) {
                send(stream, outgoing.message());
            }
        }
        outbox.removeIf(outgoing -> outgoing.needs() <= committed);
    }

    private void send(GroupStream stream, MemberMessage message) {
        stream.toProcess.add(Optional.of(message));
        if (message instanceof MemberMessage.Changed changes) {
            stream.joined = true;
            changes.lost().forEach(lost -> lostGrants.add(lost.grant()));
        } else {
            stream.process.mayLose = true;
        }
    }

    /** Reads the first batches of the log, of which a random part is compacted. */
    private GroupTable replay(int batches) {
        List<GroupRecord> records = new ArrayList<>();
        log.subList(0, batches).forEach(batch -> records.addAll(batch.records()));
        int compacted = random.nextInt(records.size() + 1);
        Map<Object, GroupRecord> last = new LinkedHashMap<>();
        for (GroupRecord record : records.subList(0, compacted)) {
            last.remove(record.key());
            last.put(record.key(), record);
        }
        GroupTable table = GroupTable.EMPTY;
        for (GroupRecord record : last.values()) {
            table = buggy.replay(table, record);
        }
        for (GroupRecord record : records.subList(compacted, records.size())) {
            table = buggy.replay(table, record);
        }
        return table;
    }

    // Faults

    private void fault() {
        if (!chance(20)) {
            return;
        }
        GroupProcess process = any(processes);
        switch (random.nextInt(14)) {
            case 0, 1 -> process.stream.ifPresent(stream -> breakStream(stream, false));
            case 2, 3 -> process.stream.ifPresent(stream -> breakStream(stream, true));
            case 4 -> process.stalledUntilMs = nowMs + 500 + random.nextInt(5_000);
            case 5, 6 -> replace(process, false);
            case 7 -> replace(process, true);
            case 8 -> startAnother(process);
            case 9, 10 -> endCoordinator(chance(80));
            case 11 -> setPosition(true);
            case 12 -> setPosition(false);
            default -> changeTopics();
        }
    }

    /** Ends a process, and starts another one of its name. */
    private void replace(GroupProcess process, boolean leaves) {
        process.stream.ifPresent(stream -> {
            breakStream(stream, false);
            if (leaves) {
                stream.toCoordinator.add(
                        new CoordinatorEvent.Heard(stream.id, process.owned(), true));
            }
        });
        processes.remove(process);
        startProcess(process.name);
    }

    private void startAnother(GroupProcess process) {
        if (processes.size() < 5) {
            startProcess(process.name);
        } else {
            replace(process, true);
            processes.remove(processes.size() - 1);
        }
    }

    /** Ends the coordinator. The next one is another broker, or begins again in the same epoch. */
    private void endCoordinator(boolean failover) {
        coordinator = Optional.empty();
        beginsMs = nowMs + random.nextInt(800);
        if (failover) {
            epoch++;
            imageOfCoordinator = Math.max(0, images.size() - 1 - random.nextInt(3));
            int kept = committed + random.nextInt(log.size() - committed + 1);
            log.subList(kept, log.size()).clear();
        }
        if (bug == GroupBug.START_NOT_STORED) {
            log.replaceAll(BuggyCoordinator::withoutStarts);
        }
        inbox.clear();
        outbox.clear();
        acknowledgements.clear();
        queries.clear();
        for (GroupStream stream : streams.values()) {
            stream.stale = true;
            stream.endsForProcessMs = nowMs + random.nextInt(REPLACED_MS);
        }
    }

    private void setPosition(boolean reset) {
        if (coordinator.isEmpty() || topicLogs.isEmpty()) {
            return;
        }
        PartitionId partition = any(topicLogs.keySet());
        LogPosition position = GroupProcess.at(random.nextInt(topicLogs.get(partition).size() + 1));
        inbox.add(
                reset
                        ? new CoordinatorEvent.Reset(GROUP, Map.of(partition, position), false)
                        : new CoordinatorEvent.Commit(
                                GROUP,
                                List.of(new GroupPartitionPosition("", partition, 0, position, "")),
                                Optional.empty()));
    }

    // Checks

    /** Invariant 5. */
    private void checkOwners() {
        for (PartitionId partition : topicLogs.keySet()) {
            List<GroupProcess> owners = new ArrayList<>();
            for (GroupProcess process : processes) {
                if (process.holds.containsKey(partition)
                        && isRunning(process)
                        && hasSession(process)) {
                    owners.add(process);
                }
            }
            owners.sort(Comparator.comparingLong(process -> process.grant(partition)));
            for (int i = 0; i < owners.size() - 1; i++) {
                long grant = owners.get(i).grant(partition);
                check(
                        grant != owners.get(i + 1).grant(partition),
                        "two processes have grant %d",
                        grant);
                check(
                        mayLose(owners.get(i)) || lostGrants.contains(grant),
                        "%s has a second owner",
                        partition);
            }
        }
    }

    private boolean mayLose(GroupProcess process) {
        return process.mayLose || nowMs - process.stalledUntilMs < TIMEOUTS.sessionMs();
    }

    /** Invariant 6. */
    private void settle() {
        faults = false;
        steps(STEPS_TO_SETTLE);
        producing = false;
        steps(30);
        int written = log.size();
        steps(30);
        check(log.size() == written, "an idle group writes %s", log.subList(written, log.size()));
        Map<GroupProcess, Integer> counts = new HashMap<>();
        for (GroupProcess process : processes) {
            if (process.stream.filter(stream -> stream.joined).isPresent()) {
                counts.put(process, 0);
            }
        }
        for (PartitionId partition : topicLogs.keySet()) {
            if (exists(partition) && isWanted(partition, counts.keySet())) {
                Optional<GroupProcess> reader = reader(partition);
                check(reader.isPresent(), "%s is not read", partition);
                counts.merge(reader.get(), 1, Integer::sum);
            }
        }
        check(
                mixed || Collections.max(counts.values()) - Collections.min(counts.values()) <= 1,
                "unequal shares: %s",
                counts.values());
    }

    private boolean isWanted(PartitionId partition, Collection<GroupProcess> members) {
        String topic = image().topic(partition.topicId()).orElseThrow().topic().name();
        return members.stream().anyMatch(process -> process.terms.topics().contains(topic));
    }

    private void steps(int count) {
        for (int step = 0; step < count; step++) {
            step();
        }
    }

    /** Returns the process that owns a partition and has read all of it. */
    private Optional<GroupProcess> reader(PartitionId partition) {
        Optional<GroupPartitionEntry> claim =
                coordinator.orElseThrow().table().claim(GROUP, partition);
        return processes.stream()
                .filter(process -> process.holds.containsKey(partition))
                .filter(process ->
                        claim.filter(of -> of.grant() == process.grant(partition)).isPresent())
                .filter(process ->
                        process.holds.get(partition).next == topicLogs.get(partition).size())
                .findFirst();
    }
}
