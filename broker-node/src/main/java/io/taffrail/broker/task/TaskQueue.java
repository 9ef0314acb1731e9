// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.task;

import io.taffrail.broker.group.Hold;
import io.taffrail.broker.group.Moment;
import io.taffrail.broker.group.PartitionId;
import io.taffrail.broker.task.QueueRecord.Cursor;
import io.taffrail.broker.task.QueueRecord.Seen;
import io.taffrail.broker.task.StoredTask.State;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Work queue at its coordinator. After events, its owner calls {@link #deal}, {@link #takeReads}
 * and {@link #takeDeadLetters}.
 */
public final class TaskQueue {
    /** Size of the dead letters that are appended at a time. */
    private static final long BURIED_BYTES = 1 << 20;

    private static final long BURY_AGAIN_MS = 1_000;

    private final String name;
    private final Grants grants;
    private final QueueMemory.Accounts memory;
    private final Workers workers;
    private final TaskTable table;
    private final Scheduling scheduling;
    private final Feeding feeding;
    private final InheritedReservations inherited;
    private final Dealing dealing;
    private final Settlements settlements;
    private final Jobs jobs;
    private final List<Lane> removed = new ArrayList<>();
    private QueueRecord.Entry stored;
    private int burials; // in flight
    private Optional<BurialFailure> burialFailure = Optional.empty();

    /** Last refusal of a dead letter. It counts for as long as its task is open. */
    private record BurialFailure(Task task, LogFailure why) {
        boolean lasts() {
            return task.lane.open.get(task.offset) == task;
        }
    }

    /** New partitions that wait for memory, with the limits of their cursors. */
    private final Map<PartitionId, OptionalLong> unstarted = new LinkedHashMap<>();

    TaskQueue(
            String name,
            QueueRecord.Entry entry,
            Grants grants,
            QueueMemory.Accounts memory,
            Moment now) {
        this.name = name;
        this.grants = grants;
        this.memory = memory;
        this.stored = entry;
        this.workers = new Workers(memory);
        this.table = new TaskTable(entry, memory, workers, now.wallMs());
        this.scheduling = new Scheduling(table);
        this.feeding = new Feeding(table, scheduling, workers, memory.records());
        this.inherited = new InheritedReservations(table, workers, feeding, now.ms());
        this.dealing =
                new Dealing(
                        table, scheduling, workers, feeding, grants, inherited, memory.records());
        this.settlements = new Settlements(table, workers, grants);
        this.jobs = new Jobs(table, workers, feeding, inherited);
    }

    /** Takes a partition from the log. Tasks that do not count there are deleted (Q1, Q13). */
    void restore(PartitionId partition, Cursor cursor, QueueTable.Parts parts, Moment now) {
        table.endings().restore(partition, cursor.limit().isPresent(), parts);
        table.links().restore(partition, parts.links);
        Lane lane = add(new Lane(partition, cursor, true, memory.tasks()));
        lane.skips.restore(parts.skips);
        SortedMap<Long, Runnable> steps = new TreeMap<>();
        parts.pages.forEach((number, page) -> {
            for (StoredTask task : page.tasks()) {
                if (!page.generation().equals(cursor.generation())
                        || (task.offset() >= lane.offset()
                                && !lane.skips.has(task.offset(), task.leaderEpoch()))
                        || steps.putIfAbsent(
                                        task.offset(),
                                        () -> table.restore(lane, number, task, now.ms()))
                                != null) {
                    lane.pages.markChanged(number);
                }
            }
        });
        steps.values().forEach(Runnable::run);
        lane.schedule.restore(
                parts,
                cursor.generation(),
                mark -> mark.offset() >= lane.offset() || steps.containsKey(mark.offset()));
        inherited.restore(lane, now.ms());
        // Stored data: format 4 kept no history of endings, so it begins here (Q25).
        table.endings().begin(lane);
    }

    /** Calls {@link Totals#uncount}. */
    void uncount(QueueRecord.Entry before, boolean isOfDeadTopic) {
        table.totals().uncount(before, isOfDeadTopic);
    }

    /** Adds a partition, with the skips and endings that the log has from a deleted queue. */
    void start(
            PartitionId partition,
            LogPosition position,
            OptionalLong limit,
            QueueTable.Parts left) {
        Lane lane =
                add(
                        new Lane(
                                partition,
                                new Cursor(grants.next(), position, limit, Seen.NOTHING),
                                false,
                                memory.tasks()));
        lane.skips.restore(left.skips);
        table.endings().restore(partition, limit.isPresent(), left);
        table.endings().begin(lane);
    }

    private Lane add(Lane lane) {
        table.add(lane);
        feeding.begin(lane);
        return lane;
    }

    // Workers

    /** Lets a poll wait for {@link #deal}. Returns why it must not. */
    public Optional<LogFailure> poll(Poll poll, Moment now) {
        Optional<LogFailure> refusal =
                grants.refusalOf(poll.received()).or(() -> workers.attend(poll, now.ms()));
        if (refusal.isEmpty()) {
            inherited.onPoll(poll, now.ms());
        }
        return refusal;
    }

    /**
     * Ends a worker's stream, whose poll gets no answer.
     *
     * @param mayRun false if the worker's connection was closed
     */
    public void leave(Holder holder, long stream, boolean mayRun, Moment now) {
        workers.leave(holder, stream, mayRun, now.ms());
    }

    /** Returns why an outcome does not count, or empty if it does or has counted before (Q5). */
    public Optional<LogFailure> settle(
            TaskId id, Outcome outcome, Optional<String> principal, Moment now) {
        table.at(now.wallMs());
        inherited.onOutcome(id, principal, now.ms());
        return settlements.settle(id, outcome, principal);
    }

    /** Lets the lost tasks that a worker still runs take its room again (Q3). */
    public void onRunning(Holder holder, Grant received, List<TaskId> running) {
        workers.claimLosses(holder, received, running.stream().filter(this::mayBeLost).toList());
    }

    private boolean mayBeLost(TaskId id) {
        Lane lane = table.lanes().get(id.partition());
        Task task = lane == null ? null : lane.open.get(id.offset());
        boolean isHeld = task != null && task.state == State.HELD && task.grant.equals(id.grant());
        return !isHeld && id.grant().isAfter(Grant.NONE) && !id.grant().isAfter(grants.last());
    }

    /** Gives a worker no more tasks, and releases those after {@code received}. */
    public void stop(Holder holder, Grant received, Moment now) {
        inherited.onStop(holder, received, now.ms());
        settlements.stop(holder, received);
    }

    /** Ends leases and attempts whose time is over. Must be called several times a second. */
    public void tick(Moment now) {
        table.at(now.wallMs());
        startNewPartitions();
        boolean hadWorkers = hasWorkers();
        settlements.expire(now.ms());
        if (hadWorkers && !hasWorkers()) {
            feeding.rest();
        }
    }

    /** Returns the answers to polls. */
    public List<Delivery> deal(Moment now) {
        table.at(now.wallMs());
        return dealing.deal(now.ms());
    }

    // Records

    /** Returns whether many unread records are in memory. */
    public boolean hasBacklog() {
        return feeding.hasBacklog();
    }

    /**
     * Returns the reads that must begin now.
     *
     * @param spareReads number of reads of tasks that may begin beside the first of each partition
     */
    public List<Read> takeReads(Moment now, int spareReads) {
        return feeding.takeReads(now.ms(), spareReads);
    }

    public void onRead(Read read, Read.Result result, Moment now) {
        feeding.onRead(read, result, now.ms());
    }

    /**
     * Returns the next read that counts the unread records of a partition, if one is needed (Q15).
     */
    public Optional<Read> nextCensusRead(PartitionId partition, long stableEnd) {
        return Optional.ofNullable(table.lanes().get(partition))
                .flatMap(lane -> lane.nextCensusRead(stableEnd, hasWorkers()));
    }

    /** Takes the answer to that read. Returns whether another read may add more. */
    public boolean onCensusRead(Read read, Read.Result result) {
        Lane lane = table.lanes().get(read.partition());
        return lane != null && lane.onCensusRead(read, result, settings());
    }

    /** Takes a log start that the partition's leader reports, also while no worker runs (Q12). */
    public void onLogStart(PartitionId partition, long offset) {
        Optional.ofNullable(table.lanes().get(partition))
                .ifPresent(lane -> feeding.onLogStart(lane, offset));
    }

    /**
     * Takes an end that the partition's leader reports, so that a deletion can be counted (Q12).
     */
    public void onEnd(PartitionId partition, long offset) {
        Optional.ofNullable(table.lanes().get(partition))
                .ifPresent(lane -> table.see(lane, lane.seen().withEnd(offset)));
    }

    /**
     * Takes the present policy of the queue's topic. Gaps that compaction may have left count as
     * expired (Q12).
     */
    public void onPolicy(boolean isCompacted) {
        for (Lane lane : table.lanes().values()) {
            table.see(lane, lane.seen().withPolicy(isCompacted && !lane.isOfDeadTopic()));
        }
    }

    /**
     * Returns the next dead letters, once all earlier ones have had their {@link #onBuried} or
     * {@link #onUnburied}.
     */
    public List<DeadLetter> takeDeadLetters() {
        List<DeadLetter> letters = burials == 0 ? table.takeDeadLetters(BURIED_BYTES) : List.of();
        burials += letters.size();
        return letters;
    }

    /** Finishes a task whose dead letter is committed at an offset (Q10). */
    public void onBuried(TaskId id, long letterOffset) {
        endBurial(id)
                .ifPresent(task -> {
                    table.links().put(id.partition(), id.offset(), letterOffset);
                    table.onBuried(task);
                });
    }

    /** Tries again later to store the dead letter of a task. */
    public void onUnburied(TaskId id, LogFailure why) {
        endBurial(id).ifPresent(task -> buryAgain(task, why));
    }

    private Optional<Task> endBurial(TaskId id) {
        burials--;
        return Optional.ofNullable(table.lanes().get(id.partition()))
                .map(lane -> lane.open.get(id.offset()))
                .filter(task -> task.state == State.DYING && task.inTransit);
    }

    private void buryAgain(Task task, LogFailure why) {
        burialFailure = Optional.of(new BurialFailure(task, why));
        table.buryAgain(task, BURY_AGAIN_MS);
    }

    // Operators and topics

    public QueueSettings settings() {
        return table.settings();
    }

    public Controls controls() {
        return table.controls();
    }

    public void control(Controls wanted) {
        table.controls(wanted);
    }

    /** Returns the single jobs, as of this time. */
    public Jobs jobs(Moment now) {
        table.at(now.wallMs());
        return jobs;
    }

    /** Changes the settings. Returns why not, if a fixed one differs. */
    public Optional<LogFailure> alter(QueueSettings wanted) {
        Optional<LogFailure> refusal = refusalOf(wanted);
        if (refusal.isEmpty()) {
            table.settings(wanted);
        }
        return refusal;
    }

    /** Returns why {@link #alter} would refuse. */
    public Optional<LogFailure> refusalOf(QueueSettings wanted) {
        QueueSettings present = settings();
        if (!wanted.topic().equals(present.topic())
                || !wanted.deadTopic().equals(present.deadTopic())
                || wanted.ordered() != present.ordered()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "the topic, the dead topic and the order of queue %s cannot change (%s): create another queue"
                                    .formatted(name, present.differencesTo(wanted))));
        }
        return Optional.empty();
    }

    /** Lets a partition of the dead topic be read up to {@code endOffset} (Q11). */
    public void redrive(PartitionId partition, long endOffset) {
        Optional.ofNullable(table.lanes().get(partition))
                .filter(Lane::isOfDeadTopic)
                .ifPresent(lane -> {
                    lane.raiseLimit(endOffset);
                    table.markChanged(lane);
                });
    }

    /** Forgets the open tasks of a partition, and continues at {@code position} (Q13). */
    public void reset(PartitionId partition, LogPosition position) {
        Optional.ofNullable(table.lanes().get(partition))
                .ifPresent(lane -> {
                    inherited.beforeReset(lane);
                    table.beforeReset(lane, position);
                    table.dropFrom(lane, 0);
                    lane.rewind(grants.next(), position);
                    table.markChanged(lane);
                    feeding.begin(lane);
                });
    }

    /** Returns the plan for repeating the jobs of a partition from a position on. */
    public Replay replay(PartitionId partition, LogPosition position) {
        return new Replay(table, inherited, feeding, jobs, table.lanes().get(partition), position);
    }

    /** Lets the dead letters that a redrive has not finished wait for another one. */
    public void endRedrive() {
        for (QueueFigures.Partition each : partitions()) {
            if (each.cursor().limit().isPresent()
                    && (each.open() > 0
                            || each.unfinishedOffset() < each.cursor().limit().getAsLong())) {
                Lane lane = table.lanes().get(each.id());
                NavigableMap<Long, Integer> unfinished = new TreeMap<>();
                lane.open
                        .headMap(lane.offset())
                        .forEach((offset, task) -> unfinished.put(offset, task.leaderEpoch));
                reset(each.id(), new LogPosition(each.unfinishedOffset(), OptionalInt.empty()));
                if (!unfinished.isEmpty()) {
                    lane.skips.addAllBut(unfinished, each.cursor().position());
                }
            }
        }
    }

    /**
     * Takes the present partitions of the two topics. New ones are read from their start, as soon
     * as there is memory for them.
     *
     * @param isDeleted whether the controllers have confirmed that another one is deleted (G10)
     */
    public void follow(
            List<PartitionId> ofTopic,
            List<PartitionId> ofDeadTopic,
            Predicate<PartitionId> isDeleted) {
        Set<PartitionId> present = new HashSet<>(ofTopic);
        present.addAll(ofDeadTopic);
        for (Lane lane : List.copyOf(table.lanes().values())) {
            if (!present.contains(lane.partition) && isDeleted.test(lane.partition)) {
                table.totals().countDeleted(lane, lane.seen().endOffset().orElse(0));
                table.expire(lane, 0, Long.MAX_VALUE);
                remove(lane);
            }
        }
        unstarted.clear();
        ofTopic.forEach(partition -> unstarted.put(partition, OptionalLong.empty()));
        ofDeadTopic.forEach(partition -> unstarted.put(partition, OptionalLong.of(0)));
        unstarted.keySet().removeIf(partition -> table.lanes().containsKey(partition));
        startNewPartitions();
    }

    private void startNewPartitions() {
        while (!unstarted.isEmpty() && memory.tasks().hasRoomFor(Lane.BYTES)) {
            PartitionId partition = unstarted.keySet().iterator().next();
            start(
                    partition,
                    new LogPosition(0, OptionalInt.empty()),
                    unstarted.remove(partition),
                    new QueueTable.Parts());
        }
    }

    private void remove(Lane lane) {
        if (lane.takesLetters()) {
            table.links().forgetBelow(Long.MAX_VALUE);
        }
        table.links().forget(lane.partition);
        feeding.end(lane);
        table.remove(lane);
        removed.add(lane);
    }

    /**
     * Returns what this queue needs of a partition (H2). It needs all of one that it does not know
     * yet, because its metadata may be older than the leader's.
     */
    Optional<Hold> holdOn(
            String topic, PartitionId partition, NavigableMap<Integer, Long> epochStarts) {
        if (!topic.equals(settings().topic()) && !topic.equals(settings().deadTopic())) {
            return Optional.empty();
        }
        Lane lane = table.lanes().get(partition);
        return Optional.of(new Hold(lane == null ? 0 : lane.heldOffset(epochStarts), name));
    }

    public List<QueueFigures.Partition> partitions() {
        return table.lanes().values().stream().map(Lane::figures).toList();
    }

    /** Returns the state. Takes time in proportion to the open tasks. */
    public QueueFigures figures() {
        return new Tally(table, workers, feeding)
                .figures(
                        !unstarted.isEmpty(),
                        burialFailure.filter(BurialFailure::lasts).map(BurialFailure::why));
    }

    // The log

    /** Adds the records of all changes. The totals are first, so that no task ends uncounted. */
    void takeRecords(List<QueueRecord> records) {
        if (!table.entry().equals(stored)) {
            stored = table.entry();
            records.add(new QueueRecord.OfQueue(name, Optional.of(stored)));
        }
        for (Lane lane : removed) {
            lane.takeDeletion(name, records);
            table.endings().takeDeletion(name, lane.partition, records);
        }
        removed.clear();
        table.endings().takeRecords(name, records);
        table.links().takeRecords(name, records);
        List<Lane> changed = table.takeChanged();
        changed.forEach(lane -> lane.takeCancellation(name, records));
        changed.forEach(lane -> lane.takeRecords(name, records));
    }

    /**
     * Adds the records that delete this queue, and frees its memory. Returns what stays in the log
     * for a successor (Q11).
     */
    List<LeftCursors.Left> takeDeletion(int featureLevel, List<QueueRecord> records) {
        endRedrive();
        table.links().forgetBelow(Long.MAX_VALUE);
        takeRecords(records);
        List<LeftCursors.Left> left = new ArrayList<>();
        List<QueueRecord> cursors = new ArrayList<>();
        List<QueueRecord> rest = new ArrayList<>();
        for (Lane lane : table.lanes().values()) {
            if (lane.isOfDeadTopic()) {
                table.dropFrom(lane, 0);
                table.endings().takeDeletion(name, lane.partition, rest);
                left.add(LeftCursors.lettersOf(name, lane));
            } else {
                LeftCursors.Left jobs =
                        LeftCursors.jobsOf(name, lane, table.endings().release(lane.partition));
                if (featureLevel >= FeatureLevel.LEFT_DELAYS) {
                    jobs.parts().skips.putAll(LeftCursors.delaysOf(lane, table.wallMs()));
                }
                left.add(jobs);
                cursors.add(jobs.toRecord());
                table.dropFrom(lane, 0);
                lane.skips.takeFirst(name, lane.partition, records); // no skip outlasts its task
                jobs.writeSkips(records); // they mean nothing below a live cursor
                List<QueueRecord> deletion = new ArrayList<>();
                lane.takeDeletion(name, deletion);
                deletion.stream().filter(record -> !jobs.keeps(record)).forEach(rest::add);
            }
        }
        // A queue can go on from a left cursor, but a successor cannot from a live one.
        records.addAll(cursors);
        records.add(new QueueRecord.OfQueue(name, Optional.empty()));
        records.addAll(rest);
        close();
        return left;
    }

    /** Returns whether a deletion would leave too many runs of ended jobs for a successor. */
    boolean isTooScattered() {
        long room = LeftCursors.MAX_RUNS;
        for (Lane lane : table.lanes().values()) {
            room -= lane.isOfDeadTopic() ? 0 : LeftCursors.unfinishedOf(lane).asRanges().size();
            if (room < 0) {
                return true;
            }
        }
        return false;
    }

    boolean isInUse() {
        return !workers.haveFinished();
    }

    public boolean hasWorkers() {
        return !workers.all().isEmpty();
    }

    void close() {
        memory.close();
    }
}
